/** Bounds of the audit log. */
export const AUDIT_LIMITS = {
  /** Characters of a client's User-Agent. Source: apiserver audit/request.go. */
  userAgentChars: 1_024,
  /** Timeout for one webhook request. */
  webhookTimeoutMs: 30_000,
  /**
   * How often events are sent to a webhook that fails, and how the pauses grow. Source: apiserver
   * util/webhook/webhook.go.
   */
  webhookAttempts: 5,
  backoffFactor: 1.5,
  backoffJitter: 0.2,
  /**
   * Batches on their way to a webhook at a time; while there are more, events wait in the buffer, which has a bound of
   * its own.
   */
  batchesUnderWay: 50,
  /** How long a server that stops waits for its last events to be recorded. */
  closeTimeoutMs: 5_000,
} as const;
