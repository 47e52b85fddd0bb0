/** The limits of a change of the cluster's Kubernetes release. */
export const UPGRADE_LIMITS = {
  /** By how many minor releases a kubelet may be older than the API server. */
  kubeletSkew: 3,
  /** Objects that are read at once, and that are rewritten at once. */
  pageObjects: 100,
  writeBatch: 16,
  /** How often an object that others keep changing is read and rewritten. */
  writeAttempts: 10,
  /** The longest pause between a master's attempts to finish an upgrade. Each reads all objects. */
  retryMs: 60_000,
  /** A finding names this many fields of an object. */
  namedFields: 5,
} as const;
