const MIB = 1024 * 1024;

/** The timing of proofs. The simulator uses shorter times. */
export const PROOF_TIMES = {
  /** A master that runs a proof renews its claim this often. Another takes over after `claimMs` without a renewal. */
  renewMs: 10_000,
  claimMs: 30_000,
  /** How long the leader leaves a proof to the followers, whose disks matter less to clients. */
  leaderMs: 15_000,
  /** A master's pause after a proof that did not pass. It doubles up to the interval. */
  retryMs: 30_000,
  /** A proof counts for two intervals, and for at least this long after the next one is due. */
  graceMs: 600_000,
};

export type ProofTimes = Readonly<typeof PROOF_TIMES>;

/** The budget of the process that runs a proof. It gives up when it exceeds any part. */
export const PROOF_LIMITS = {
  /** The API server rejects writes before the master's other processes need this share of the memory. */
  memoryShare: 0.25,
  leastMemoryBytes: 256 * MIB,
  /** The disk space that it leaves to the member. */
  freeDiskBytes: 256 * MIB,
  pollMs: 100,
  durationMs: 2 * 3_600_000,
  /** Its `nice` value, from which Linux also derives the priority on the disk. */
  niceness: 10,
  /** The length of a reason in the store. */
  reasonChars: 1000,
} as const;

/** The limits of a master's local snapshots. */
export const SNAPSHOT_LIMITS = {
  /** The oldest is deleted when there are more. */
  count: 5,
  /** The disk space that they leave to the store: at least this much, and this multiple of its size. */
  freeDiskBytes: 256 * MIB,
  freeStores: 2,
  /** How often the schedule and the free space are checked, and after how many bytes while one is written. */
  checkMs: 10_000,
  checkBytes: 16 * MIB,
  durationMs: 2 * 3_600_000,
} as const;

/** The start of the names of their metrics. */
export const SNAPSHOT_METRIC = 'keelson_master_local_snapshot';

/** The limits for archives that a cluster has left. */
export const DEPARTURE_LIMITS = {
  /** The part of a log that is searched for an unfinished change of the URL. */
  endOfLogMs: 600_000,
  endOfLogBytes: 32 * MIB,
  /** The former archives that a master remembers, and that a plan follows. A master forgets the oldest. */
  formerArchives: 8,
  /** How long a master tries to write its note, and the limit of one attempt. */
  noteEndMs: 30 * 24 * 3_600_000,
  noteMs: 30_000,
  /** The pause between two attempts is this share of the time since the move, within the two bounds. */
  retryShare: 1 / 10,
  leastRetryMs: 5000,
  mostRetryMs: 600_000,
} as const;
