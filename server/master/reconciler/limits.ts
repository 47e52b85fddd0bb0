/** The timing of reconcilers. */
export const RECONCILER_LIMITS = {
  /** How often the inputs are compared. Between two ticks, the first change of a record causes one more comparison. */
  tickMs: 1_000,
  /** The longest time between two runs, unless a reconciler has its own. */
  resyncMs: 30_000,
  /** The pause after a failure doubles up to this, unless a reconciler has its own limit. */
  maxBackoffMs: 2_000,
  /** A reconciler counts as failing once all its runs in this time have failed. */
  failingMs: 15_000,
  errorChars: 300,
} as const;
