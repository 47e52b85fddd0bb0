import { HTTP2_LIMITS } from './limits.ts';
import { CLIENT_PREFACE, ConnectionError, ErrorCode, FRAME_HEADER_BYTES, FrameType, uint24At } from './protocol.ts';

/** The receiver of a reader's frames. */
export interface FrameSink {
  /** Whether the sink accepts no further frames. */
  readonly isClosed: boolean;
  /** Receives one frame at `bytes[at, end)`, its header included. Views of `bytes` may be kept. */
  onFrame(bytes: Buffer, at: number, end: number): void;
}

/**
 * Splits a socket's input into frames. A frame within one chunk is processed in place; a split frame is reassembled in
 * its own buffer. Errors: ConnectionError for an invalid preface or an oversized frame.
 */
export class FrameReader {
  readonly #sink: FrameSink;
  #prefaceBytes: number;
  /** The frame that the last chunk split: its header and, once its length is known, space for all of it. */
  #split: Buffer = NOTHING;
  #have = 0;

  /** `from` is the side that sends the frames. A server's frames have no preface. */
  constructor(sink: FrameSink, from: 'client' | 'server' = 'client') {
    this.#sink = sink;
    this.#prefaceBytes = from === 'client' ? 0 : CLIENT_PREFACE.length;
  }

  /** The client's preface is complete. */
  get isOpen(): boolean {
    return this.#prefaceBytes === CLIENT_PREFACE.length;
  }

  /** Whether a part of a HEADERS frame has arrived. */
  get isInHeaders(): boolean {
    return this.#have > 3 && this.#split[3] === FrameType.HEADERS;
  }

  /** Processes up to `maxFrames` whole frames, and returns the rest of the chunk if it has more. */
  push(chunk: Buffer, maxFrames = chunk.length): Buffer | undefined {
    let at = this.isOpen ? 0 : this.#readPreface(chunk);
    if (this.#have > 0) at = this.#complete(chunk, at);
    for (let left = maxFrames; chunk.length - at >= FRAME_HEADER_BYTES && !this.#sink.isClosed; left--) {
      if (left === 0) return chunk.subarray(at);
      const end = at + FRAME_HEADER_BYTES + payloadLength(chunk, at);
      if (end > chunk.length) break;
      this.#sink.onFrame(chunk, at, end);
      at = end;
    }
    if (at < chunk.length && !this.#sink.isClosed) this.#keep(chunk, at);
    return undefined;
  }

  #readPreface(chunk: Buffer): number {
    const taken = Math.min(CLIENT_PREFACE.length - this.#prefaceBytes, chunk.length);
    const expected = CLIENT_PREFACE.subarray(this.#prefaceBytes, this.#prefaceBytes + taken);
    if (!expected.equals(chunk.subarray(0, taken))) {
      throw new ConnectionError(ErrorCode.PROTOCOL_ERROR, 'not the preface of HTTP/2');
    }
    this.#prefaceBytes += taken;
    return taken;
  }

  #keep(chunk: Buffer, at: number): void {
    const isHeaderWhole = chunk.length - at >= FRAME_HEADER_BYTES;
    const sizeBytes = FRAME_HEADER_BYTES + (isHeaderWhole ? payloadLength(chunk, at) : 0);
    this.#split = Buffer.allocUnsafe(sizeBytes);
    this.#have = chunk.copy(this.#split, 0, at);
  }

  /** Continues the split frame, and returns the offset of the rest of the chunk. */
  #complete(chunk: Buffer, start: number): number {
    let at = start;
    if (this.#have < FRAME_HEADER_BYTES) {
      at += this.#fill(chunk, at, FRAME_HEADER_BYTES);
      if (this.#have < FRAME_HEADER_BYTES) return at;
      const header = this.#split;
      this.#split = Buffer.allocUnsafe(FRAME_HEADER_BYTES + payloadLength(header, 0));
      header.copy(this.#split, 0, 0, FRAME_HEADER_BYTES);
    }
    at += this.#fill(chunk, at, this.#split.length);
    if (this.#have < this.#split.length) return at;
    const frame = this.#split;
    this.#split = NOTHING;
    this.#have = 0;
    this.#sink.onFrame(frame, 0, frame.length);
    return at;
  }

  #fill(chunk: Buffer, at: number, upTo: number): number {
    const copied = chunk.copy(this.#split, this.#have, at, at + upTo - this.#have);
    this.#have += copied;
    return copied;
  }
}

const NOTHING = Buffer.alloc(0);

function payloadLength(bytes: Buffer, at: number): number {
  const length = uint24At(bytes, at);
  if (length > HTTP2_LIMITS.maxFrameBytes) throw new ConnectionError(ErrorCode.FRAME_SIZE_ERROR, 'a frame too long');
  return length;
}
