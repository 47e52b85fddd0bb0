import { assert } from '../base/assert.ts';

/** The limits of the RPC layer. Sizes are in bytes, and times in milliseconds. */
export const RPC_LIMITS = {
  /** A larger write is rejected with "etcdserver: request is too large" (etcd's --max-request-bytes). */
  maxRequestBytes: 1_572_864,
  /** The amount by which etcd lets a gRPC message exceed `maxRequestBytes` before gRPC itself rejects it. */
  grpcOverheadBytes: 512 * 1024,
  /** A larger message is not even buffered. The transport rejects it with its own message. */
  maxCollectedBytes: 8 * 1024 * 1024,
  /** Maximum concurrent calls per connection. The client queues further ones. */
  maxStreamsPerConnection: 100_000,
  /** Maximum connections per listener. Further ones are closed immediately. */
  maxConnections: 20_000,
  /** A listener accepts this many although the others have taken the clients' descriptors, so that probes still work. */
  leastConnections: 8,
  /** A connection must send the bytes that identify its protocol within this time after any TLS handshake. */
  firstBytesTimeoutMs: 10_000,
  tlsHandshakeTimeoutMs: 10_000,
  /** The minimum interval between a client's pings (etcd's --grpc-keepalive-min-time). */
  keepaliveMinTimeMs: 5_000,
  /** Idle gRPC connections are pinged, and closed if they do not respond. */
  keepaliveTimeMs: 30_000,
  keepaliveTimeoutMs: 20_000,
  /** An HTTP/1.1 connection that is idle or sends no complete headers for this long is closed. */
  httpIdleTimeoutMs: 30_000,
  /** The timeout of a health check's read: etcd's request timeout at its default election timeout. */
  healthReadTimeoutMs: 7_000,
  /** Maximum unanswered lease renewals per stream and per server. At either, a stream waits for its responses. */
  maxRenewalsPerStream: 1000,
  maxRenewals: 20_000,
  /** The TTL of the lease granted to a lock or candidate without one (etcd's concurrency.defaultSessionTTL). */
  sessionTtlSeconds: 60,
  /** The timeout for entering or leaving a lock's queue, which continues even if the caller cancels. */
  undoTimeoutMs: 7_000,
  /** A snapshot is aborted if its client reads nothing for this long, because it pins old data on disk. */
  snapshotStallMs: 60_000,
  /** Maximum distinct client versions in the metrics, and their maximum length. The rest are counted as "other". */
  maxClientVersions: 100,
  maxClientVersionLength: 64,
  /** The memory of a connection without and with TLS, of a unary call, and of a streaming call. */
  connectionBytes: 10 * 1024,
  tlsConnectionBytes: 48 * 1024,
  callBytes: 2048,
  streamBytes: 12 * 1024,
  /** How many copies of a request exist while it is served: in gRPC, and in JSON. */
  requestCopies: 2,
  jsonRequestCopies: 4,
  /** How long running calls may take to finish when the server closes. */
  drainMs: 1_000,
} as const;

assert(
  RPC_LIMITS.maxCollectedBytes > RPC_LIMITS.maxRequestBytes + RPC_LIMITS.grpcOverheadBytes,
  "a message that is refused with etcd's text must be collected first",
);
