import { assert } from '../base/assert.ts';

/** The limits of the client. Times are in milliseconds. */
export const CLIENT_LIMITS = {
  /** A call without its own timeout fails with DEADLINE_EXCEEDED after this time. */
  defaultTimeoutMs: 60_000,
  /** Maximum attempts of a retryable call, including the first. The last error is returned. */
  maxAttempts: 12,
  /** The first retry delay. It doubles up to `maxBackoffMs`. */
  firstBackoffMs: 25,
  maxBackoffMs: 1_000,
  /**
   * How long reads avoid a server after a read timed out on it. Writes and watches avoid it until a read succeeds
   * there.
   */
  suspicionMs: 5_000,
  /** A dead connection is detected within the sum of these. etcd rejects pings that are less than 5 s apart. */
  keepaliveTimeMs: 10_000,
  keepaliveTimeoutMs: 5_000,
  /** The timeout for establishing a connection. */
  connectTimeoutMs: 20_000,
  reconnectFirstMs: 100,
  reconnectMaxMs: 3_000,
  /**
   * The HTTP/2 window of a stream and of the connection, large enough that a list of a few megabytes does not stall.
   */
  flowControlWindowBytes: 4 * 1024 * 1024,
  /** A longer message fails its call. Source: etcd clientv3, MaxCallRecvMsgSize. */
  maxMessageBytes: 2 ** 31 - 1,
  /**
   * Maximum requests queued on a watch stream before its call opens, and bytes queued afterwards. More end the stream
   * with TOO_MANY_REQUESTS.
   */
  maxPendingWatchRequests: 10_000,
  maxPendingWatchBytes: 4 * 1024 * 1024,
  /** Maximum calls waiting for a connection or a free stream. Further calls fail. */
  maxWaitingCalls: 10_000,
  /** Maximum responses returned by one `next` of a watch stream. */
  maxWatchBatch: 256,
} as const;

assert(CLIENT_LIMITS.keepaliveTimeMs > 5_000, 'etcd closes connections that ping more often than every 5 s');
assert(CLIENT_LIMITS.firstBackoffMs < CLIENT_LIMITS.maxBackoffMs, 'firstBackoffMs must be less than maxBackoffMs');
