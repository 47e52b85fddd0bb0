import type { Duplex } from 'node:stream';
import { FrameWriter, type FrameWriterEvents, type SlabPool } from './frame-writer.ts';
import { HpackEncoder } from './hpack-encoder.ts';
import { HTTP2_LIMITS } from './limits.ts';
import {
  ConnectionError,
  DEFAULT_WINDOW_BYTES,
  ErrorCode,
  Flag,
  FRAME_HEADER_BYTES,
  FrameType,
  MAX_WINDOW_BYTES,
  MIN_MAX_FRAME_BYTES,
  putFrameHeader,
  putUint32,
  StreamError,
} from './protocol.ts';
import type { Stream, WriteFields } from './stream.ts';

const DATA = FrameType.DATA << 8;
const HEADERS = FrameType.HEADERS << 8;
const NO_BYTES = new Uint8Array(0);
/** Larger frames would only delay other streams. */
const MAX_FRAME_BYTES = MIN_MAX_FRAME_BYTES;

/** The events of the sending half, for its connection. */
export interface OutgoingEvents {
  /** Called when there is data to flush. */
  onDirty(): void;
  /** Called when our half of the stream has ended and its last frame has been queued. */
  onLocalEnd(stream: Stream): void;
}

/**
 * The sending half of a connection. It sends stream data within the peer's flow-control windows and the socket's
 * capacity (RFC 9113 §5.2).
 */
export class Outgoing implements FrameWriterEvents {
  readonly encoder = new HpackEncoder();
  readonly #writer: FrameWriter;
  readonly #events: OutgoingEvents;
  readonly #streamQueueBytes: number;
  /** The bytes that may still be sent on the connection. */
  #window = DEFAULT_WINDOW_BYTES;
  #initialWindow = DEFAULT_WINDOW_BYTES;
  /** Streams with queued data and space in their own window, which wait for the connection's window or the socket. */
  readonly #ready = new Set<Stream>();
  /** HEADERS or DATA were sent since the connection set this to false. */
  hasSentOnStreams = false;

  constructor(socket: Duplex, pool: SlabPool, events: OutgoingEvents, streamQueueBytes: number) {
    this.#events = events;
    this.#streamQueueBytes = streamQueueBytes;
    this.#writer = new FrameWriter(socket, pool, this);
  }

  onDirty(): void {
    this.#events.onDirty();
  }

  onTaken(): void {
    if (this.#ready.size > 0) this.#pump();
  }

  /** The window that new streams begin with. */
  get initialWindow(): number {
    return this.#initialWindow;
  }

  /** Whether the socket's queue has overflowed with frames that cannot wait. */
  get isOverrun(): boolean {
    return this.#writer.pendingBytes > HTTP2_LIMITS.maxSocketQueueBytes;
  }

  flush(): void {
    this.#writer.flush();
  }

  /** Flushes pending frames and ends the socket. */
  end(): void {
    this.#writer.end();
  }

  /** Sends the headers of a stream, or its trailers when nothing is queued before them. */
  headers(stream: Stream, write: WriteFields, isEnd: boolean): void {
    const { encoder } = this;
    encoder.begin();
    write(encoder);
    const end = isEnd ? Flag.END_STREAM : 0;
    this.hasSentOnStreams = true;
    if (encoder.sizeBytes <= MAX_FRAME_BYTES) {
      const writer = this.#writer;
      writer.reserve(FRAME_HEADER_BYTES + encoder.sizeBytes);
      const flags = end | Flag.END_HEADERS;
      const at = putFrameHeader(writer.bytes, writer.at, encoder.sizeBytes, HEADERS | flags, stream.id);
      writer.at = encoder.copyTo(writer.bytes, at);
    } else this.#longHeaders(stream, encoder.block, end);
    if (isEnd) this.#ended(stream);
  }

  /** Sends part of a body. Returns false if the stream's queue is full; `onRoom` is then called when it has space. */
  data(stream: Stream, bytes: Uint8Array, isEnd: boolean): boolean {
    if (stream.isGone || stream.isLocalEnding) return true;
    stream.isLocalEnding = isEnd;
    if (this.#fits(stream, bytes.length)) {
      if (bytes.length > 0 || isEnd) this.#putFrame(stream, bytes, isEnd);
      return true;
    }
    stream.enqueue(bytes);
    return this.#sendSome(stream);
  }

  /** Like `data`, for data in several buffers. */
  parts(stream: Stream, parts: readonly Uint8Array[]): boolean {
    if (stream.isGone || stream.isLocalEnding) return true;
    for (const part of parts) stream.enqueue(part);
    return this.#sendSome(stream);
  }

  /** Like `data`, with a `head` (which is copied) before the data and a `tail` after it. */
  framed(stream: Stream, head: Uint8Array, body: Uint8Array, tail: Uint8Array): boolean {
    if (stream.isGone || stream.isLocalEnding) return true;
    const size = head.length + body.length + tail.length;
    if (!this.#fits(stream, size)) {
      stream.enqueue(Uint8Array.from(head));
      stream.enqueue(body);
      stream.enqueue(tail);
      return this.#sendSome(stream);
    }
    const writer = this.#writer;
    writer.reserve(FRAME_HEADER_BYTES + size);
    let at = putFrameHeader(writer.bytes, writer.at, size, DATA, stream.id);
    for (let i = 0; i < head.length; i++) writer.bytes[at++] = head[i] as number;
    writer.at = at;
    writer.append(body);
    if (tail.length > 0) writer.append(tail);
    this.#count(stream, size);
    return true;
  }

  /** Ends a stream with trailers, after what is queued on it. */
  trailers(stream: Stream, write: WriteFields): void {
    if (stream.isGone || stream.isLocalEnding) return;
    stream.isLocalEnding = true;
    if (stream.queuedBytes === 0) this.headers(stream, write, true);
    else stream.trailers = write;
  }

  /** Drops what is queued; nothing more is sent on the stream. */
  drop(stream: Stream): void {
    stream.isGone = true;
    if (stream.queuedBytes === 0) return;
    stream.clearQueue();
    this.#ready.delete(stream);
  }

  /** Sends a frame that is not subject to flow control. `typeAndFlags`: the type times 256 plus the flags. */
  control(typeAndFlags: number, streamId: number, payload: Uint8Array): void {
    const writer = this.#writer;
    writer.reserve(FRAME_HEADER_BYTES + payload.length);
    writer.at = putFrameHeader(writer.bytes, writer.at, payload.length, typeAndFlags, streamId);
    writer.copy(payload);
  }

  /** Sends a frame whose payload is one number: RST_STREAM or WINDOW_UPDATE. */
  number(type: number, streamId: number, value: number): void {
    const writer = this.#writer;
    writer.reserve(FRAME_HEADER_BYTES + 4);
    writer.at = putUint32(writer.bytes, putFrameHeader(writer.bytes, writer.at, 4, type << 8, streamId), value);
  }

  /**
   * Applies the peer's WINDOW_UPDATE. Errors: ConnectionError or StreamError FLOW_CONTROL_ERROR when the window
   * overflows.
   */
  grow(stream: Stream | undefined, bytes: number): void {
    if (stream === undefined) {
      this.#window += bytes;
      if (this.#window > MAX_WINDOW_BYTES) throw new ConnectionError(ErrorCode.FLOW_CONTROL_ERROR, 'window overflow');
      this.#pump();
      return;
    }
    stream.sendWindow += bytes;
    if (stream.sendWindow > MAX_WINDOW_BYTES) {
      throw new StreamError(stream.id, ErrorCode.FLOW_CONTROL_ERROR, 'window overflow');
    }
    if (stream.queuedBytes > 0) this.#sendQueued(stream);
  }

  /**
   * Applies the peer's SETTINGS_INITIAL_WINDOW_SIZE, which also adjusts the windows of open streams (RFC 9113 §6.9.2).
   */
  setInitialWindow(bytes: number, streams: readonly Stream[]): void {
    const change = bytes - this.#initialWindow;
    this.#initialWindow = bytes;
    if (change === 0) return;
    for (const stream of streams) {
      stream.sendWindow += change;
      if (stream.sendWindow > MAX_WINDOW_BYTES) {
        throw new ConnectionError(ErrorCode.FLOW_CONTROL_ERROR, 'window overflow');
      }
    }
  }

  /** Sends what new settings allow. Call it after their acknowledgement, before which the peer uses the old windows. */
  resumeStreams(streams: readonly Stream[]): void {
    for (const stream of streams) if (stream.queuedBytes > 0) this.#sendQueued(stream);
  }

  #longHeaders(stream: Stream, block: Uint8Array, end: number): void {
    this.control(HEADERS | end, stream.id, block.subarray(0, MAX_FRAME_BYTES));
    for (let from = MAX_FRAME_BYTES; from < block.length; from += MAX_FRAME_BYTES) {
      const to = Math.min(from + MAX_FRAME_BYTES, block.length);
      const flags = to === block.length ? Flag.END_HEADERS : 0;
      this.control((FrameType.CONTINUATION << 8) | flags, stream.id, block.subarray(from, to));
    }
  }

  #fits(stream: Stream, sizeBytes: number): boolean {
    return (
      stream.queuedBytes === 0 &&
      sizeBytes <= stream.sendWindow &&
      sizeBytes <= this.#window &&
      sizeBytes <= MAX_FRAME_BYTES &&
      !this.#writer.isFull
    );
  }

  #putFrame(stream: Stream, bytes: Uint8Array, isEnd: boolean): void {
    const writer = this.#writer;
    writer.reserve(FRAME_HEADER_BYTES + bytes.length);
    const typeAndFlags = DATA | (isEnd ? Flag.END_STREAM : 0);
    writer.at = putFrameHeader(writer.bytes, writer.at, bytes.length, typeAndFlags, stream.id);
    writer.append(bytes);
    this.#count(stream, bytes.length);
    if (isEnd) this.#ended(stream);
  }

  #count(stream: Stream, sentBytes: number): void {
    this.hasSentOnStreams = true;
    stream.isAnswered = true;
    stream.sendWindow -= sentBytes;
    this.#window -= sentBytes;
  }

  /** Sends the data that waited for the connection's window or the socket, one frame per stream in turn. */
  #pump(): void {
    for (const stream of this.#ready) {
      if (this.#window <= 0 || this.#writer.isFull) return;
      this.#ready.delete(stream);
      this.#putQueuedFrame(stream);
      this.#afterQueued(stream); // Requeues the stream at the end if it has more data.
    }
  }

  /** Sends as much of the stream's queue as possible. Returns false if its user must wait. */
  #sendSome(stream: Stream): boolean {
    this.#sendQueued(stream);
    stream.isWaitedFor = stream.queuedBytes >= this.#streamQueueBytes;
    return !stream.isWaitedFor;
  }

  #sendQueued(stream: Stream): void {
    while (stream.queuedBytes > 0 && stream.sendWindow > 0 && this.#window > 0 && !this.#writer.isFull) {
      this.#putQueuedFrame(stream);
    }
    this.#afterQueued(stream);
  }

  /** Writes one frame from the queue, combining as many parts as needed. */
  #putQueuedFrame(stream: Stream): void {
    const size = Math.min(stream.queuedBytes, stream.sendWindow, this.#window, MAX_FRAME_BYTES);
    if (size <= 0) return;
    const writer = this.#writer;
    const isEnd = stream.isLocalEnding && stream.trailers === undefined && size === stream.queuedBytes;
    writer.reserve(FRAME_HEADER_BYTES + size);
    writer.at = putFrameHeader(writer.bytes, writer.at, size, DATA | (isEnd ? Flag.END_STREAM : 0), stream.id);
    for (let left = size; left > 0; ) {
      const part = stream.dequeue(left);
      writer.append(part);
      left -= part.length;
    }
    this.#count(stream, size);
    if (isEnd) this.#ended(stream);
  }

  /** Updates the stream's state after an attempt to send from its queue. */
  #afterQueued(stream: Stream): void {
    if (stream.isGone) return;
    if (stream.queuedBytes > 0) {
      if (stream.sendWindow > 0) this.#ready.add(stream);
    } else if (stream.isLocalEnding && !stream.isLocalEnded) {
      if (stream.trailers === undefined) this.#putFrame(stream, NO_BYTES, true);
      else this.headers(stream, stream.trailers, true);
    }
    if (stream.isWaitedFor && stream.queuedBytes < this.#streamQueueBytes / 2) {
      stream.isWaitedFor = false;
      stream.user?.onRoom();
    }
  }

  #ended(stream: Stream): void {
    stream.isLocalEnding = true;
    stream.isLocalEnded = true;
    this.#events.onLocalEnd(stream);
  }
}
