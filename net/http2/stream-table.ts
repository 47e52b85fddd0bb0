import { HTTP2_LIMITS } from './limits.ts';
import { OpenStreams } from './open-streams.ts';
import { ConnectionError, DEFAULT_WINDOW_BYTES, ErrorCode, FrameType, StreamError } from './protocol.ts';
import type { Stream } from './stream.ts';

/** Sends frames whose payload is one number. */
export interface NumberSender {
  number(type: number, streamId: number, value: number): void;
}

/**
 * The open streams of one connection, and the receive windows. The connection's window is credited as soon as bytes
 * arrive, so that streams do not block each other. A stream's window is credited when its user consumes the bytes.
 */
export class StreamTable {
  /** The highest stream ID that the peer has opened. */
  lastId = 0;
  readonly #sender: NumberSender;
  readonly #streamWindowBytes: number;
  readonly #open = new OpenStreams();
  /** Streams that we ended while the other half was open, oldest first: their frames may still be in flight. */
  readonly #reset = new Set<number>();
  #receiveWindow = DEFAULT_WINDOW_BYTES;

  constructor(sender: NumberSender, streamWindowBytes: number) {
    this.#sender = sender;
    this.#streamWindowBytes = streamWindowBytes;
    this.#creditConnection();
  }

  get size(): number {
    return this.#open.size;
  }

  get(id: number): Stream | undefined {
    return this.#open.get(id);
  }

  /** Returns a snapshot of the streams, in the order in which they were opened. */
  all(): readonly Stream[] {
    return this.#open.all();
  }

  /** Reports whether the peer has not used this ID yet. */
  isIdle(id: number): boolean {
    return id > this.lastId || id % 2 === 0;
  }

  /** Reports whether we reset the stream, which the peer may not know yet. */
  wasReset(id: number): boolean {
    return this.#reset.has(id);
  }

  add(stream: Stream): void {
    this.#open.add(stream);
  }

  remove(stream: Stream): void {
    this.#open.remove(stream);
  }

  /** Sends RST_STREAM for a stream. */
  reset(id: number, code: ErrorCode): void {
    this.#sender.number(FrameType.RST_STREAM, id, code);
    this.#reset.add(id);
    if (this.#reset.size <= HTTP2_LIMITS.maxResetRemembered) return;
    for (const oldest of this.#reset) {
      this.#reset.delete(oldest);
      return;
    }
  }

  /** Counts a DATA frame, whatever its stream. Errors: ConnectionError FLOW_CONTROL_ERROR. */
  receive(frameBytes: number): void {
    this.#receiveWindow -= frameBytes;
    if (this.#receiveWindow < 0) throw new ConnectionError(ErrorCode.FLOW_CONTROL_ERROR, 'beyond the window');
    if (this.#receiveWindow < HTTP2_LIMITS.connectionWindowBytes / 2) this.#creditConnection();
  }

  /** Credits the stream's window with bytes that its user has consumed. */
  consume(stream: Stream, sizeBytes: number): void {
    stream.heldBytes -= sizeBytes;
    const credit = this.#streamWindowBytes - stream.heldBytes - stream.receiveWindow;
    if (credit >= this.#streamWindowBytes / 4) this.#credit(stream, credit);
  }

  /**
   * Ensures that the stream's window admits at least this many more bytes, regardless of unconsumed data, because they
   * belong to one message.
   */
  admit(stream: Stream, sizeBytes: number): void {
    if (sizeBytes > stream.receiveWindow) this.#credit(stream, sizeBytes - stream.receiveWindow);
  }

  #credit(stream: Stream, sizeBytes: number): void {
    if (stream.isRemoteEnded || stream.isGone) return;
    stream.receiveWindow += sizeBytes;
    this.#sender.number(FrameType.WINDOW_UPDATE, stream.id, sizeBytes);
  }

  #creditConnection(): void {
    const bytes = HTTP2_LIMITS.connectionWindowBytes - this.#receiveWindow;
    this.#receiveWindow += bytes;
    this.#sender.number(FrameType.WINDOW_UPDATE, 0, bytes);
  }
}

/** Checks the received body size against content-length, if there is one (RFC 9113 §8.1.1). Errors: StreamError. */
export function countDeclared(stream: Stream, receivedBytes: number, isEnd: boolean): void {
  if (stream.declaredBytes < 0) return;
  stream.declaredBytes -= receivedBytes;
  if (stream.declaredBytes < 0 || (isEnd && stream.declaredBytes > 0)) {
    throw new StreamError(stream.id, ErrorCode.PROTOCOL_ERROR, 'content-length is wrong');
  }
}
