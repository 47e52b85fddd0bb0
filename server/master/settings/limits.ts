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
  /** Secrets that are read and rewritten at once. */
  rewriteBatch: 32,
  /** How often a master reads those of its own files that the API server reloads. */
  reloadMs: 1_000,
} as const;
