import type { KeyObject } from 'node:crypto';
import { StoreError } from '../base/store-error.ts';
import { RAFT_DEFAULTS } from '../raft/limits.ts';
import type { WatchLimits } from '../watch/limits.ts';
import type { AutoCompaction } from './background/auto-compactor.ts';

/** The configuration of a member. Times are in milliseconds. */
export interface MemberConfig {
  readonly name: string;
  /** An absolute path. It is created if necessary. */
  readonly dataDir: string;
  /** The absolute path of the WAL, if it is outside `dataDir`. */
  readonly walDir?: string;
  /** The `host:port` addresses on which to listen for peers. Port 0 picks a free port. */
  readonly listenPeerAddresses: readonly string[];
  /** The URLs at which peers reach this member. They identify it in `initialCluster`. */
  readonly advertisePeerUrls: readonly string[];
  /** The client URLs published in the member list. */
  readonly advertiseClientUrls: readonly string[];
  /** All founding members with their peer URLs, including this one. Used only while the data directory is empty. */
  readonly initialCluster: readonly InitialMember[];
  /** `new` founds a cluster of exactly these members. `existing` joins a cluster that has already added this member. */
  readonly initialClusterState: 'new' | 'existing';
  readonly initialClusterToken: string;
  /** Whether processes that are not members may change the membership through the peer port (server/declared). */
  readonly isDeclared?: boolean;
  /**
   * Continues as a single-member cluster with the existing data: removes all other members and drops uncommitted
   * entries. Unsafe while other members are running.
   */
  readonly forceNewCluster?: boolean;
  /**
   * If set, peers may have moved without a quorum to record it. Each is reached at the addresses that it announces;
   * until it has announced any, it is also sought on these hosts, at its recorded ports.
   */
  readonly movedPeerHosts?: readonly string[];
  /**
   * Reports whether a peer that claims this member's removal has begun another cluster. The member then ignores the
   * claim even without a quorum, and the caller decides which cluster continues. A failed call is repeated.
   */
  readonly isOtherCluster?: (clientUrls: readonly string[]) => Promise<boolean>;
  /** The version that is reported to clients. */
  readonly serverVersion: string;
  readonly tickMs?: number;
  readonly electionTicks?: number;
  /** Whether to run a pre-vote before an election. Defaults to true. */
  readonly preVote?: boolean;
  readonly heartbeatTicks?: number;
  /** Bytes of live data at which writes are rejected; 0 means unlimited. Reported in the status. */
  readonly quotaBytes?: number;
  /** An upper bound on the memory for values. If unset, they get what the index and the calls leave. */
  readonly valueCacheBytes?: number;
  /** If unset, a full store rejects every write that adds data, as etcd does. */
  readonly reserve?: ReserveConfig;
  /** If unset, history is kept until a client compacts it. */
  readonly autoCompaction?: AutoCompaction;
  /** Comparisons of the members' backends. Disabled by default. */
  readonly corruptChecks?: CorruptChecks;
  /** Whether to reject membership changes that would endanger the quorum. Defaults to true. */
  readonly strictReconfigCheck?: boolean;
  /** Defaults to MAX_TXN_OPS. */
  readonly maxTxnOps?: number;
  /** Leases end only when they are revoked. For a copy of another store, whose own leader expires them. */
  readonly keepsExpiredLeases?: boolean;
  /** Whether a new leader continues with the remaining TTLs of leases instead of their full TTLs. */
  readonly checkpointsLeases?: boolean;
  readonly watchProgressIntervalMs?: number;
  /** Defaults to DEFAULT_AUTH. */
  readonly auth?: MemberAuthConfig;
  /** Overrides parts of MEMBER_LIMITS, for testing the behaviour at the limits. */
  readonly limits?: Partial<MemberLimits>;
  /** Overrides parts of WATCH_LIMITS, for tests. */
  readonly watchLimits?: Partial<WatchLimits>;
  /** Overrides parts of RAFT_DEFAULTS, for tests. */
  readonly raftLimits?: { readonly maxMessageBytes: number };
  /** The command that messages recommend for a lost log, if not that of a standalone member. */
  readonly rebuildCommand?: string;
}

/**
 * When a member compares its backend with those of the others. Each check reads all rows. An interval of 0 disables it.
 */
export interface CorruptChecks {
  /** Whether to compare at startup, before joining consensus. */
  readonly initial: boolean;
  /** The interval between comparisons at the current revision. */
  readonly everyMs: number;
  /** The interval between comparisons at the compact revision, which are skipped if it has not changed. */
  readonly compactedEveryMs: number;
}

/** How clients authenticate once authentication is enabled. */
export interface MemberAuthConfig {
  readonly tokens: TokenConfig;
  /** The bcrypt cost, 4 to 31. Each increment doubles the work of hashing a password. */
  readonly bcryptCost: number;
}

/**
 * `simple` tokens are random and known to every member while in use. `jwt` tokens are signed and not stored. Times are
 * in milliseconds.
 */
export type TokenConfig =
  | { readonly type: 'simple'; readonly ttlMs: number }
  | {
      readonly type: 'jwt';
      /** An algorithm name from RFC 7518: HS256, RS256, PS256, ES256, EdDSA ... */
      readonly signMethod: string;
      readonly ttlMs: number;
      readonly verifyKey: KeyObject;
      /** If unset, the member verifies tokens but cannot issue them. */
      readonly signKey?: KeyObject;
    };

/** etcd's defaults. */
export const DEFAULT_AUTH: MemberAuthConfig = { tokens: { type: 'simple', ttlMs: 300_000 }, bcryptCost: 10 };

export interface InitialMember {
  readonly name: string;
  readonly peerUrls: readonly string[];
}

/** The limits that a test may override; see limits.ts. */
export interface MemberLimits {
  readonly compactEveryEntries: number;
  readonly compactEveryBytes: number;
  readonly catchUpEntries: number;
  readonly followerLogBytes: number;
  readonly requestTimeoutMs: number;
  readonly maxPendingProposals: number;
  readonly maxApplyGap: number;
  readonly maxWaitingReads: number;
  readonly maxRequestBytes: number;
  readonly spaceCheckMs: number;
  readonly checkpointKeys: number;
  readonly checkpointEveryBytes: number;
  readonly scrubEveryMs: number;
  readonly stateHashMs: number;
  readonly sweepPieceBytes: number;
  readonly clearAlarmMs: number;
  readonly minFreeDiskBytes: number;
  readonly foundingListenMs: number;
  /** WAL file sizes. The defaults are in storage/wal/limits.ts. */
  readonly walSegmentBytes?: number;
  readonly walAllocateStepBytes?: number;
}

/** The durations derived from the configuration. */
export interface MemberTimes {
  readonly tickMs: number;
  readonly electionMs: number;
  readonly requestTimeoutMs: number;
  /** The minimum TTL of a lease. Source: etcd server.go, minTTL = ceil(3 x election timeout / 2). */
  readonly minLeaseSeconds: number;
  readonly progressIntervalMs: number;
}

/**
 * Derives the durations, with etcd's defaults: 100 ms ticks, 1 s elections, progress notifications every 10 minutes.
 */
export function timesOf(config: MemberConfig, limits: MemberLimits): MemberTimes {
  const tickMs = config.tickMs ?? 100;
  const electionMs = tickMs * (config.electionTicks ?? RAFT_DEFAULTS.electionTicks);
  return {
    tickMs,
    electionMs,
    requestTimeoutMs: limits.requestTimeoutMs + 2 * electionMs,
    minLeaseSeconds: Math.ceil((1.5 * electionMs) / 1000),
    progressIntervalMs: config.watchProgressIntervalMs ?? 600_000,
  };
}

/** Returns the `host:port` of a peer URL. Errors: INTERNAL with a message for the operator. */
export function peerAddressOf(url: string): string {
  const parsed = URL.canParse(url) ? new URL(url) : undefined;
  if (parsed === undefined || (parsed.protocol !== 'http:' && parsed.protocol !== 'https:')) {
    throw new StoreError('INTERNAL', `"${url}" is not a peer URL such as http://10.0.0.1:2380`);
  }
  const port = parsed.port === '' ? (parsed.protocol === 'https:' ? '443' : '80') : parsed.port;
  return `${parsed.hostname}:${port}`;
}

/** The writes that succeed although the quota is reached or NOSPACE is raised. */
export interface ReserveConfig {
  /** A put or transaction qualifies if this holds for every key that it may put. */
  readonly coversKey: (key: string) => boolean;
  /** A grant does not name the keys that its lease is for, so every lease up to this TTL qualifies. */
  readonly maxLeaseSeconds: number;
  /** How much they may add to a store that has reached its quota. */
  readonly sizeBytes: number;
}
