import { allocateBytes, concatBytes } from '../../base/bytes.ts';
import { crc32 } from '../../base/crc32.ts';
import { crc32c } from '../../base/crc32c.ts';
import { readUint32, writeUint32 } from '../../base/little-endian.ts';

/**
 * The frame header: payload length and checksum, 4 bytes each, little endian. The checksum is CRC-32, and the length's
 * highest bit is set. Without that bit it is CRC-32C, which 0.7.0 uses for hellos and outside a member's links.
 */
export const FRAME_HEADER_BYTES = 8;
const IS_CRC32 = 2 ** 31;

/** An invalid frame on a peer connection. */
export class FrameError extends Error {
  override readonly name = 'FrameError';
  readonly code: 'TOO_LONG' | 'CHECKSUM';
  constructor(code: 'TOO_LONG' | 'CHECKSUM', detail: string) {
    super(detail);
    this.code = code;
  }
}

/** Returns the header and payload parts of a frame, to be written in order. */
export function framed(...payload: readonly Uint8Array[]): readonly Uint8Array[] {
  const header = allocateBytes(FRAME_HEADER_BYTES);
  let sizeBytes = 0;
  let sum = 0;
  for (const part of payload) {
    sizeBytes += part.length;
    sum = crc32(part, sum);
  }
  writeUint32(header, 0, sizeBytes + IS_CRC32);
  writeUint32(header, 4, sum);
  return [header, ...payload];
}

/** Splits a byte stream into frame payloads. It buffers at most one maximum-size frame plus one chunk. */
export class FrameReader {
  readonly #maxPayloadBytes: number;
  #chunks: Uint8Array[] = [];
  #waitingBytes = 0;

  constructor(maxPayloadBytes: number) {
    this.#maxPayloadBytes = maxPayloadBytes;
  }

  /** Returns the payloads that `chunk` completes. Errors: FrameError, after which the connection must be closed. */
  read(chunk: Uint8Array): readonly Uint8Array[] {
    this.#chunks.push(chunk);
    this.#waitingBytes += chunk.length;
    const payloads: Uint8Array[] = [];
    for (let payload = this.#next(); payload !== undefined; payload = this.#next()) payloads.push(payload);
    return payloads;
  }

  #next(): Uint8Array | undefined {
    if (this.#waitingBytes < FRAME_HEADER_BYTES) return undefined;
    const header = this.#peek(FRAME_HEADER_BYTES);
    const first = readUint32(header, 0);
    const isCrc32 = first >= IS_CRC32;
    const length = isCrc32 ? first - IS_CRC32 : first;
    if (length > this.#maxPayloadBytes) {
      throw new FrameError('TOO_LONG', `a frame of ${length} bytes; at most ${this.#maxPayloadBytes} are allowed`);
    }
    if (this.#waitingBytes < FRAME_HEADER_BYTES + length) return undefined;
    const frame = this.#peek(FRAME_HEADER_BYTES + length);
    const payload = frame.subarray(FRAME_HEADER_BYTES, FRAME_HEADER_BYTES + length);
    if ((isCrc32 ? crc32(payload) : crc32c(payload)) !== readUint32(frame, 4))
      throw new FrameError('CHECKSUM', 'a frame whose checksum does not match');
    this.#skip(FRAME_HEADER_BYTES + length);
    return payload;
  }

  /** Returns the first chunk, merging the buffered chunks if it has fewer than `sizeBytes`. */
  #peek(sizeBytes: number): Uint8Array {
    const first = this.#chunks[0];
    if (first !== undefined && first.length >= sizeBytes) return first;
    const joined = concatBytes(this.#chunks);
    this.#chunks = [joined];
    return joined;
  }

  #skip(sizeBytes: number): void {
    const first = this.#chunks[0];
    if (first === undefined) return;
    if (first.length === sizeBytes) this.#chunks.shift();
    else this.#chunks[0] = first.subarray(sizeBytes);
    this.#waitingBytes -= sizeBytes;
  }
}
