import { assert } from '../../base/assert.ts';
import { HTTP2_LIMITS } from '../../net/http2/limits.ts';
import { RPC_LIMITS } from '../limits.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

/** The limits of one gRPC connection, including those of HTTP/2. Sizes are in bytes, and times in milliseconds. */
export const GRPC_LIMITS = {
  ...HTTP2_LIMITS,
  /** A larger message is rejected with RESOURCE_EXHAUSTED as soon as its length is known. */
  maxMessageBytes: RPC_LIMITS.maxRequestBytes + RPC_LIMITS.grpcOverheadBytes,
  /** A stream's receive window. It is enlarged to fit a longer announced message. */
  streamWindowBytes: MIB,
  /**
   * Maximum size of received requests that no call has taken. The call that exceeds it fails with RESOURCE_EXHAUSTED.
   */
  maxHeldRequestBytes: 32 * MIB,
  /** The overhead counted for each buffered message. */
  heldMessageOverheadBytes: 64,
  /** Maximum running unary calls. Further calls wait. */
  maxRunningCalls: 8_192,
  /** Maximum size of unsent responses plus the expected responses of running calls. Beyond it, calls wait. */
  maxAnswerBytes: 64 * MIB,
  /** This many calls may run regardless of the expected size of their responses. */
  minRunningCalls: 16,
  /** Writes to a stream pause at this many queued bytes, until it drains. */
  streamQueueBytes: 64 * KIB,
  /**
   * Without an active call, more frequent pings count as strikes. The third closes the connection (grpc-go's policy).
   */
  minPingIntervalIdleMs: 7_200_000,
  maxPingStrikes: 2,
  /** The resolution of deadlines. They never fire early, and at most this late. */
  deadlineGrainMs: 10,
} as const;

assert(
  GRPC_LIMITS.connectionWindowBytes > 2 * GRPC_LIMITS.maxMessageBytes,
  'the connection window must exceed twice the largest message',
);
assert(
  GRPC_LIMITS.maxHeldRequestBytes > GRPC_LIMITS.connectionWindowBytes,
  'maxHeldRequestBytes must exceed the connection window',
);
