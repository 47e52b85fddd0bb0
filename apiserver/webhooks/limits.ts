/** Bounds of requests to other servers. The number of connections is bounded by the requests in flight. */
export const OUTBOUND_LIMITS = {
  /** Sets of TLS settings with a pool of connections; the least recently used pool is dropped. */
  pools: 200,
  /** An idle connection is closed after this time. */
  idleMs: 90_000,
  /** The time that a proxy has to open a tunnel. */
  tunnelMs: 30_000,
  /** Maximum response size of a webhook that a kubeconfig names. */
  answerBytes: 1024 * 1024,
} as const;
