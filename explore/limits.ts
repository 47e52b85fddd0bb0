/** Limits and intervals of `keelson chaos run`. Times that depend on the program under test are flags instead. */
export const RUNNER_LIMITS = {
  /** Interval at which a wait checks its condition. */
  pollMs: 20,
  /** Idle time after which a step that has reached the expected state is complete. */
  matchedQuietMs: 200,
  /** Interval between two attempts of a failing `--check`. */
  checkRetryMs: 500,
  /** Delay before a killed replica starts again. */
  restartMs: 100,
  /** Exits in one run that faults can justify; a further one is a finding. */
  forgivenExits: 8,
  /** Duration of a fault of the control plane. It exceeds an election timeout of the embedded store. */
  outageMs: 1500,
  /** A former leader's request that arrives this soon after a takeover may have been sent before it. */
  takeoverGraceMs: 500,
  /** Undisturbed runs before the first fault, and how often their result may turn out to be incomplete. */
  baselineRuns: 2,
  baselineCorrections: 5,
  /** Runs with random faults after the systematic ones, unless `--runs` is set. */
  randomRuns: 20,
  /** Attempts to reproduce a failure, in a reduction or a replay. */
  attempts: 3,
  /** Faults in one replay file. */
  maxFaults: 1000,
  /** Lines of one run's timeline; later ones are only counted. */
  maxTimelineLines: 20_000,
  /** Lines of output that are kept per process, and the length of each. */
  maxOutputLines: 400,
  maxLineLength: 2000,
  /** Lines of output in an error message. */
  shownOutputLines: 10,
  /** Findings of one run that are printed; the reports have all. */
  shownFindings: 8,
  /** Deadline of one call to the store. */
  storeCallMs: 2000,
  /** Deadline for the store to serve and for its mirror to be complete. */
  catchUpMs: 60_000,
  /** Time for a cancelled run to stop, after which the command ends without it. */
  stopMs: 15_000,
  replicas: 5,
} as const;
