import { assert } from '../../base/assert.ts';

/** Limits of sockets and bodies. */
export const HTTP_LIMITS = {
  /** Longer bodies are rejected with 413. Source: apiserver MaxRequestBodyBytes. */
  maxBodyBytes: 3 * 1024 * 1024,
  /** The request line and headers. Source: apiserver MaxHeaderBytes. */
  maxHeaderBytes: 1024 * 1024,
  /** An HTTP/1.1 request with this many headers gets 431. HTTP/2 counts 32 bytes for each, to the same effect. */
  maxHeaders: 32 * 1024,
  /**
   * A connection has this much memory for headers per stream that it may open. Beyond the total, an HTTP/2 stream is
   * refused, and an HTTP/1.1 connection with pipelined requests is closed.
   */
  meanHeaderBytes: 32 * 1024,
  /** An HTTP/1.1 connection on which more input waits behind pipelined requests is closed. */
  maxPipelinedBytes: 256 * 1024,
  /** Up to this many waiting handshakes of one address begin in the order of their arrival. */
  orderedHandshakes: 32,
  /** HTTP/1.1 input is parsed in pieces of this size. More than one waits for a time slice of its connection. */
  parsedInputBytes: 2 * 1024,
  /** Request headers must be complete within this. Source: apiserver ReadHeaderTimeout. */
  headersTimeoutMs: 32_000,
  /** The interval at which HTTP/1.1 connection timeouts are checked. */
  connectionsCheckMs: 5_000,
  /** The timeout for receiving a whole request, including its body. */
  requestTimeoutMs: 60_000,
  /** How long a client may take to read the end of a response that has no deadline of its own. */
  sendTimeoutMs: 60_000,
  /** The time to send a response that is ready just before its deadline. */
  minSendMs: 1_000,
  /** How long the rest of a malformed request is discarded before its socket is closed. Source: Go's net/http. */
  lingerMs: 500,
  /** The idle time after which an HTTP/1.1 connection is closed. */
  keepAliveTimeoutMs: 90_000,
  /** How long a client may take to send its first bytes, and again to complete its TLS handshake. */
  tlsHandshakeTimeoutMs: 10_000,
  /** How long a connection may wait for its handshake to begin. Source: apiserver ReadHeaderTimeout. */
  handshakeWaitMs: 32_000,
  /** The longest pause of handshakes in favor of earlier connections. */
  handshakePauseMs: 100,
  /** A waiting connection is read up to this size, which exceeds the usual ClientHello, in order to notice its end. */
  readHelloBytes: 4 * 1024,
  /** Connections that wait for their handshake. A further one displaces the oldest. */
  maxWaitingHandshakes: 10_000,
  /** The idle time before TCP keepalive probes. */
  tcpKeepAliveMs: 30_000,
  /**
   * An HTTP/2 session is pinged this often; one that does not respond within the timeout below is closed with all its
   * watches.
   */
  pingIntervalMs: 30_000,
  pingTimeoutMs: 15_000,
  /** Streams (watches among them) a client may open on one connection. Source: --http2-max-streams-per-connection. */
  maxConcurrentStreams: 1_000,
  /** Bytes that the large bodies of one HTTP/2 connection may reserve in total; others wait under flow control. */
  maxReservedBodyBytes: 32 * 1024 * 1024,
  /** The bytes that a stream may send without a reservation. With the number of streams it bounds the buffered data. */
  initialWindowBytes: 64 * 1024,
  /** The parts of an HTTP/1.1 write are joined up to this mean size. For longer ones, the copy costs more than it saves. */
  joinedPartBytes: 16 * 1024,
  /** Bytes in a socket's own queue above which writers wait. Their user is then charged for as many. */
  writeHighWaterBytes: 128 * 1024,
  /** How long a stopping server waits for requests in flight. */
  drainTimeoutMs: 10_000,
  /** How long it leaves an idle HTTP/1.1 connection open for a request that may be on its way. */
  idleGraceMs: 250,
  /** The grace period with --shutdown-delay-duration, where avoiding failed requests matters more than a quick exit. */
  delayedIdleGraceMs: 2_000,
} as const;

assert(HTTP_LIMITS.maxReservedBodyBytes > HTTP_LIMITS.maxBodyBytes, 'every body gets its turn');
assert(HTTP_LIMITS.pingTimeoutMs < HTTP_LIMITS.pingIntervalMs, 'a ping must be judged before the next is sent');
assert(HTTP_LIMITS.headersTimeoutMs < HTTP_LIMITS.requestTimeoutMs, 'headers are a part of the request');
