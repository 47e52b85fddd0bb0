/** The limits of rollouts. */
export const ROLLOUT_LIMITS = {
  /** How long a command waits for a master that has just started to report that it can take part. */
  checkMs: 10_000,
  /** How long a command waits without progress, unless it has its own timeout. The masters continue without it. */
  commandMs: 600_000,
  /** How often a command tries to store a target while other writes come first. */
  attempts: 10,
  /** How long an API server that has completed its start may take to pass its readiness checks. */
  readyMs: 30_000,
  /** How often a master runs those checks while they pass. */
  probeMs: 5_000,
  /** For this long after a restart, a loss of readiness counts as its consequence. */
  worseMs: 300_000,
  /** A rotation stops once a master that has switched its keys has not been ready for this long. */
  unreadyMs: 60_000,
  /** How long the masters leave the last step of an upgrade or adoption to its command. */
  takeOverMs: 20_000,
} as const;
