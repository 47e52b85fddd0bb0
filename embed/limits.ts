/** Limits of an embedded cluster. Times are in milliseconds. */
export const EMBED_LIMITS = {
  maxMembers: 9,
  /** The path of a socket has at most 103 bytes on macOS. */
  socketDirectoryBytes: 90,
  /** How long a request of this program may take. */
  requestMs: 30_000,
  /** The deadline for the cluster to become ready. */
  readyMs: 60_000,
  /** The start waits for at most so many simulated nodes. */
  awaitedNodes: 25,
  /** The deadline for a newly defined resource to be served, and the polling interval. */
  servedMs: 10_000,
  askMs: 10,
  /** How long the clock waits for external programs to react before it moves on. */
  quietMs: 1_000,
  /** The number of event loop turns without a store call that counts as idle, and the maximum number to wait. */
  quietTurns: 6,
  longestTurns: 100_000,
  /** With a seed: the store time that passes per turn, and the limit for store timers that fire without a call. */
  turnMs: 0.1,
  storeShortMs: 10,
  /** With a seed: API server timers up to this length fire without a call to `advance`. */
  shortMs: 100,
  maxSeed: 2 ** 32 - 1,
  /** The most that one call can advance the clock: a month. */
  maxAdvanceMs: 31 * 24 * 3_600_000,
} as const;
