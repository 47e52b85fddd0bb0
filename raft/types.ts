import type { Index, MemberId, Term } from '../base/brand.ts';

/**
 * One position of the replicated log. `data` is opaque to consensus, except that `conf` carries an encoded ConfChange.
 */
export interface Entry {
  readonly index: Index;
  readonly term: Term;
  readonly type: 'normal' | 'conf';
  readonly data: Uint8Array;
}

/** The state that must be durable before any message that depends on it is sent. */
export interface HardState {
  readonly term: Term;
  readonly vote: MemberId;
  readonly commit: Index;
}

/**
 * The members and their roles. During joint consensus `votersOutgoing` is the configuration being left (Raft thesis
 * §4.3).
 */
export interface ConfState {
  readonly voters: readonly MemberId[];
  readonly votersOutgoing: readonly MemberId[];
  readonly learners: readonly MemberId[];
  readonly learnersNext: readonly MemberId[];
  readonly autoLeave: boolean;
}

/** Describes a snapshot of the state machine after applying `index`. */
export interface SnapshotMeta {
  readonly index: Index;
  readonly term: Term;
  readonly conf: ConfState;
}

/** A membership change. Several changes at once use joint consensus. `context` is opaque (an encoded member record). */
export interface ConfChange {
  readonly transition: 'auto' | 'joint-implicit' | 'joint-explicit';
  readonly changes: readonly { readonly type: 'add-voter' | 'add-learner' | 'remove'; readonly member: MemberId }[];
  readonly context: Uint8Array;
}

interface Addressed {
  readonly from: MemberId;
  readonly to: MemberId;
  /**
   * The sender's term or, for pre-votes and granted pre-vote responses, the proposed term. Requests to the leader are
   * valid in any term and carry 0, except `read-index`, whose term identifies the leader that its sender follows.
   */
  readonly term: Term;
}

/** A message between members. The wire format is defined in `proto/`. */
export type Message =
  | (Addressed & {
      readonly type: 'pre-vote' | 'vote';
      readonly lastIndex: Index;
      readonly lastTerm: Term;
      readonly transfer: boolean;
    })
  | (Addressed & { readonly type: 'pre-vote-response' | 'vote-response'; readonly granted: boolean })
  | (Addressed & {
      readonly type: 'append';
      readonly prevIndex: Index;
      readonly prevTerm: Term;
      readonly entries: readonly Entry[];
      readonly commit: Index;
      /** Set on an empty append that only carries the commit index. The follower responds only to reject it. */
      readonly quiet: boolean;
    })
  | (Addressed & {
      readonly type: 'append-response';
      /** If accepted, the last index known to match. If rejected, the `prevIndex` of the append. */
      readonly index: Index;
      readonly rejected: boolean;
      /** On rejection, the last index at which the logs may match (Raft paper §5.3, fast backtracking by term). */
      readonly hintIndex: Index;
      readonly hintTerm: Term;
    })
  | (Addressed & { readonly type: 'heartbeat'; readonly commit: Index; readonly context: bigint })
  | (Addressed & { readonly type: 'heartbeat-response'; readonly context: bigint })
  | (Addressed & {
      readonly type: 'snapshot-chunk';
      readonly meta: SnapshotMeta;
      readonly offset: number;
      readonly data: Uint8Array;
      readonly done: boolean;
      /** A shorter form of `data`, which Raft only passes to the transport. */
      readonly compressed?: Uint8Array;
    })
  | (Addressed & {
      readonly type: 'snapshot-chunk-response';
      readonly index: Index;
      readonly nextOffset: number;
      readonly rejected: boolean;
    })
  | (Addressed & {
      readonly type: 'propose';
      readonly entries: readonly { readonly type: Entry['type']; readonly data: Uint8Array }[];
    })
  | (Addressed & { readonly type: 'propose-response'; readonly dropped: boolean })
  | (Addressed & { readonly type: 'read-index'; readonly context: bigint })
  | (Addressed & {
      readonly type: 'read-index-response';
      readonly context: bigint;
      readonly index: Index;
      readonly rejected: boolean;
    })
  | (Addressed & { readonly type: 'transfer-leader'; readonly transferee: MemberId })
  | (Addressed & { readonly type: 'timeout-now' });

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

/** Volatile state for logs, metrics and status. It is not persisted. */
export interface SoftState {
  readonly role: Role;
  readonly leader: MemberId;
  readonly term: Term;
}

/** The part of the leader's log that a follower still needs. */
export interface LogNeed {
  readonly member: MemberId;
  /** Replication resumes after this index. */
  readonly after: Index;
  /** `after-snapshot` lasts from the end of a snapshot until the follower is served from memory again. */
  readonly phase: 'log' | 'snapshot' | 'after-snapshot';
  /** The bytes of that snapshot that it has received. */
  readonly snapshotBytes: number;
  /** Ticks since its last response. */
  readonly silentTicks: number;
}

/**
 * The work that consensus has produced since the last call. The driver must perform it in this order:
 * 1. Send `messages`. They do not depend on this Ready being durable (a leader's appends and heartbeats, requests,
 *    rejections).
 * 2. Persist `snapshotChunks`, `hardState` and `entries`, with a sync if `mustSync`, then call `persisted(sequence)`.
 * 3. Only then send `messagesAfterPersist` (votes, vote requests, append responses).
 * 4. Install `snapshot` if present, apply `committed` in order, then call `applied(index)`. Committed entries are
 *    already durable on this member, not just on a majority: the applied index is stored without its own sync, and the
 *    state must never be ahead of the log. Applying therefore need not wait for step 2 of the same Ready, but must wait
 *    until all earlier snapshots are installed.
 * 5. Answer `reads`. A read may be served once its `index` is applied.
 *
 * The next Ready may be taken before the previous one is persisted, but persisted() must be called in sequence order.
 */
export interface Ready {
  readonly sequence: number;
  readonly softState: SoftState | undefined;
  readonly hardState: HardState | undefined;
  /** Entries to append. If the first has an index that was appended before, they replace the log from that index on. */
  readonly entries: readonly Entry[];
  readonly mustSync: boolean;
  readonly messages: readonly Message[];
  readonly messagesAfterPersist: readonly Message[];
  readonly committed: readonly Entry[];
  readonly reads: readonly { readonly context: bigint; readonly index: Index }[];
  /** Reads that will never be answered, because leadership changed or there is no leader. Retry or fail them. */
  readonly readsDropped: readonly bigint[];
  /**
   * Chunks of an incoming snapshot, in order, to append to its file; offset 0 restarts the file. Once the chunk marked
   * `done` is durable, verify the snapshot and call snapshotChecked.
   */
  readonly snapshotChunks: readonly {
    readonly meta: SnapshotMeta;
    readonly offset: number;
    readonly data: Uint8Array;
    readonly done: boolean;
  }[];
  /**
   * A complete, verified snapshot whose chunks were all in earlier Readys. Replace the state machine with it, then call
   * applied(meta.index). It also replaces the log up to its index: step 2 persists its marker before `entries`, so that after a
   * crash before step 4 the installation can be finished from the received file.
   */
  readonly snapshot: SnapshotMeta | undefined;
  /**
   * Requests for outgoing snapshot data; answer each with provideSnapshotChunk. Offset 0 without `meta` selects the
   * newest snapshot, whose index must not be released. With `meta`, return the same bytes of that snapshot as
   * before. Every chunk is `maxBytes` long except the last, which is marked `done`. A read at the end returns an empty
   * `done` chunk.
   */
  readonly snapshotReads: readonly {
    readonly to: MemberId;
    readonly meta: SnapshotMeta | undefined;
    readonly offset: number;
    readonly maxBytes: number;
  }[];
  /** Requests for compacted entries that are not released; answer each with provideEntries. */
  readonly logReads: readonly { readonly to: MemberId; readonly from: Index }[];
}

export type ProposeResult = 'accepted' | 'forwarded' | 'dropped';

/** A member's replication progress, as tracked by the leader. */
export interface ProgressStatus {
  readonly member: MemberId;
  readonly match: Index;
  readonly next: Index;
  readonly state: 'probe' | 'replicate' | 'snapshot';
  readonly recentActive: boolean;
  readonly learner: boolean;
}

export interface RaftStatus {
  readonly id: MemberId;
  readonly role: Role;
  readonly term: Term;
  readonly leader: MemberId;
  readonly commit: Index;
  readonly applied: Index;
  readonly lastIndex: Index;
  readonly firstIndex: Index;
  readonly conf: ConfState;
  readonly transferee: MemberId;
  /** Empty except on the leader. */
  readonly progress: readonly ProgressStatus[];
}

export interface RaftOptions {
  readonly id: MemberId;
  /** Ticks without a leader before campaigning. Each timeout is in [electionTicks, 2 x electionTicks). */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  readonly preVote: boolean;
  readonly checkQuorum: boolean;
  /** Size limits. See raft/limits.ts for the defaults. */
  readonly maxMessageBytes: number;
  readonly maxInflightMessages: number;
  readonly maxInflightBytes: number;
  readonly maxUncommittedBytes: number;
  readonly snapshotChunkBytes: number;
  /** Seed of the election jitter. */
  readonly seed: number;
}

/** The state recovered from disk. `entries` follow `snapshot.index` without a gap. For new members see bootstrap.ts. */
export interface RaftState {
  readonly hardState: HardState;
  readonly snapshot: SnapshotMeta;
  readonly entries: readonly Entry[];
  /** The last index that the state machine has applied (>= snapshot.index). */
  readonly applied: Index;
  /** The configuration at `applied`. If absent, it is derived from `snapshot.conf` and the applied conf entries. */
  readonly conf?: ConfState;
}

/** The consensus core: messages in, Ready out. Deterministic: no clock, no random source but `seed`, no I/O. */
export interface RaftNode {
  /** Cheap accessors for callers that cannot afford a full `status()`. */
  readonly role: Role;
  readonly term: Term;
  /** The first entry in memory. */
  readonly firstIndex: Index;
  readonly lastIndex: Index;
  readonly commit: Index;
  /** Returns the size of the entries in memory after `index`. */
  logBytesAfter(index: Index): number;
  /** Whether a read round was sent to only some voters. If so, call hurryReads() soon. */
  readonly holdsBackReads: boolean;
  /** Whether a snapshot has replaced the log, and is not applied yet. */
  readonly isInstalling: boolean;
  /** False if ready() is known to return nothing. */
  readonly hasNews: boolean;
  tick(): void;
  step(message: Message): void;
  propose(data: Uint8Array): ProposeResult;
  /**
   * Proposes a membership change; an empty one leaves a joint configuration. It is dropped if it is invalid or an
   * earlier change is not applied yet.
   */
  proposeConfChange(change: ConfChange): ProposeResult;
  /**
   * Applies a committed conf entry (see decodeConfChange) and returns the resulting configuration. Call it before
   * `applied` for the entry's index. An invalid change has no effect.
   */
  applyConfChange(change: ConfChange): ConfState;
  /** Requests a linearizable read. A member must never reuse a `context`. */
  readIndex(context: bigint): void;
  /** Sends the read rounds that have been pending since the last call to all voters. */
  hurryReads(): void;
  transferLeader(to: MemberId): void;
  campaign(): void;
  ready(): Ready | undefined;
  persisted(sequence: number): void;
  applied(index: Index): void;
  /** Answers one of `snapshotReads`. Pass undefined if no snapshot is available; the read is retried later. */
  provideSnapshotChunk(
    to: MemberId,
    chunk: Omit<Extract<Message, { type: 'snapshot-chunk' }>, keyof Addressed | 'type'> | undefined,
  ): void;
  /**
   * Answers one of `logReads` with entries from its index on. If there are none, the read is repeated. Pass undefined
   * if they cannot be read: the follower then receives a snapshot.
   */
  provideEntries(read: Ready['logReads'][number], entries: readonly Entry[] | undefined): void;
  /**
   * Reports the result of verifying a received snapshot. If it is intact, the next Ready carries it as `snapshot`;
   * otherwise it is discarded and the leader is asked for a new one. Call this after persisted() for the Ready with the
   * last chunk.
   */
  snapshotChecked(meta: SnapshotMeta, options: { readonly isWhole: boolean }): void;
  /**
   * Replaces the state machine with a verified snapshot that the driver has fetched itself: the next Ready carries it
   * as `snapshot`. Later entries stay in the log and are handed out again. `term` is the term of its source, read after
   * the snapshot was taken. Returns false, and changes nothing, if it is behind the applied index or `isInstalling`.
   */
  adoptSnapshot(meta: SnapshotMeta, term: Term): boolean;
  /** Reports that the transport recently failed to reach `member`. */
  reportUnreachable(member: MemberId): void;
  /**
   * Reports evidence that the process of `member` has just exited. If it was the leader, an election starts at once.
   * A wrong report is harmless (see leader-loss.ts).
   */
  reportGone(member: MemberId): void;
  /** Drops the entries up to and including `index` (<= applied) from memory. They stay on disk until `release`. */
  compact(index: Index): void;
  /** Returns the needs of the followers that can resume from the log. Empty except on the leader. */
  logNeeds(): readonly LogNeed[];
  /** Gives up the compacted entries up to and including `index`. A follower that needs them receives a snapshot. */
  release(index: Index): void;
  /** Steps down (on a stalled disk or shutdown) and asks the most up-to-date follower to campaign immediately, but `avoided` ones last. */
  stepDown(avoided?: readonly MemberId[]): void;
  status(): RaftStatus;
  /** Returns the term of an entry that is not released or of the one before those, and undefined for any other. */
  termOf(index: Index): Term | undefined;
}
