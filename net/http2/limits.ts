import { assert } from '../../base/assert.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

/** Limits of one HTTP/2 connection, a server's or a client's. Sizes in bytes, times in milliseconds. */
export const HTTP2_LIMITS = {
  /** The largest frame that we accept, which is the size that every peer may send (RFC 9113 §4.2). */
  maxFrameBytes: 16_384,
  /** A server whose connections take turns processes this many frames in each. */
  framesPerTurn: 64,
  /** Further input joins that which waits for a turn, up to this size. */
  joinedInputBytes: 4 * 1024,
  /** The size of our HPACK table, and the most that we use of the peer's. */
  headerTableBytes: 4_096,
  /**
   * The default limit of a header list. Fields of a list beyond it are dropped; a block that exceeds it while still
   * compressed ends the connection with ENHANCE_YOUR_CALM.
   */
  maxHeaderListBytes: 64 * KIB,
  /** A header block may use one frame per this many bytes of that limit. */
  bytesPerHeaderFrame: 2 * KIB,
  /**
   * Budget for frames that cost us more than the peer (resets of fresh streams, empty frames, SETTINGS ...): the burst,
   * and the rate per second.
   */
  abuseBurst: 2_000,
  abusePerSecond: 200,
  /** A frame that affects all streams counts once more for each such number of them. */
  streamsPerAbuse: 1000,
  /** Number of streams that we reset and remember, because their frames may still be in flight. */
  maxResetRemembered: 1_024,
  /** Preface and header blocks must be complete within this. */
  unfinishedTimeoutMs: 10_000,
  /** How long a connection that we ended may take to close. */
  closeGraceMs: 1_000,
  /** How long the acknowledgement of a measuring ping waits to be sent together with other frames. */
  pingAnswerMs: 10,
  /** The interval at which connection deadlines are checked. */
  sweepMs: 1_000,
  /** Longer GOAWAY debug data is truncated. */
  maxGoAwayText: 256,
  /** Frames are collected in slabs of this size, which are reused once their contents have been written. */
  slabBytes: 64 * KIB,
  /** The free space that a slab needs to be used further: one frame. */
  minSlabFreeBytes: 17 * KIB,
  maxFreeSlabs: 32,
  /** Additional free slabs are held weakly, for the next burst, until they are garbage collected. */
  maxSpareSlabs: 1024,
  /** Longer payloads reach a plain socket without being copied. For shorter ones a copy costs less than a piece of their own. */
  copiedBytes: 8 * KIB,
  /** The most that a socket holds before DATA waits in its stream. */
  socketQueueBytes: MIB,
  /**
   * The limit of a socket's queue including frames that cannot wait. Beyond it the connection is closed, because the
   * peer is not reading.
   */
  maxSocketQueueBytes: 8 * MIB,
  /** A stream with this much queued asks its user to wait, until half of it has been sent. */
  streamQueueBytes: 256 * KIB,
  /** The connection's receive window. Received bytes are credited immediately. */
  connectionWindowBytes: 16 * MIB,
} as const;

assert(HTTP2_LIMITS.minSlabFreeBytes > HTTP2_LIMITS.maxFrameBytes + 9, 'a frame fits a slab that is used further');
assert(HTTP2_LIMITS.maxSocketQueueBytes > 2 * HTTP2_LIMITS.socketQueueBytes, 'DATA waits before a connection is cut');
