/** Limits of the way to the store. */
export const STORE_LIMITS = {
  /** The timeout of a read or write. After a timeout, a write's outcome is unknown. */
  callTimeoutMs: 30_000,
  /** The timeout of the read that confirms a rejection, which stands without it. */
  briefTimeoutMs: 3_000,
  /** How long a write is retried after a failover interrupted it, and the first pause, which doubles. */
  settleMs: 5_000,
  settlePauseMs: 25,
  /** How long the fence of a repeated creation rejects its earlier copies. */
  fenceSeconds: 3_600,
  /** A single-key read that takes longer is retried on another member, because this one may be hung. */
  attemptTimeoutMs: 1_000,
  /** How often a server probes the quorum, and when it counts as lost. An election takes up to 2 s. */
  quorumProbeMs: 500,
  quorumLostMs: 3_000,
  /** A longer readiness timeout delays the loss, but Secrets are served without a quorum for at most this long. */
  outdatedMs: 20_000,
  /** A member compares its date with the others' once a second. */
  probesPerDateCheck: 2,
  /** A Range is limited by count, so the first is short, and later ones grow by this factor towards both limits. */
  firstPageObjects: 32,
  pageGrowth: 8,
  pageObjects: 1_000,
  pageBytes: 4 * 1024 * 1024,
  /**
   * Objects with a time to live share one lease for this long, so that a flood of events is not a flood of leases.
   * Source: etcd3 lease manager.
   */
  leaseReuseSeconds: 60,
  /** Objects on one lease; more start a new one. Source: etcd3 lease manager. */
  leaseMaxObjects: 1_000,
  /**
   * How often the store is compacted, and how much of its history is left then. Source: kube-apiserver
   * --etcd-compaction-interval.
   */
  compactionIntervalMs: 300_000,
  /** How often a server updates its report of unreadable objects, and how long the report outlives the server. */
  reportIntervalMs: 1_000,
  reportTtlSeconds: 10,
  /** Unreadable objects that a report names; the rest are only counted. */
  reportedObjects: 20,
  /** Longest continue token that is decoded; longer is 400. */
  maxContinueChars: 4_096,
} as const;
