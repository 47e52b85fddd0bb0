import { assert } from '../base/assert.ts';

/** The limits of a member, and the behaviour at each. Sizes are in bytes, and times in monotonic milliseconds. */
export const MEMBER_LIMITS = {
  /** A larger encoded command is rejected with REQUEST_TOO_LARGE. Source: etcd --max-request-bytes. */
  maxRequestBytes: 1_572_864,
  /** The highest value to which `maxRequestBytes` may be raised. */
  greatestRequestBytes: 100 * 1024 * 1024,
  /**
   * Maximum committed but unapplied entries. Above it, proposals fail with TOO_MANY_REQUESTS.
   * Source: etcd maxGapBetweenApplyAndCommitIndex.
   */
  maxApplyGap: 5000,
  /** Maximum pending proposals of this member. Further ones fail with TOO_MANY_REQUESTS. */
  maxPendingProposals: 50_000,
  /** Maximum waiting linearizable reads. Further ones fail with TOO_MANY_REQUESTS. */
  maxWaitingReads: 100_000,
  /** The timeout of a proposal or read, to which two election timeouts are added. Source: etcd ReqTimeout. */
  requestTimeoutMs: 5000,
  /** A member without a leader for this many election timeouts no longer counts its cluster as running. */
  interruptionElections: 15,
  /** Maximum number of forks in a generation, and of successors that it has outlived. The oldest go. */
  generationIds: 64,
  /** Clusters that began less than this apart are ordered by their IDs, because ages are inexact on arrival. */
  sameTimeMs: 1000,
  /** Maximum number of callers' statuses that a declared member keeps between two rounds. The oldest go. */
  rememberedCallers: 16,
  /** An unanswered ReadIndex round is retried after this time. Source: etcd readIndexRetryTime. */
  readRetryMs: 500,
  /** A proposal that no leader accepted is retried after this time. */
  proposeRetryMs: 50,
  /** Maximum size of the proposals forwarded in one message. A single proposal may be larger. */
  forwardBytes: 1024 * 1024,
  /** How often a write from the reserve is proposed while it is rejected for lack of space. */
  reserveAttempts: 4,
  /** Maximum Readys being written. At the limit, new entries accumulate. */
  maxUnpersistedReadys: 8,
  /** How long new entries may accumulate during a log write, so that they share the next message and write. */
  gatherMs: 2,
  /**
   * How long a commit index update may be delayed for a follower without waiting clients. A shared timer can extend it.
   */
  commitNoticeMs: 1,
  /** The same while writes follow each other. It covers a client's round trip on a busy machine. */
  busyCommitNoticeMs: 5,
  /** A read round that went to only a quorum is sent to all voters after one to two times this. */
  hurryReadsMs: 10,
  /** Entries that delete more keys than this by ranges or leases are applied in separate turns. */
  turnDeletedKeys: 2000,
  /** A larger deletion has no events while the member has no watchers. */
  maxUnwatchedEvents: 10_000,
  /** How far the backend may lag, in operations and bytes. Beyond that, applying and compaction wait for it. */
  maxUnwrittenOps: 100_000,
  maxUnwrittenBytes: 64 * 1024 * 1024,
  /**
   * A batch is synced if the backend would otherwise have this many unsynced operations or bytes. An operation is an
   * entry, or each key that it changes. With the limits above, these bound what a start after a crash replays.
   */
  maxUnsyncedOps: 40_000,
  maxUnsyncedBytes: 64 * 1024 * 1024,
  /** The pause between backend batches, unless a caller is waiting. Source: etcd's backend batch interval. */
  backendPauseMs: 100,
  /**
   * This many operations or bytes start a batch early, once `backendLeastPauseMs` has passed. Each batch has a fixed
   * cost, but rows that wait long burden the garbage collector.
   */
  backendBatchOps: 1024,
  backendBatchBytes: 1024 * 1024,
  backendLeastPauseMs: 20,
  /** Entries and bytes after which the log is compacted. Source (entries): etcd --snapshot-count. */
  compactEveryEntries: 10_000,
  compactEveryBytes: 64 * 1024 * 1024,
  /**
   * For a small store, the log is compacted sooner: after this fraction of the live bytes, but at least
   * `compactLeastBytes`. The log is held in memory, and a small store is quick to send as a snapshot.
   */
  compactEveryShare: 1 / 8,
  compactLeastBytes: 4 * 1024 * 1024,
  /** Entries retained after a log compaction for slow followers. Source: etcd snapshot-catchup-entries. */
  catchUpEntries: 5000,
  /** The retained entries are limited to this fraction of the bytes that trigger a log compaction. */
  catchUpShare: 1 / 2,
  /**
   * For a disconnected follower, the leader keeps as much log on disk as the store's size, up to this limit. A member
   * that restarts under load needs about ten seconds of log.
   */
  followerLogBytes: 256 * 1024 * 1024,
  /** The values that a follower caches while it receives a snapshot, beside those of its present state. */
  incomingCacheBytes: 64 * 1024 * 1024,
  /** The free disk space is checked whenever this much more of a snapshot has arrived. */
  snapshotSpaceCheckBytes: 4 * 1024 * 1024,
  /** A snapshot that no follower has read for this long is closed. */
  snapshotIdleMs: 10_000,
  /**
   * Superseded revisions deleted per compaction step, and the pause between steps unless a client waits.
   * Source: etcd compaction-batch-limit and compaction-sleep-interval.
   */
  compactionBatchKeys: 1000,
  compactionPauseMs: 10,
  /**
   * An extent is swept if this share of it is dead, and if all such extents free this size together. All extents are
   * swept if tombstones make up `minTombstoneShare` of them.
   */
  minReclaimBytes: 8 * 1024 * 1024,
  minReclaimShare: 0.25,
  minTombstoneShare: 1 / 8,
  /** Extents are swept together up to this size, while the backend is not written. Small ones join their neighbour. */
  sweepPieceBytes: 24 * 1024 * 1024,
  smallExtentBytes: 1024 * 1024,
  /** The pause after a piece as a multiple of its duration, unless a client waits or the disk is nearly full. */
  sweepRestShare: 0.25,
  /** The longest such pause, and how often a sweep that waits for readers checks whether the member is stopping. */
  sweepWaitMs: 100,
  /** A piece is swept only if it leaves this much disk space for the log. One without live rows needs less. */
  sweepFloorBytes: 4 * 1024 * 1024,
  leastSweepBytes: 256 * 1024,
  /**
   * The interval between lease expiry checks, and the revokes that are proposed at once. More follow as soon as those
   * are applied, so a client's write waits behind no more than these.
   */
  leaseCheckMs: 500,
  maxRevokesAtOnce: 500,
  /** The interval between lease checkpoints, to which each recorded lease adds, and the maximum leases per entry. */
  leaseCheckpointMs: 2000,
  leaseCheckpointMsPerLease: 1,
  maxCheckpointsPerEntry: 1000,
  /** Maximum lease renewals that a follower forwards in one message. */
  maxRenewalsPerCall: 1000,
  /**
   * Keys in the first piece of a streamed Range, and the target size of later pieces. Source: etcd 3.7, rangeStream.
   */
  firstPieceKeys: 10,
  pieceBytes: 1_572_864,
  /** The pause between steps while watchers catch up from the backend. */
  catchUpPauseMs: 0,
  /** The events that one such step reads, unless its one revision has more. */
  catchUpEvents: 10_000,
  /** Previous values that do not fit into memory are read again this often, before their watchers are cancelled. */
  catchUpRetries: 3,
  catchUpRetryMs: 1000,
  /** Maximum concurrent etcd snapshots, each of which pins old data on disk. More fail with TOO_MANY_REQUESTS. */
  maxEtcdSnapshots: 4,
  /** How long a peer may take to compute its hash for a corruption check. */
  hashCallTimeoutMs: 30_000,
  /**
   * The disk is slow if one log write takes `stalledDiskShare` of the election timeout, or the average takes
   * `slowDiskShare`.
   */
  stalledDiskShare: 0.5,
  slowDiskShare: 0.25,
  /** The disk is healthy again below this fraction of the election timeout. */
  goodDiskShare: 0.1,
  /** A leader steps down for a slow disk only if a follower's is this many times faster. */
  fasterDiskFactor: 5,
  /** The part of the longest write that still counts after each further one. */
  diskPeakDecay: 0.98,
  /** The weight of the latest write in the moving average. */
  diskAverageShare: 0.2,
  /**
   * After stepping down for a slow disk, a re-elected leader does not step down again for this many election timeouts.
   */
  slowDiskRestElectionTimeouts: 20,
  /** A longer wait is logged, once per cause in `slowRepeatMs`. Source: etcd --warning-unary-request-duration. */
  slowMs: 300,
  slowRepeatMs: 30_000,
  /** The interval between state hash comparisons, if the state has changed. */
  stateHashMs: 10_000,
  /** The interval between checks of the quota and free disk space. */
  spaceCheckMs: 1000,
  /** The disk is checked sooner if entries would use up its space at this factor: the log, the database and a margin. */
  diskBytesPerEntryByte: 4,
  /** With less free space, a member reports a shortage while its log can still be written. It ends at twice as much. */
  minFreeDiskBytes: 32 * 1024 * 1024,
  /**
   * An automatic NOSPACE alarm is cleared once live data has stayed below this fraction of the quota for
   * `clearAlarmMs`.
   */
  clearAlarmShare: 0.8,
  clearAlarmMs: 15_000,
  /**
   * Election timeouts that a connection must have lasted to count as healthy in a membership change (5 s by default, as
   * in etcd).
   */
  healthElectionTimeouts: 5,
  /**
   * Attempts, and the pause between them, for a joining member to find itself in the cluster. Its peers may not have
   * applied its addition yet.
   */
  joinAttempts: 6,
  joinPauseMs: 500,
  /**
   * A founder listens for `foundingListenMs` before founding a cluster, which gives members of an older cluster that it
   * has forgotten time to connect. It polls the others with a backoff from the first pause to the last. A response is
   * valid for `foundingFreshMs`. Missing founders are logged every `foundingReportMs`.
   */
  foundingListenMs: 1200,
  foundingFirstPauseMs: 25,
  foundingLastPauseMs: 400,
  foundingFreshMs: 3000,
  foundingReportMs: 10_000,
  /**
   * An early election is allowed for this many ticks after a start, and begins `startElectionSettleMs` after the
   * connection that made it possible.
   */
  startElectionTicks: 20,
  startElectionSettleMs: 4,
  /**
   * A stopping member writes a checkpoint if it has at least `checkpointKeys` keys or `checkpointStopBytes` of values. To
   * bound the shutdown, it waits at most `checkpointWaitMs` for its backend and `checkpointWriteMs` for the file.
   */
  checkpointKeys: 10_000,
  checkpointStopBytes: 64 * 1024 * 1024,
  checkpointWaitMs: 1000,
  checkpointWriteMs: 8000,
  /**
   * A running member writes a checkpoint when the rows since the last one reach this size, and that of the index. A row
   * costs a start as much as `checkpointRowBytes` more.
   */
  checkpointEveryBytes: 256 * 1024 * 1024,
  checkpointRowBytes: 512,
  /** It abandons one if the parts of the index that are overwritten meanwhile exceed this part of the memory for calls. */
  checkpointUndoShare: 1 / 2,
  /** The file is synced in steps of this size, so that no sync of the log waits for all of it. */
  checkpointSyncBytes: 4 * 1024 * 1024,
  /** Before the next, it waits for `checkpointRestShare` times the duration, and after a failure for `checkpointRetryMs`. */
  checkpointRestShare: 4,
  checkpointRetryMs: 60_000,
  /** Checkpoint blocks (up to 4 MiB) that are read or written concurrently. */
  checkpointBlocksAtOnce: 3,
  /** All rows are verified at this interval, in steps of `scrubBytes` with a pause of `scrubPauseMs` between them. */
  scrubEveryMs: 24 * 3_600_000,
  scrubBytes: 256 * 1024 * 1024,
  scrubPauseMs: 50_000,
  /** The entries and bytes whose values are loaded together with those of the first that needs any. */
  lookAheadEntries: 256,
  lookAheadBytes: 2 * 1024 * 1024,
  /** The interval between reports of a long start, sweep or snapshot. */
  progressMs: 10_000,
  /** How long a clean stop waits for another member to take over, in election timeouts. */
  transferElectionTimeouts: 2,
  /** The polling interval during a leadership transfer. */
  transferCheckMs: 5,
} as const;

/** The log that a leader keeps on disk for a follower (`log/follower-log.ts`). */
export const FOLLOWER_LOG_LIMITS = {
  /** From the start of a snapshot until the follower has caught up, it may take this much plus a multiple of the store. */
  leastTransferBytes: 128 * 1024 * 1024,
  transferFactor: 2,
  /** A transfer is abandoned after this time without a response. Nothing is kept after `longestSilenceMs`. */
  transferSilenceMs: 30_000,
  longestSilenceMs: 600_000,
  /** No more is read while the follower may have this much to apply, including what is in flight. */
  unappliedBytes: 48 * 1024 * 1024,
  unappliedPauseMs: 20,
} as const;

/** How a member with a damaged state copies another member's (`log/repair.ts`). */
export const REPAIR_LIMITS = {
  /** The size of a chunk, and the timeout of its call. */
  chunkBytes: 512 * 1024,
  callTimeoutMs: 30_000,
  /** How often a member whose state is older than this one's is asked, and the pause in between. */
  behindTries: 5,
  behindPauseMs: 200,
  /** How often a download begins again when its snapshot is gone. */
  maxRestarts: 2,
  /** The wait after an attempt that has failed, and after a repair, whose cause may recur. */
  afterFailure: { firstMs: 500, longestMs: 30_000 },
  afterRepair: { firstMs: 2000, longestMs: 3_600_000 },
  /** No attempt begins for this many election timeouts after a chunk of the leader's own snapshot. */
  sendingElectionTimeouts: 10,
} as const;

/** How a member compares itself with its peers (`background/fitness.ts`). */
export const FITNESS_LIMITS = {
  /** The length of a round, in which each peer is probed once, and the timeout of a probe. */
  probeMs: 1000,
  probeTimeoutMs: 3000,
  /** A delay is slow from this fraction of the election timeout, but not below `leastSlowMs`. */
  slowShare: 0.1,
  leastSlowMs: 100,
  /** A leader hands over if `slowRounds` of the last `rounds` were slow, and `slowFactor` times a peer's slowest. */
  rounds: 10,
  slowRounds: 4,
  slowFactor: 4,
  /** How long it then counts as that slow. The time doubles with each hand-over. */
  firstHandicapMs: 600_000,
  /** The time between attempts to hand over. One that fails holds up writes for an election timeout. */
  retryElectionTimeouts: 4,
  /** A clock is wrong if its rate or its date differs by more. NTP daemons change the rate by up to a tenth. */
  clockRateFactor: 1.25,
  clockOffsetMs: 10_000,
  /** With a larger offset, an API server rejects valid tokens. Source: go-jose, jwt.DefaultLeeway. */
  dateOffsetMs: 60_000,
} as const;

/** The member's side of its memory budget (io/memory-plan.ts, docs/operating/sizing.md). */
export const MEMORY_LIMITS = {
  /** The free part of the memory for the state below which a member warns, and below which it has a shortage. */
  lowShare: 0.3,
  shortShare: 0.1,
  /** The interval at which the warning is repeated. */
  repeatMs: 600_000,
  /** With less free, memory is measured after every applied batch instead of on every tick. */
  ampleBytes: 1024 * 1024 * 1024,
  /** The least interval between reports of rejected calls. */
  busyRepeatMs: 30_000,
  /** How long writes wait for an alarm once memory is short. It exceeds the time that the leader's survey may take. */
  verdictMs: 3500,
  /** A watcher that does not fit ends its stream if this many responses are unread, since each takes memory too. */
  maxUnreadRejections: 1000,
  /** The index is repacked when that frees this part of the budget, by `repackKeys` in each tick. */
  repackShare: 1 / 16,
  repackKeys: 50_000,
  /** A proposal of this size waits while the unapplied log is full. Smaller ones are bounded by their number. */
  largeProposalBytes: 1024,
  /** A follower delays its acknowledgements while its committed but unapplied log exceeds these buffers or bytes. */
  backlogBuffers: 4,
  backlogBytes: 256 * 1024 * 1024,
  /** The rows and bytes that are read from the backend at a time. */
  fetchRows: 512,
  fetchBytes: 4 * 1024 * 1024,
  /** A read that loads more values than this caches them only in free memory. */
  displacingRows: 4,
  /** The memory of a row from the backend besides its bytes. */
  oldRowBytes: 256,
  /** A page that does not fit into memory is shortened to at most this size. */
  shortPageBytes: 16 * 1024 * 1024,
  /** The interval at which the memory limit is read again. Kubernetes and Docker change it in place. */
  limitCheckMs: 5000,
  /** The part of a lease's estimated memory that stays on the heap. */
  leaseHeapShare: 0.6,
  /** The memory of a list of all leases, as a part of their own. */
  leaseListShare: 1 / 4,
} as const;

/** Limits on tokens and passwords. */
export const TOKEN_LIMITS = {
  /** Maximum valid simple tokens. Beyond it, the least recently used is evicted. */
  maxSimpleTokens: 100_000,
  /** The cache of verified signed tokens. */
  verifiedTokensBytes: 4 * 1024 * 1024,
  /** A longer token is invalid. */
  maxTokenBytes: 8192,
  /** Maximum attempts of a call when users or roles change while it runs. */
  maxTries: 4,
  /**
   * Maximum requests queued on a watch stream while its user is identified. More end the stream with TOO_MANY_REQUESTS.
   */
  maxPendingWatchRequests: 1000,
  /** bcrypt's maximum password length. Source: golang.org/x/crypto/bcrypt. */
  maxPasswordBytes: 72,
} as const;

/** The limits of the peer protocol. */
export const PEER_LIMITS = {
  /**
   * Maximum frame size. It comfortably fits Raft's largest append, an entry of the largest request, or a snapshot
   * chunk.
   */
  maxFrameBytes: 224 * 1024 * 1024,
  /** Maximum bytes queued per connection. Further messages are dropped, and Raft resends them. */
  maxQueuedBytes: 32 * 1024 * 1024,
  /** Maximum concurrent calls from one peer. More fail with TOO_MANY_REQUESTS. */
  maxCallsInProgress: 20_000,
  /**
   * Maximum peers that are answered before they are known as members, and addresses per peer. The oldest is evicted.
   */
  maxStrangers: 8,
  maxStrangerAddresses: 8,
  connectTimeoutMs: 2000,
  /** The timeout for the hello of a new connection. */
  helloTimeoutMs: 5000,
  /**
   * A link is checked every half election timeout, but not more often than `leastCheckMs`. It sends pings after
   * `pingChecks` checks without a byte from its peer, and reconnects after `silentChecks`.
   */
  leastCheckMs: 500,
  pingChecks: 2,
  silentChecks: 6,
  /**
   * The leader reports a voter as silent after this many election timeouts without a byte from it. The minimum exceeds
   * the interval of the probes, which are all that followers send to each other.
   */
  silenceElectionTimeouts: 1.5,
  leastSilenceMs: 1500,
  /** A peer that has accepted a connection, and has sent nothing on one of its own for this long, is reported. */
  oneWayMs: 10_000,
  /** The minimum interval between receipts. */
  receiptMs: 250,
  /** The time between the starts of connection attempts. It doubles up to the last value, minus up to 50 % jitter. */
  firstBackoffMs: 50,
  lastBackoffMs: 1000,
} as const;

/** The limits of the calls that a member forwards to etcd during a takeover. */
export const UPSTREAM_LIMITS = {
  /** How often a write is repeated while etcd is fenced. */
  heldRetryMs: 50,
  /** A read moves to another member of etcd after this time. */
  attemptMs: 500,
} as const;

assert(MEMBER_LIMITS.goodDiskShare < MEMBER_LIMITS.slowDiskShare, 'goodDiskShare must be less than slowDiskShare');
assert(MEMBER_LIMITS.slowDiskShare <= MEMBER_LIMITS.stalledDiskShare, 'slowDiskShare must not exceed stalledDiskShare');
assert(PEER_LIMITS.maxFrameBytes > 2 * MEMBER_LIMITS.greatestRequestBytes, 'the greatest request fits into a frame');
assert(PEER_LIMITS.maxFrameBytes > 2 * MEMBER_LIMITS.forwardBytes, 'proposals that go together fit into a frame');
assert(
  PEER_LIMITS.lastBackoffMs < MEMBER_LIMITS.foundingListenMs,
  'a running peer must be able to reconnect within foundingListenMs',
);
assert(
  2 * MEMBER_LIMITS.foundingLastPauseMs < MEMBER_LIMITS.foundingFreshMs,
  'founders must be polled again within foundingFreshMs',
);
assert(PEER_LIMITS.firstBackoffMs <= PEER_LIMITS.lastBackoffMs, 'firstBackoffMs must not exceed lastBackoffMs');
assert(FITNESS_LIMITS.probeMs < PEER_LIMITS.leastSilenceMs, 'a new leader must have heard from every running voter');
assert(PEER_LIMITS.receiptMs < PEER_LIMITS.leastCheckMs, 'every ping must get a receipt');
