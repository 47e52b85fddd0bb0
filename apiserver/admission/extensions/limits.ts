/** Limits of admission webhooks and policies. */
export const EXTENSION_LIMITS = {
  /** The default webhook timeout. A configuration can set at most 30 seconds. */
  timeoutSeconds: 10,
  /** Maximum number of cached compiled expressions. */
  expressions: 2000,
} as const;
