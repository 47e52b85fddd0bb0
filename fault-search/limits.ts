/** Limits and intervals of `keelson chaos run`. Times that depend on the program under test are flags instead. */
export const RUNNER_LIMITS = {
  /** Interval at which a wait checks its condition. */
  pollMs: 20,
  /** The same in a long wait. */
  idlePollMs: 250,
  /** Interval at which the clock reads how long the processes of a run have waited for a core. */
  sampleMs: 1000,
  /** Delays of the cluster up to this length do not prolong a long wait. */
  maxJitterMs: 500,
  /** A run is starved once its cluster has stood still for this long, which outlasts the usual renewal of a Lease. */
  maxStallMs: 10_000,
  /** It is also starved once it has lost this much time, and kept less than this share. */
  maxLostMs: 30_000,
  minTimeShare: 0.2,
  /** Lost time that can make a program miss a deadline of its own, such as the renewal of a Lease. */
  harmfulLossMs: 5000,
  /** Idle time after which a step that has reached the expected state is complete. */
  matchedQuietMs: 200,
  /** Interval between two attempts of a failing `--check`, at first and in a long wait. */
  checkRetryMs: 500,
  idleCheckRetryMs: 5000,
  /** Delay before a killed replica starts again. */
  restartMs: 100,
  /** Restarts after exits in one run; a further exit is a finding. */
  maxRestarts: 8,
  /** Duration of a fault of the control plane. It exceeds an election timeout of the embedded store. */
  outageMs: 1500,
  /** A former leader's request that arrives this soon after a failover may have been sent before it. */
  failoverGraceMs: 500,
  /** Longest delay of a simulated Pod's probes and hooks. */
  podDelayMs: 200,
  /** Time for which the response to a write is held to see whether it changed anything. After it, it counts. */
  effectMs: 500,
  /** Changes that repeat at shorter intervals are a loop, not a heartbeat. */
  minPeriodMs: 200,
  /** A baseline step that keeps making progress may take this many times `--step-timeout`. */
  progressFactor: 5,
  /** Default of `--patience`. It covers two retries of kopf or of client-go's reflector, which each take up to 60 s. */
  patienceMs: 125_000,
  /** That default is at least this many times `--recovery-time`. */
  patienceFactor: 3,
  /** Faults of one run that end the same watch. Each doubles the client's pause before it lists again. */
  watchBreaks: 2,
  /** Runs in which a fault may fail to occur before it is left untried. */
  chances: 2,
  /** A search is incomplete if it could not test more than this share of the chosen faults. */
  maxUntestableShare: 0.2,
  /** The search pauses while this many runs await a repair or confirmation, or any do and memory is this short. */
  maxSuspects: 24,
  minFreeBytes: 512 * 2 ** 20,
  /** Distinct warnings that a search keeps. */
  maxWarnings: 1000,
  /** Memory of a thread for the parsed objects that its runs share. */
  sharedEntryBytes: 64 * 2 ** 20,
  /** Random values per step whose copies are compared. */
  maxRandomValues: 1000,
  /** Default number of runs at a time. */
  jobsPerCore: 6,
  defaultJobs: 24,
  /** A further run starts only after an interval in which a thread was busy for less than this share. */
  maxUtilization: 0.8,
  admissionMs: 400,
  /** With fewer idle cores than this, all threads together count as one. */
  minIdleCores: 0.2,
  /** A further thread starts once this much CPU time has gone unused, if each can then have this many runs. */
  threadCostMs: 4000,
  minJobsPerThread: 4,
  /** Baseline runs before the first fault, if that many can run at once, and corrections of their result. */
  baselineRuns: 3,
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
  /** Unconfirmed findings, and names in a list, that the text of either command has. */
  shownItems: 10,
  /** Deadline of one call to the store. */
  storeCallMs: 2000,
  /** Deadline for the store to serve and for its mirror to be complete. */
  catchUpMs: 60_000,
  /** Time for a cancelled run to stop, after which the command ends without it. */
  stopMs: 15_000,
  replicas: 5,
} as const;
