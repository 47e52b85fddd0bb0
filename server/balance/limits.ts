/** Limits of the balancer. Times are in milliseconds. */
export const BALANCE_LIMITS = {
  /** Maximum number of connections. Further clients are disconnected immediately. */
  maxConnections: 10_000,
  /** Maximum number of servers. Further discovered servers are ignored. */
  maxServers: 64,
  /** The next server is tried when one has not accepted a connection in this time. */
  connectMs: 1_000,
  /** The timeout for a server's response to the client's first bytes. The last ready server gets `handshakeMs`. */
  firstAnswerMs: 3_000,
  /** A client whose handshake has not been answered in this time is disconnected. */
  handshakeMs: 15_000,
  /** The client's first bytes are kept for another server up to this size, which exceeds any TLS ClientHello. */
  maxReplayBytes: 64 * 1024,
  /** After one end has closed, the other is closed when it makes no progress for this long. */
  lingerMs: 30_000,
  keepAliveMs: 30_000,
  /** The pause after a request for a server's readiness has ended. */
  checkIntervalMs: 500,
  /** Longer than the API server's own check of the store, so that a server without a quorum still answers. */
  checkTimeoutMs: 3_000,
  /** A request to a server that is already silent stays open for so many further timeouts. */
  extraTimeouts: 2,
  /** Longer than a server keeps a stream of readiness open. */
  streamMs: 60 * 60_000,
  /** The silence after which a server's connections are closed, provided another server is ready. */
  silentMs: 9_000,
  /** They are closed at once if a ready master reports it as silent, and its own check has taken this long or failed. */
  overdueMs: 500,
  /** They are also closed when it fails to read its store twice within this time, while another server can. */
  flapMs: 10_000,
  /** Older failures within that time are forgotten. */
  maxFailures: 32,
  /** How often the EndpointSlice is read while no server announces it. */
  learnIntervalMs: 5_000,
  /** A learned server is kept for this long after the EndpointSlice last listed it. */
  forgetMs: 10 * 60_000,
  maxAnswerBytes: 1024 * 1024,
} as const;
