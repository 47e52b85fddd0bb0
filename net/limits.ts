/** Limits of HTTP/1.1 responses from other servers. Beyond them the request fails. */
export const RESPONSE_LIMITS = {
  /** The status line and all headers. */
  headerBytes: 1024 * 1024,
  /** Informational (1xx) responses before the final one. */
  informational: 100,
} as const;

/** Limits of a SPDY connection. */
export const SPDY_LIMITS = {
  /** A longer control frame ends the connection. */
  controlBytes: 64 * 1024,
  /** Longer data is sent in several frames. */
  dataBytes: 32 * 1024,
  /** How often a client pings. It gives up at the first ping if the server has not accepted its streams. */
  pingIntervalMs: 30_000,
} as const;
