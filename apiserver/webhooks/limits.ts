/** Bounds of requests to other servers. The number of connections is bounded by the requests in flight. */
export const OUTBOUND_LIMITS = {
  /** The pools of connections, one for each set of TLS settings, and the estimated size of one without its settings. */
  poolsBytes: 16 * 1024 * 1024,
  poolBytes: 64 * 1024,
  /** An idle connection is closed after this time. */
  idleMs: 90_000,
  /** The time that a proxy has to open a tunnel. */
  tunnelMs: 30_000,
  /** Maximum size of a webhook's response, before and after decompression. */
  answerBytes: 8 * 1024 * 1024,
  /** Maximum number of characters of a response that an error quotes. */
  shownCharacters: 2048,
  /** How often a post is repeated because of `Retry-After`. Source: client-go rest NewRequest. */
  repeats: 10,
  /** The keys and responses in one cache. */
  cacheBytes: 8 * 1024 * 1024,
} as const;
