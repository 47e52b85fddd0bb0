/** Limits of admission webhooks and policies. */
export const EXTENSION_LIMITS = {
  /** Maximum size of a webhook's response. */
  answerBytes: 8 * 1024 * 1024,
  /** Maximum number of characters of a failed response that are shown. */
  shownAnswer: 1024,
  /** The default webhook timeout. A configuration can set at most 30 seconds. */
  timeoutSeconds: 10,
  /** Maximum number of cached compiled expressions. */
  expressions: 2000,
} as const;
