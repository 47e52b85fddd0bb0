/** Bounds and defaults of the simulated network. */
export const SIM_NETWORK_LIMITS = {
  /** write() returns false while more than this is in flight. */
  highWaterBytes: 4 * 1024 * 1024,
  /** The one-way delay, drawn separately for each chunk. */
  minDelayMs: 0.2,
  maxDelayMs: 3,
  /** A connection on which bytes are held back by a partition for this long is reset at both ends. */
  resetAfterMs: 5_000,
} as const;
