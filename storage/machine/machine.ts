import type { Index, MemberId, Revision, Term } from '../../base/brand.ts';
import type { StoreError } from '../../base/store-error.ts';
import type { CommandBody } from '../../proto/command-rules.ts';
import type { Identity, LeaseTimes, TakeoverRow } from '../../proto/gen/command.ts';
import type {
  CompactionResponse,
  DeleteRangeResponse,
  Event,
  LeaseGrantResponse,
  LeaseRevokeResponse,
  Member,
  RangeRequest,
  RequestOp,
  TxnRequest,
  TxnResponse,
} from '../../proto/gen/etcd.ts';
import type { ConfChange, ConfState, Entry } from '../../raft/types.ts';
import type { AuthStore } from '../auth/auth-store.ts';
import type { BackendOp, Keyspace } from '../backend/backend.ts';
import type { GrantedLeases } from '../lease/deadlines.ts';
import type { FrozenIndex } from '../mvcc/checkpoint.ts';
import type { HashKv } from '../mvcc/hash.ts';
import type { HistoryRow } from '../mvcc/history.ts';
import type { Repack } from '../mvcc/keys.ts';
import type { EntryInput, Need, RevisionPair } from '../mvcc/loaded-values.ts';
import type { RangeAnswer } from '../mvcc/range.ts';
import type { TxnPlan } from '../mvcc/read-txn.ts';
import type { ActiveAlarm } from './alarms.ts';
import type { MachineMemory } from './memory-size.ts';
import type { StateHashView } from './state-hash.ts';

export type { HashKv } from '../mvcc/hash.ts';
export type { HistoryRow } from '../mvcc/history.ts';
export type { RevisionPair } from '../mvcc/loaded-values.ts';
export type { TxnPlan } from '../mvcc/read-txn.ts';
export type { ActiveAlarm } from './alarms.ts';

/** One change, ready to be matched against watchers: `key` is the byte string of the key inside `event.kv`. */
export interface StoreEvent {
  readonly key: string;
  /** `prevKv` is set whenever there was a previous value, and is empty if that was not loaded. */
  readonly event: Event;
}

/** The result of a command. Its headers carry only `revision`; the member fills in the ids and term. */
export type Outcome =
  /** The put's revision is `Applied.revision`. */
  | { readonly type: 'put'; readonly prevKv: Uint8Array | undefined }
  | { readonly type: 'deleteRange'; readonly response: DeleteRangeResponse }
  | { readonly type: 'txn'; readonly response: TxnResponse }
  | { readonly type: 'compact'; readonly response: CompactionResponse }
  /** The store has skipped to `Applied.revision`, and is compacted there. */
  | { readonly type: 'raised' }
  | { readonly type: 'leaseGrant'; readonly response: LeaseGrantResponse }
  | { readonly type: 'leaseRevoke'; readonly response: LeaseRevokeResponse }
  | { readonly type: 'member'; readonly members: readonly Member[]; readonly conf: ConfState }
  | { readonly type: 'alarm'; readonly alarms: readonly ActiveAlarm[] }
  /** A change of users, roles or permissions. The response has no other content. */
  | { readonly type: 'auth' }
  | { readonly type: 'leaseTimes'; readonly times: LeaseTimes }
  /** The store has taken over from etcd. */
  | { readonly type: 'switched' }
  | { readonly type: 'none' }
  | { readonly type: 'error'; readonly error: StoreError };

/** An event that affects tokens, which each member keeps outside the replicated state. */
export type AuthEvent =
  /** The token with this digest authenticates the user. */
  | { readonly type: 'token'; readonly user: string; readonly digest: string }
  /** The user was deleted or has a new password. */
  | { readonly type: 'tokensVoid'; readonly user: string }
  | { readonly type: 'disabled' };

export interface Applied {
  readonly index: Index;
  /** The proposer's id of the command, 0n for entries that carry none (a new leader's empty entry). */
  readonly commandId: bigint;
  readonly outcome: Outcome;
  /** The store's revision after this entry. */
  readonly revision: Revision;
  /** All of one revision; empty when nothing changed, or if they exceed `EntryInput.maxEvents`. */
  readonly events: readonly StoreEvent[];
  /** The number of changes in the latter case, and otherwise 0. */
  readonly omittedEvents: number;
  /** Lease changes, which the leader uses to maintain deadlines. */
  readonly leases: readonly (
    | { readonly type: 'granted'; readonly id: bigint; readonly ttlSeconds: number }
    | { readonly type: 'revoked'; readonly id: bigint }
  )[];
  readonly auth: AuthEvent | undefined;
  /** Set if this member's state differs from the majority's. The member must then stop serving it. */
  readonly diverged: Divergence | undefined;
}

/** The backend writes of one entry, without the applied index. */
export interface EntryWrites {
  readonly rows: readonly BackendOp[];
  /** Whether the state hash covers `rows`. If not, they end with the state hash's own row, once hashing has begun. */
  readonly isHashed: boolean;
}

/** The hashes of this member and of the majority at the mark with the index `mark`. */
export interface Divergence {
  readonly mark: number;
  readonly own: number;
  readonly majority: number;
}

/**
 * The plan of a Range. Values that are not in memory are listed, so that the driver can fetch them in one batch and
 * call `finish`. Before fetching, call `takeWrites` and wait until all taken writes are written. If a value is still
 * missing, it was compacted in the meantime: plan again.
 */
export type RangePlan = RangeAnswer;

/**
 * The replicated state machine: the same entries give the same state on every member, whatever their timing. Pure: no
 * clock, no random source, no I/O; `apply` never throws for any bytes a proposer could have committed.
 */
export interface Machine {
  readonly applied: Index;
  /** The term of the entry at `applied`. */
  readonly appliedTerm: Term;
  readonly revision: Revision;
  /** 0 if the store was never compacted. */
  readonly compactRevision: Revision;
  /** The newest command format that all members understand, and so the newest that may be proposed. */
  readonly clusterFormat: number;
  readonly stateHash: StateHashView;
  /** An upper bound on the size of every encoded KeyValue in the history. */
  readonly largestValueBytes: number;
  /** The state of the takeover that founded this store, or the phase NONE. */
  readonly takeover: TakeoverRow;

  /**
   * Returns the values that this entry reads and that are neither cached nor in `input`, usually none. The driver fetches
   * them as for a RangePlan, adds them to `input`, and asks again, because a value can decide what else is read.
   */
  needs(entry: Entry, input: EntryInput): readonly Need[];
  /**
   * Applies an entry, in the same turn in which needs() has named no value but optional ones. The outcome, the writes
   * and the events' new values do not depend on the cache or on `input`. `entry.data` is not retained.
   */
  apply(entry: Entry, input?: EntryInput): Applied;
  /**
   * Returns the change to pass to Raft's applyConfChange: the entry's own or, if the machine rejected it, one that Raft
   * rejects too. Call it immediately after apply(). Returns undefined unless the entry was a `conf` entry.
   */
  confChange(): ConfChange | undefined;
  /** Returns the writes of the entry that was just applied. Call it immediately after apply(). */
  lastWrites(): EntryWrites;
  /**
   * Returns one batch with the backend writes of everything applied since the last call, including the applied index.
   */
  takeWrites(): readonly BackendOp[];

  range(request: RangeRequest): RangePlan;
  /** Plans a read-only transaction (see isReadOnlyTxn in storage/mvcc/txn.ts) without a log entry. */
  readTxn(request: TxnRequest): TxnPlan;
  /**
   * Returns the changes of revisions [from, to], oldest first, for a watcher that is catching up. Returns at most
   * `limitRevisions` whole revisions, restricted to `range` if given. Values are fetched as for a RangePlan.
   */
  history(
    from: Revision,
    to: Revision,
    limitRevisions: number,
    range?: { readonly key: string; readonly rangeEnd: string },
  ): readonly HistoryRow[];
  /** Starts HashKV at a revision (0: current); the driver streams the rows. Errors: COMPACTED, FUTURE_REVISION. */
  hashKv(revision: number): HashKv | { readonly error: StoreError };

  /**
   * Discards about `maxKeys` revisions that a compaction superseded from the index. Returns false if there was nothing
   * to do. The first step after a restore also returns true if the backend has superseded rows.
   */
  compactionStep(maxKeys: number): boolean;
  /**
   * Reports whether this row of the `revision` keyspace is still needed. An unneeded row may be deleted once all
   * earlier unneeded rows are, provided its revision is at or below a compact revision with no steps left. This ensures
   * that no deleted key reappears.
   */
  isWanted(key: Uint8Array, value: Uint8Array): boolean;
  /** Estimates the size of the wanted rows by ranges of revisions (`storage/mvcc/kept-bytes.ts`). */
  keptBytes(ends: readonly RevisionPair[], through: number): Generator<void, readonly number[]>;

  lease(id: bigint): { readonly grantedTtlSeconds: number; readonly keys: readonly string[] } | undefined;
  /** Unlike `lease`, it takes constant time. */
  leaseKeys(id: bigint): ReadonlySet<string> | undefined;
  leaseIds(): readonly bigint[];
  /** The same leases, without a copy and in no order. */
  readonly grantedLeases: GrantedLeases;
  /**
   * Returns the authorization error (storage/auth/authorize.ts) that the command would get now as `identity`, if any.
   */
  forbids(identity: Identity | undefined, body: CommandBody): StoreError | undefined;
  /** Users, roles and permissions. Only apply() may modify them. */
  readonly auth: AuthStore;
  members(): readonly Member[];
  conf(): ConfState;
  isMemberRemoved(id: MemberId): boolean;

  /** Returns the active alarms of a type, or all for AlarmType.NONE, sorted by type and then by member. */
  alarms(type: number): readonly ActiveAlarm[];
  /** Returns the NO_SPACE or CORRUPT error that the command would get now under `quotaBytes` (0: unlimited), if any. */
  refusal(body: CommandBody, quotaBytes: number): StoreError | undefined;

  /** Returns the number of changes in revisions [from, to] that are not compacted. */
  countChanges(from: number, to: number): number;
  /** Returns the least and the greatest key that a revision has changed. It must have changes. */
  changedKeys(revision: number): readonly [string, string];

  /** Estimates the keys that the next entry deletes in bulk, which decide how long it takes. */
  deletedKeys(entry: Entry): number;

  /** Freezes the index for a checkpoint. No repack may be in progress. */
  checkpoint(): Checkpoint;

  /** Sets the memory for values, and evicts what exceeds it. A new machine has no limit. */
  limitCache(limitBytes: number): void;
  /** Caches a fetched value if it is still the newest of its key. Only with `displaces` may it evict others. */
  cache(at: RevisionPair, value: Uint8Array, options: { readonly displaces: boolean }): void;
  /** Returns the limit of the cache, and the live bytes that are only in the backend. */
  cacheState(): { readonly limitBytes: number; readonly uncachedBytes: number };

  /** Asserts the invariants of the in-memory state. It visits every key, so it is meant for tests and the simulator. */
  check(): void;

  /** Returns the number and size of the live keys. `usedBytes` is the size that counts towards the quota. */
  size(): { readonly keys: number; readonly liveBytes: number; readonly usedBytes: number };
  memory(): MachineMemory;
  /** Estimates the memory that an operation and its response would take now (storage/mvcc/response-size.ts). */
  responseBytes(op: RequestOp): number;
  /** Returns a plan to free the spare memory of the index, or undefined while a compaction is still adding to it. */
  planRepack(): Repack | undefined;
  /** Moves up to `maxKeys` keys of a repack that has begun. Returns false if there is none. */
  repackStep(maxKeys: number): boolean;
}

/**
 * Builds a machine from a backend's rows. Keyspaces must be passed in RESTORE_ORDER, and rows in key order.
 * Errors: StoreError CORRUPT, naming the invalid row.
 */
export interface MachineRestore {
  row(space: Keyspace, key: Uint8Array, value: Uint8Array): void;
  /** The applied position according to the `meta` rows. */
  readonly applied: { readonly index: number; readonly term: number };
  readonly compactRevision: number;
  /**
   * Takes the revisions up to `of.revision` from checkpoint blocks. The later `revision` rows follow the blocks, and none
   * of them may have been deleted. Returns false, and changes nothing, if the checkpoint is ahead of the rows so far.
   */
  beginBlocks(of: CheckpointOf): boolean;
  /** Errors: CORRUPT if the block is invalid. */
  block(block: Uint8Array): void;
  /** The memory of the state so far. */
  memory(): MachineMemory;
  limitCache: Machine['limitCache'];
  finish(): Machine;
}

/** Identifies the state that a checkpoint captures. */
export interface CheckpointOf {
  readonly applied: number;
  readonly appliedTerm: number;
  readonly revision: number;
  readonly compactRevision: number;
}

/** The index of a state. */
export interface Checkpoint extends CheckpointOf, FrozenIndex {}

/** Leases and the compact revision must be known before the revisions that refer to them. */
export const RESTORE_ORDER = [
  'meta',
  'member',
  'alarm',
  'lease',
  'revision',
  'auth',
] as const satisfies readonly Keyspace[];
