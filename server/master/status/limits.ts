/** The thresholds of problems, which docs/operating/prometheus-rules.yml repeats, and the limits of probes. */
export const STATUS_LIMITS = {
  /** A follower may lack this many entries of its leader. */
  lagEntries: 5_000,
  quotaShare: 0.8,
  backupLagSeconds: 60,
  /**
   * How long a follower may take to find the first upload after a start or an election, and the pause between probes.
   */
  sharedWaitMs: 3_000,
  sharedRetryMs: 300,
  /** Masters renew their certificates 36 days before they expire. */
  certificateMs: 30 * 86_400_000,
  /** Clocks are read from the Date header, which has whole seconds. */
  clockSkewSeconds: 10,
  /** How long an unplanned exit of a part counts as a problem. */
  recentExitSeconds: 600,
  /** How long a scrape of a master waits for its API server. */
  scrapeProbeMs: 1_000,
  /** How long an API server's report of its usage waits for the list of masters. */
  listMastersMs: 500,
  /** More nodes than this, and than one, are a problem if they are down without being cordoned. */
  downNodesShare: 0.05,
  /** How long a Pod of an add-on may be unready without an error. */
  podStartMs: 60_000,
  /** The servers of webhooks that are probed at once. */
  webhookProbes: 16,
  /** The kubelets whose certificates are probed at once. */
  kubeletProbes: 32,
  maxMetricsBytes: 8 * 1024 * 1024,
  maxReasonChars: 200,
} as const;
