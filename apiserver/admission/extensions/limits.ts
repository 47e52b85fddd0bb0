/** Limits of admission webhooks and policies. */
export const EXTENSION_LIMITS = {
  /** The default webhook timeout. A configuration can set at most 30 seconds. */
  timeoutSeconds: 10,
  /** The cache of compiled expressions, and the estimated size of one: a fixed part and one for each character. */
  programsBytes: 16 * 1024 * 1024,
  programBytes: 4096,
  programBytesPerCharacter: 96,
} as const;
