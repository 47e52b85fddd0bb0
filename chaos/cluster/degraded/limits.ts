/** Limits of chaos on whole masters. */
export const DEGRADED_LIMITS = {
  /** The interval of each client's operations. */
  everyMs: 250,
  leaseEveryMs: 1_000,
  /** Source: the kubelet's timeout for its heartbeats. */
  callMs: 10_000,
  killEveryMs: 4_000,
  largeObjectBytes: 1_000_000,
  abandonedTtlSeconds: 2,
  /** A fault, and the TTL of a renewed lease, exceed their bounds by at least this. */
  marginSeconds: 3,
  /** Without bounds, how long a fault waits for progress. A client that stays on the victim never makes any. */
  progressMs: 120_000,
  /** How long a healed master may take to return, and the harness to prepare a fault. */
  returnMs: 180_000,
} as const;

/** The options of the harness's waits and calls. */
export const WAIT = { timeoutMs: DEGRADED_LIMITS.returnMs, everyMs: DEGRADED_LIMITS.everyMs } as const;
export const CALL = { timeoutMs: DEGRADED_LIMITS.callMs } as const;
