/** Limits of the audit log. */
export const AUDIT_LIMITS = {
  /** Characters of a client's User-Agent. Source: apiserver audit/request.go. */
  userAgentChars: 1_024,
  /** Timeout for one webhook request. */
  webhookTimeoutMs: 30_000,
  /**
   * The number of attempts to send events to a failing webhook, and the backoff. Source: apiserver
   * util/webhook/webhook.go.
   */
  webhookAttempts: 5,
  backoffFactor: 1.5,
  backoffJitter: 0.2,
  /**
   * Maximum number of batches in flight to a webhook. Beyond it, events wait in the buffer, which has its own limit.
   */
  batchesUnderWay: 50,
  /** How long a server that stops waits for its last events to be recorded. */
  closeTimeoutMs: 5_000,
} as const;
