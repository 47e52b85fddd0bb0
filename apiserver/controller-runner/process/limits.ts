/** Limits of the link between the host and the guest. */
export const GUEST_LIMITS = {
  /** A batch for the guest is complete at this size. */
  batchBytes: 256 * 1024,
  /** Number of batches that may be unacknowledged. Further messages wait on the host. */
  openBatches: 16,
  /**
   * After this many batches in a row without an answer, the controllers evidently only observe the changes. These are
   * then sent at most once per `gatherMs`, because each batch wakes both processes.
   */
  observedBatches: 16,
  gatherMs: 20,
  /** A guest for which this many bytes of changes wait is restarted. Initial states do not count. */
  backlogBytes: 256 * 1024 * 1024,
  /** A guest that acknowledges no batch during this many consecutive checks is restarted. */
  silentChecks: 10,
  /** The same while the guest keeps failing, because the cluster may be so large that one step takes that long. */
  patientChecks: 60,
  checkMs: 2_000,
  /** After this many failures in a row, the server leaves the leadership to others. */
  failuresInRow: 3,
  /** A guest that has responded for this long ends a series of failures. */
  stableMs: 30_000,
  /** For this long after a failure, the guest reports each task that it runs, and a task stays suspected. */
  suspicionMs: 600_000,
  /** Number of suspected or skipped tasks. A further one replaces the oldest. */
  suspects: 100,
  /** A skipped task that may be innocent runs again after this time, which doubles with each further failure. */
  firstRetrialMs: 30_000,
  /**
   * Number of the controllers' messages that the host starts to process before it serves other work. Within
   * these bounds it is one for each millisecond of the previous turn, so that busy clients do not starve the controllers.
   */
  minMessagesPerTurn: 16,
  maxMessagesPerTurn: 64,
  /** The delay before a guest is restarted. It doubles with each failure in a row. */
  firstRestartMs: 100,
  longestRestartMs: 30_000,
  /** Controllers that have not stopped after this time are cut off, and their process is terminated. */
  resignMs: 10_000,
  /** A restart waits this long for the calls of the previous guest, so that the next one sees their results. */
  settleMs: 10_000,
  /** A former leader prepares its controllers again after this time, so that the work does not delay a shutdown. */
  standbyMs: 1_000,
  /** A scrape waits this long for the guest's metrics, and then reports the previous ones. */
  metricsMs: 500,
  /** A mirror waits this long for a revision before it has the watch cache ask the store for progress. */
  progressMs: 200,
  /** The interval at which the unreadable objects of a resource are reported again while it has any. */
  unreadableMs: 1_000,
} as const;
