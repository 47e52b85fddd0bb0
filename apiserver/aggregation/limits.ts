/** Limits of requests to aggregated API servers. */
export const AGGREGATION_LIMITS = {
  /** For discovery and OpenAPI documents, and for the availability check. Source: kube-aggregator. */
  documentTimeoutMs: 5_000,
  documentBytes: 32 * 1024 * 1024,
  /** The timeout of each request that empties a namespace. */
  deletionTimeoutMs: 60_000,
  /** The timeout of a controller's read, such as that of a metric. */
  readTimeoutMs: 8_000,
  /** A longer error response to such a read is reported by its status code alone. */
  errorChars: 4_096,
  connectTimeoutMs: 30_000,
  /** The interval at which documents and availability are rechecked without a change. */
  refreshMs: 60_000,
  recheckMs: 30_000,
  /** The shortest delay before a server that did not respond is checked again. */
  firstRecheckMs: 1_000,
} as const;
