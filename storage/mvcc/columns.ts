import type { FrozenPiece } from './image.ts';

/**
 * Packed columns share one buffer: the column count and each column's byte length (32 bits each), then the columns,
 * each aligned to eight bytes so that it can be read in place. Numbers are in native byte order, so the format is not
 * portable.
 */

export type Column = Uint8Array | Uint32Array | Float64Array | BigInt64Array;

const WORD = Uint32Array.BYTES_PER_ELEMENT;
const ALIGNMENT = 8;

export function packColumns(columns: readonly (Column | FrozenPiece)[]): Uint8Array {
  let at = aligned((columns.length + 1) * WORD);
  const starts: number[] = [];
  for (const { byteLength } of columns) {
    starts.push(at);
    at += aligned(byteLength);
  }
  const packed = new Uint8Array(at);
  new Uint32Array(packed.buffer, 0, columns.length + 1).set([
    columns.length,
    ...columns.map(({ byteLength }) => byteLength),
  ]);
  for (const [i, column] of columns.entries()) {
    if ('copyTo' in column) column.copyTo(packed.subarray(starts[i]));
    else packed.set(new Uint8Array(column.buffer, column.byteOffset, column.byteLength), starts[i]);
  }
  return packed;
}

/** Reads packed columns one after the other. */
export class Columns {
  readonly #piece: Uint8Array;
  readonly #sizes: readonly number[];
  #next = 0;
  #at: number;

  private constructor(piece: Uint8Array, sizes: readonly number[]) {
    this.#piece = piece;
    this.#sizes = sizes;
    this.#at = aligned((sizes.length + 1) * WORD);
  }

  /** Returns a reader, or undefined if `packed` is malformed or has trailing bytes. */
  static open(packed: Uint8Array): Columns | undefined {
    // Bytes read from a file may be unaligned.
    const piece = packed.byteOffset % ALIGNMENT === 0 ? packed : Uint8Array.from(packed);
    const [count = 0] = wordsIn(piece.subarray(0, WORD));
    const headBytes = (count + 1) * WORD;
    if (headBytes > piece.length) return undefined;
    const sizes = [...wordsIn(piece.subarray(WORD, headBytes))];
    const end = sizes.reduce((sum, sizeBytes) => sum + aligned(sizeBytes), aligned(headBytes));
    return end === piece.length ? new Columns(piece, sizes) : undefined;
  }

  get count(): number {
    return this.#sizes.length;
  }

  /** Returns the next column, or an empty one after the last. */
  bytes(): Uint8Array {
    const start = this.#at;
    const sizeBytes = this.#sizes[this.#next++] ?? 0;
    this.#at += aligned(sizeBytes);
    return this.#piece.subarray(start, start + sizeBytes);
  }

  /** Returns the next column as 32-bit words. Like the other readers, it ignores a trailing partial element. */
  words(): Uint32Array {
    return wordsIn(this.bytes());
  }

  floats(): Float64Array {
    const { buffer, byteOffset, byteLength } = this.bytes();
    return new Float64Array(buffer, byteOffset, Math.floor(byteLength / Float64Array.BYTES_PER_ELEMENT));
  }

  bigints(): BigInt64Array {
    const { buffer, byteOffset, byteLength } = this.bytes();
    return new BigInt64Array(buffer, byteOffset, Math.floor(byteLength / BigInt64Array.BYTES_PER_ELEMENT));
  }
}

function wordsIn({ buffer, byteOffset, byteLength }: Uint8Array): Uint32Array {
  return new Uint32Array(buffer, byteOffset, Math.floor(byteLength / WORD));
}

function aligned(sizeBytes: number): number {
  return Math.ceil(sizeBytes / ALIGNMENT) * ALIGNMENT;
}
