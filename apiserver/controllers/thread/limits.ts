/** Limits of the link between the serving thread and the controllers' thread. */
export const THREAD_LIMITS = {
  /**
   * With this many mirrored objects the controllers move to their own thread. Starting the controllers on more
   * would hold the serving thread for tens of milliseconds.
   */
  largeObjects: 1_000,
  sizeCheckMs: 250,
  /** A batch for the controllers' thread is complete at this size. */
  batchBytes: 256 * 1024,
  /** Number of batches that may be unacknowledged. Further messages wait on the serving thread. */
  openBatches: 16,
  /** A thread for which this many bytes of changes wait is restarted. Initial states do not count. */
  backlogBytes: 256 * 1024 * 1024,
  /** A thread that acknowledges no batch during this many consecutive checks is restarted. */
  silentChecks: 12,
  checkMs: 10_000,
  /**
   * Number of the controllers' messages that the serving thread starts to process before it serves other work. Within
   * these bounds it is one for each millisecond of the previous turn, so that busy clients do not starve the controllers.
   */
  minMessagesPerTurn: 16,
  maxMessagesPerTurn: 64,
  /** The delay before a thread is restarted. It doubles unless the thread has run for the longest delay. */
  firstRestartMs: 100,
  longestRestartMs: 30_000,
  /** Controllers that have not stopped after this time are cut off, and their own thread is terminated. */
  resignMs: 10_000,
  /** A former leader prepares its controllers again after this time, so that the work does not delay a shutdown. */
  standbyMs: 1_000,
  /** A scrape waits this long for the thread's metrics, and then reports the previous ones. */
  metricsMs: 500,
  /** A mirror waits this long for a revision before it has the watch cache ask the store for progress. */
  progressMs: 200,
  /** The interval at which the unreadable objects of a resource are reported again while it has any. */
  unreadableMs: 1_000,
  /** Number of objects per resource that are remembered as models for sharing values. */
  models: 1_024,
} as const;
