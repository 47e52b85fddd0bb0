/** Limits of admission webhooks and policies. */
export const EXTENSION_LIMITS = {
  /** Maximum size of a webhook's response. */
  answerBytes: 8 * 1024 * 1024,
  /** Maximum number of characters of a failed response that are shown. */
  shownAnswer: 1024,
  /** Seconds that a webhook has when its configuration sets no timeout; the most that it can set is 30. */
  timeoutSeconds: 10,
  /** Compiled expressions that are kept. */
  expressions: 2000,
} as const;
