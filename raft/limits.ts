import { assert } from '../base/assert.ts';
import type { RaftOptions } from './types.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

/**
 * The default settings of a member. Times are in ticks, sizes in bytes of entry data plus ENTRY_OVERHEAD_BYTES each.
 */
export const RAFT_DEFAULTS = {
  electionTicks: 10,
  heartbeatTicks: 1,
  preVote: true,
  checkQuorum: true,
  /** Maximum size of an append message. A message always carries at least one entry. */
  maxMessageBytes: 1 * MIB,
  /** Maximum appends in flight to one follower. At the limit, replication to it waits for a response. */
  maxInflightMessages: 256,
  maxInflightBytes: 16 * MIB,
  /** Maximum size of the leader's uncommitted entries. At the limit, proposals are dropped. */
  maxUncommittedBytes: 128 * MIB,
  snapshotChunkBytes: 512 * KIB,
} as const satisfies Omit<RaftOptions, 'id' | 'seed'>;

/**
 * Heartbeat intervals after which evidence that the leader is gone expires; the first one may be partial. The followers
 * of a killed leader get their evidence within milliseconds of each other.
 */
export const LEADER_LOSS_HEARTBEATS = 2;

/** A follower waits for its leader this many times as long as the longest recent delay of a heartbeat. */
export const DELAY_FACTOR = 5;

/** A delay is remembered for this many election timeouts at least, and for twice as many at most. */
export const DELAY_MEMORY_TIMEOUTS = 600;

/** Overhead that is added to an entry's data length in every byte limit. */
export const ENTRY_OVERHEAD_BYTES = 24;

/** Maximum size of the committed entries in one Ready; the rest wait for the next. At least one entry is returned. */
export const MAX_COMMITTED_BYTES_PER_READY = 4 * MIB;

/**
 * Maximum size of committed entries returned but not yet applied. At the limit, no more are returned until applied().
 */
export const MAX_APPLYING_BYTES = 32 * MIB;

/** Maximum reads waiting for a quorum round (on the leader) or for the leader's response. Further reads are dropped. */
export const MAX_WAITING_READS = 65_536;

/** Maximum read rounds in flight. At the limit, new reads are batched into the next round. */
export const MAX_READ_ROUNDS_IN_FLIGHT = 4;

/** Maximum snapshot chunks read or sent beyond the follower's last acknowledgement. */
export const MAX_SNAPSHOT_CHUNKS_IN_FLIGHT = 8;

/** Chunks are repeated after an election timeout without a response. That time doubles up to this multiple. */
export const MAX_SNAPSHOT_PATIENCE = 8;

/** Maximum number of changes in one ConfChange. */
export const MAX_CONF_CHANGES = 64;

/** Asserts that the options are consistent. */
export function assertOptions(options: RaftOptions): void {
  assert(options.id !== 0n, 'member id 0 means none');
  assert(options.heartbeatTicks >= 1, 'heartbeatTicks must be at least 1');
  assert(options.heartbeatTicks < options.electionTicks, 'heartbeatTicks must be less than electionTicks');
  assert(options.maxInflightMessages >= 1, 'maxInflightMessages must be at least 1');
  assert(
    options.maxMessageBytes > 0 && options.snapshotChunkBytes > 0,
    'maxMessageBytes and snapshotChunkBytes must be positive',
  );
  assert(options.maxInflightBytes >= options.maxMessageBytes, 'maxInflightBytes must hold at least one message');
  assert(options.maxUncommittedBytes >= options.maxMessageBytes, 'maxUncommittedBytes must hold at least one message');
}
