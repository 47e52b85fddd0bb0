/** Limits of HTTP/1.1 responses from other servers. Beyond them the request fails. */
export const RESPONSE_LIMITS = {
  /** The status line and all headers. */
  headerBytes: 1024 * 1024,
  /** Informational (1xx) responses before the final one. */
  informational: 100,
} as const;
