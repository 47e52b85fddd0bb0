/** Limits of the stream of readiness. */
export const ANNOUNCE_LIMITS = {
  /** The longest pause between two runs of the checks, which all streams share. */
  checkIntervalMs: 500,
  /** A failure is repeated more often than a success, because balancers compare it with other servers' states. */
  failureIntervalMs: 1_000,
  /** A longer run may have waited for an election. */
  promptMs: 1_000,
  /** How often the addresses of the API servers are read, and a client's right to read them is checked. */
  sliceIntervalMs: 5_000,
  authorizeIntervalMs: 60_000,
  /** A stream ends after this time, so that its client is authenticated again. */
  streamMs: 30 * 60_000,
  /** Further clients of one process get a single response, and poll. */
  maxStreams: 20_000,
} as const;
