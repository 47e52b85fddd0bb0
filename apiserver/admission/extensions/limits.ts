/** Bounds of what extends admission. */
export const EXTENSION_LIMITS = {
  /** Bytes of a webhook's answer. */
  answerBytes: 8 * 1024 * 1024,
  /** Characters of a failed answer that are shown. */
  shownAnswer: 1024,
  /** Seconds that a webhook has when its configuration sets no timeout; the most that it can set is 30. */
  timeoutSeconds: 10,
  /** Compiled expressions that are kept. */
  expressions: 2000,
} as const;
