/** The limits of the cluster's settings. */
export const SETTINGS_LIMITS = {
  /** The maximum size of one setting with its files. A larger one stays on the master that has it. */
  valueBytes: 128 * 1024,
  /** How deep files may name other files: admission configuration, plugin, kubeconfig, certificate. */
  fileDepth: 4,
  /** How long a starting master waits for a quorum before it uses its copy of the settings. */
  startMs: 5_000,
  /** A change that no further master has applied for this long is reverted. */
  stalledMs: 180_000,
  /** The pause before a failed step of the Secrets' encryption is tried again. */
  keyRetryMs: 60_000,
  /** How long a master watches a changed backup for failures: the leader at most, the others at least. */
  archiveTrialMs: { least: 1_000, most: 15_000 },
  /** Secrets that are read and rewritten at once. */
  rewriteBatch: 32,
  /** How long a command waits for one master to respond. */
  respondMs: 5_000,
  /** How long a command waits for the first report of a new master. */
  firstReportMs: 10_000,
  /** How long a command waits without progress. The masters continue without it. */
  commandMs: 600_000,
} as const;
