/** Limits of the control interface. Times are in milliseconds. */
export const CONTROL_LIMITS = {
  /** A larger request is rejected. */
  maxBodyBytes: 64 * 1024 * 1024,
  /** Further connections are closed. */
  maxConnections: 256,
  /** The memory for the faults that can be named by their IDs; the least recently used are forgotten. */
  faultsBytes: 32 * 1024 * 1024,
  /** The estimated memory of one such fault, without its fields. */
  faultBytes: 1024,
  /** The default and the longest timeout of `faults.wait`, and its polling interval. */
  waitMs: 30_000,
  maxWaitMs: 300_000,
  pollMs: 10,
} as const;
