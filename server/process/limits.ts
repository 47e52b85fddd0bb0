/** The limits of supervised processes. */
export const PROCESS_LIMITS = {
  /** The delay before a restart. It doubles up to the maximum, and resets once a process has run for `calmMs`. */
  firstRestartMs: 200,
  longestRestartMs: 5_000,
  calmMs: 10_000,
  /** How long a process may take to stop before it is killed. */
  stopMs: 25_000,
  /** The same for a master's API server, after its shutdown delay. It leaves the member time to stop. */
  drainMs: 15_000,
  /** How long an exiting server waits for its calls to the file system before it kills itself, and how often it looks. */
  blockedCallMs: 3_000,
  blockedCallPollMs: 10,
  /** How long an API server that restarts with new settings or keys may take to become ready. */
  readyMs: 120_000,
  /** A part reports at this interval that its event loop runs, and is killed after so many intervals of silence. */
  heartbeatMs: 2_000,
  silentHeartbeats: 30,
  /** What a part adds to its parent's `oom_score_adj`, in thousandths of the machine's memory. */
  oomScoreStep: 500,
  /** The same below a parent with a negative score, so that two levels of parts stay well below ordinary Pods. */
  protectedOomScoreStep: 250,
  maxOomScore: 1_000,
  /** Log lines wait up to this size while their output fails, as on a full disk. Further ones are dropped. */
  unwrittenLogBytes: 4 * 1024 * 1024,
} as const;
