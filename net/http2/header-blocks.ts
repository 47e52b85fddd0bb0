import { HTTP2_LIMITS } from './limits.ts';
import { ConnectionError, ErrorCode } from './protocol.ts';

/** Reassembles a header block that spans several frames. No other frame may come between them (RFC 9113 §6.10). */
export class HeaderBlocks {
  /** The stream whose block is open; 0 when none is. */
  streamId = 0;
  isEndOfStream = false;
  #parts: Buffer[] = [];
  #sizeBytes = 0;
  readonly #maxBytes: number;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  begin(streamId: number, isEndOfStream: boolean): void {
    this.streamId = streamId;
    this.isEndOfStream = isEndOfStream;
    this.#parts = [];
    this.#sizeBytes = 0;
  }

  /** Adds a fragment. Errors: ConnectionError ENHANCE_YOUR_CALM when the block is too long or in too many pieces. */
  add(fragment: Buffer): void {
    this.#parts.push(fragment);
    this.#sizeBytes += fragment.length;
    const isTooMuch =
      this.#sizeBytes > this.#maxBytes || this.#parts.length > this.#maxBytes / HTTP2_LIMITS.bytesPerHeaderFrame;
    if (isTooMuch) throw new ConnectionError(ErrorCode.ENHANCE_YOUR_CALM, 'a header block too long');
  }

  finish(): Buffer {
    const block = Buffer.concat(this.#parts, this.#sizeBytes);
    this.begin(0, false);
    return block;
  }
}
