/** Bounds of `keelson up`. Milliseconds. */
export const UP_LIMITS = {
  maxMembers: 9,
  /** How long everything may take to be ready, and how often it is asked. */
  readyMs: 60_000,
  askMs: 25,
  /**
   * A process that ended is started again after this, doubled each time up to the longest; a process that lived longer
   * than `calmMs` starts over.
   */
  firstRestartMs: 200,
  longestRestartMs: 5_000,
  calmMs: 10_000,
  /**
   * How long ports of an existing cluster are waited for: processes of a supervisor that was killed are still stopping.
   */
  portsMs: 15_000,
  /** How long a process may take to stop before it is killed. */
  stopMs: 25_000,
  /** How long `keelson down` waits: API servers and members stop one after the other. */
  downMs: 60_000,
  /** With less free space, a process that exits during the start has found the disk full. */
  minFreeBytes: 1024 * 1024,
  /** A log file larger than this is put aside (one old one is kept) when a process starts. */
  maxLogBytes: 16 * 1024 * 1024,
} as const;

/** The default of --service-cluster-ip-range in a local cluster. */
export const SERVICE_RANGE = '10.96.0.0/16';
