/** The limits of calls to other machines. */
export const HOST_LIMITS = {
  /** The timeout of one call to a master or to the store. */
  callMs: 10_000,
  /** The pause between attempts. */
  retryMs: 250,
  /** How long a cluster is retried that is unreachable or temporarily rejects a membership change. */
  reachMs: 30_000,
  /** Maximum number of connections to an empty machine. Further ones are closed. */
  discoveryConnections: 256,
} as const;

/** The options of one call to the store. */
export const CALL = { timeoutMs: HOST_LIMITS.callMs };
