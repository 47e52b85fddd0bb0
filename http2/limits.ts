import { assert } from '../base/assert.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

/** Bounds of one HTTP/2 connection, a server's or a client's. Sizes in bytes, times in milliseconds. */
export const HTTP2_LIMITS = {
  /** The largest frame that we take: what may always be sent (RFC 9113 §4.2). */
  maxFrameBytes: 16_384,
  /** Our side's HPACK table, and the most that we use of the other side's. */
  headerTableBytes: 4_096,
  /**
   * The default bound of headers. Fields of a list beyond it are dropped; a block that exceeds it while still compressed
   * ends the connection with ENHANCE_YOUR_CALM.
   */
  maxHeaderListBytes: 64 * KIB,
  /** A header block may come in one frame for so many bytes of that bound. */
  bytesPerHeaderFrame: 2 * KIB,
  /**
   * Frames that cost us more than the other side (resets of fresh streams, empty frames, SETTINGS ...): a burst, and so
   * many a second.
   */
  abuseBurst: 2_000,
  abusePerSecond: 200,
  /** Streams that we reset, whose frames may still be under way. */
  maxResetRemembered: 1_024,
  /** Preface and header blocks must be complete within this. */
  unfinishedTimeoutMs: 10_000,
  /** How long a connection that we ended may take to close. */
  closeGraceMs: 1_000,
  /** How long the answer to a ping that measures the connection waits for other frames to leave with. */
  pingAnswerMs: 10,
  /** How often connections are looked after. */
  sweepMs: 1_000,
  /** A longer text of a GOAWAY is cut. */
  maxGoAwayText: 256,
  /** Frames are gathered in pieces of this size; they are used again when the system has taken what is in them. */
  slabBytes: 64 * KIB,
  /** The free space that a slab needs to be used further: one frame. */
  minSlabRoomBytes: 17 * KIB,
  maxFreeSlabs: 32,
  /** Free slabs beyond those serve a burst again, until the collector takes them. */
  maxSpareSlabs: 1024,
  /** Longer payloads reach a plain socket without being copied. For shorter ones a copy costs less than a piece of their own. */
  copiedBytes: 8 * KIB,
  /** The most that a socket holds before DATA waits in its stream. */
  socketQueueBytes: MIB,
  /**
   * The most that a socket holds with frames that cannot wait; then the connection is cut, because the other side does
   * not read.
   */
  maxSocketQueueBytes: 8 * MIB,
  /** A stream with this much queued asks its user to wait, until half of it is gone. */
  streamQueueBytes: 256 * KIB,
  /** The bytes that a connection may receive before they are credited, which happens at once. */
  connectionWindowBytes: 16 * MIB,
} as const;

assert(HTTP2_LIMITS.minSlabRoomBytes > HTTP2_LIMITS.maxFrameBytes + 9, 'a frame fits a slab that is used further');
assert(HTTP2_LIMITS.maxSocketQueueBytes > 2 * HTTP2_LIMITS.socketQueueBytes, 'DATA waits before a connection is cut');
