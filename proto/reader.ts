import { byteStringAt, compareBytes, EMPTY_BYTES, utf8Bytes, utf8Text } from '../base/bytes.ts';
import { WIRE_LIMITS } from './limits.ts';

const TWO_32 = 2 ** 32;
/** Scratch space for assembling a bigint, which is much faster than shifting. */
const halves = new DataView(new ArrayBuffer(8));
/** Below this length, a loop is faster than a call into the runtime. */
const SHORT = 24;

/** The reasons why decoding can fail. */
export type WireErrorCode = 'TRUNCATED' | 'LENGTH' | 'OVERFLOW' | 'WIRE_TYPE' | 'TAG' | 'GROUP' | 'DEPTH' | 'UTF8';

/** A malformed message. The error messages are those of etcd's decoder, which clients see in a status. */
export class WireError extends Error {
  override readonly name = 'WireError';
  readonly code: WireErrorCode;

  constructor(code: WireErrorCode, text: string) {
    super(text);
    this.code = code;
  }
}

/** Wire types of the protobuf encoding. */
const VARINT = 0;
const FIXED64 = 1;
const DELIMITED = 2;
const START_GROUP = 3;
const END_GROUP = 4;
const FIXED32 = 5;

/**
 * Reads a protobuf message. No read goes past the end of the current (nested) message, and every failure is a
 * WireError: truncated input, an oversized length or varint, an unexpected wire type, or excessive nesting.
 */
export class Reader {
  #bytes: Uint8Array;
  #position = 0;
  #limit: number;
  #depth = 0;
  /** The varint that was read last, as two unsigned halves. */
  #low = 0;
  #high = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#limit = bytes.length;
  }

  /** Starts reading another message. */
  reset(bytes: Uint8Array): void {
    this.#bytes = bytes;
    this.#position = 0;
    this.#limit = bytes.length;
    this.#depth = 0;
  }

  /** Reports whether the current packed field has more elements. */
  more(): boolean {
    return this.#position < this.#limit;
  }

  /** Returns the next field's tag (field number * 8 + wire type), or 0 at the end of the current message. */
  tag(): number {
    if (this.#position >= this.#limit) return 0;
    const first = this.#bytes[this.#position] as number;
    let tag = first;
    if (first < 0x80) {
      this.#position++;
    } else {
      this.#varint();
      if (this.#high !== 0) throw new WireError('TAG', 'proto: illegal tag: field number too large');
      tag = this.#low;
    }
    if (tag >>> 3 === 0) throw new WireError('TAG', `proto: illegal tag 0 (wire type ${tag})`);
    return tag;
  }

  /** Enters a nested message. Pass the result to `leave` after reading it to its end. */
  enter(): number {
    if (++this.#depth > WIRE_LIMITS.maxDepth) throw new WireError('DEPTH', 'proto: exceeded maximum recursion depth');
    const outer = this.#limit;
    const sizeBytes = this.#length();
    this.#limit = this.#position + sizeBytes;
    return outer;
  }

  leave(outer: number): void {
    this.#depth--;
    this.#limit = outer;
  }

  bool(): boolean {
    this.#varint();
    return (this.#low | this.#high) !== 0;
  }

  int32(): number {
    this.#varint();
    return this.#low | 0;
  }

  uint32(): number {
    this.#varint();
    return this.#low >>> 0;
  }

  /** Reads an int64 as the nearest number, which is exact up to 2^53. */
  int64(): number {
    this.#varint();
    return this.#high === 0 ? this.#low : (this.#high | 0) * TWO_32 + this.#low;
  }

  /** Reads a uint64 as the nearest number, which is exact up to 2^53. */
  uint64(): number {
    this.#varint();
    return this.#high === 0 ? this.#low : this.#high * TWO_32 + this.#low;
  }

  int64Big(): bigint {
    this.#varint();
    halves.setUint32(0, this.#low, true);
    halves.setUint32(4, this.#high, true);
    return halves.getBigInt64(0, true);
  }

  uint64Big(): bigint {
    this.#varint();
    halves.setUint32(0, this.#low, true);
    halves.setUint32(4, this.#high, true);
    return halves.getBigUint64(0, true);
  }

  double(): number {
    const start = this.#position;
    this.#advance(8);
    return new DataView(this.#bytes.buffer, this.#bytes.byteOffset + start, 8).getFloat64(0, true);
  }

  /** Reads a bytes field as a view of the input. */
  bytes(): Uint8Array {
    const sizeBytes = this.#length();
    if (sizeBytes === 0) return EMPTY_BYTES;
    const start = this.#position;
    this.#position = start + sizeBytes;
    return new Uint8Array(this.#bytes.buffer, this.#bytes.byteOffset + start, sizeBytes);
  }

  byteString(): string {
    const sizeBytes = this.#length();
    if (sizeBytes === 0) return '';
    const start = this.#position;
    this.#position = start + sizeBytes;
    return byteStringAt(this.#bytes, start, start + sizeBytes);
  }

  text(): string {
    const sizeBytes = this.#length();
    const start = this.#position;
    const end = (this.#position = start + sizeBytes);
    if (sizeBytes > SHORT) return utf8(this.#bytes.subarray(start, end));
    let text = '';
    for (let i = start; i < end; i++) {
      const code = this.#bytes[i] as number;
      if (code >= 0x80) return utf8(this.#bytes.subarray(start, end));
      text += String.fromCharCode(code);
    }
    return text;
  }

  /**
   * Skips an unknown field. `known` has the field numbers of the message `name`; one of those with the wrong wire type
   * is an error.
   */
  skip(tag: number, name: string, known: ReadonlySet<number>): void {
    if (known.has(tag >>> 3)) {
      throw new WireError('WIRE_TYPE', `proto: wrong wireType = ${tag & 7} for field ${tag >>> 3} of ${name}`);
    }
    this.#skipValue(tag);
  }

  #skipValue(tag: number): void {
    // Groups are the only values that nest here; counting instead of recursing bounds the stack.
    let groups = 0;
    for (let current = tag; ; current = this.tag()) {
      switch (current & 7) {
        case VARINT:
          if (current === 0) throw truncated();
          this.#varint();
          break;
        case FIXED64:
          this.#advance(8);
          break;
        case DELIMITED:
          // Do not use `+=` here: it would read the position before the length is consumed.
          this.#advance(this.#length());
          break;
        case START_GROUP:
          groups++;
          break;
        case END_GROUP:
          if (groups-- === 0) throw new WireError('GROUP', 'proto: unexpected end of group');
          break;
        case FIXED32:
          this.#advance(4);
          break;
        default:
          throw new WireError('WIRE_TYPE', `proto: illegal wireType ${current & 7}`);
      }
      if (groups === 0) return;
    }
  }

  #advance(sizeBytes: number): void {
    if (this.#limit - this.#position < sizeBytes) throw truncated();
    this.#position += sizeBytes;
  }

  #length(): number {
    this.#varint();
    if (this.#high >= 0x8000_0000) {
      throw new WireError('LENGTH', 'proto: negative length found during unmarshaling');
    }
    if (this.#high !== 0 || this.#low > this.#limit - this.#position) throw truncated();
    return this.#low;
  }

  /** Reads a varint into `#low` and `#high`; bits above 64 are dropped, as every protobuf decoder does. */
  #varint(): void {
    const bytes = this.#bytes;
    const limit = this.#limit;
    let position = this.#position;
    const first = bytes[position] as number;
    if (first < 0x80 && position < limit) {
      this.#position = position + 1;
      this.#low = first;
      this.#high = 0;
      return;
    }
    let low = 0;
    let high = 0;
    for (let shift = 0; ; shift += 7) {
      if (shift === 7 * WIRE_LIMITS.maxVarintBytes) throw new WireError('OVERFLOW', 'proto: integer overflow');
      if (position >= limit) throw truncated();
      const byte = bytes[position++] as number;
      const bits = byte & 0x7f;
      if (shift < 28) low |= bits << shift;
      else if (shift === 28) {
        low |= bits << 28;
        high = bits >>> 4;
      } else high |= bits << (shift - 32);
      if (byte < 0x80) break;
    }
    this.#position = position;
    this.#low = low >>> 0;
    this.#high = high >>> 0;
  }
}

let spare: Reader | undefined;

/** Reads the whole of `bytes` as one message. */
export function decode<T>(bytes: Uint8Array, read: (reader: Reader) => T): T {
  const reader = spare ?? new Reader(bytes);
  spare = undefined; // `read` may decode another message
  reader.reset(bytes);
  try {
    return read(reader);
  } finally {
    reader.reset(EMPTY_BYTES);
    spare = reader;
  }
}

function truncated(): WireError {
  return new WireError('TRUNCATED', 'unexpected EOF');
}

/** Decodes a proto3 `string`, which must be valid UTF-8. The error message is that of Go's protobuf. */
function utf8(bytes: Uint8Array): string {
  const text = utf8Text(bytes);
  if (text.includes('\ufffd') && compareBytes(utf8Bytes(text), bytes) !== 0) {
    throw new WireError('UTF8', 'string field contains invalid UTF-8');
  }
  return text;
}
