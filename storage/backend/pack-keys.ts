import { allocateBytes } from '../../base/bytes.ts';
import { BACKEND_LIMITS } from './limits.ts';

/** A key is two numbers: its first eight bytes, then twice the next eight, plus 1 if a 't' follows. */
const NUMBERS = 2;
const TOMBSTONE = 0x74;
const TWO_32 = 2 ** 32;

interface Chunk {
  readonly numbers: Float64Array;
  count: number;
}

/**
 * The sorted keys of a database's packs. They turn the read of a row into a lookup of its pack, which runs on another
 * thread, instead of a seek, which does not. They are only hints: a reader that finds no such pack, or one without its
 * row, seeks. Keys that are not revisions are left out.
 */
export class PackKeys {
  /** Sorted, and none is empty. */
  readonly #chunks: Chunk[] = [];

  get memoryBytes(): number {
    return this.#chunks.length * BACKEND_LIMITS.chunkPackKeys * NUMBERS * Float64Array.BYTES_PER_ELEMENT;
  }

  add(key: Uint8Array): void {
    if (!isRevision(key)) return;
    const main = numberAt(key, 0);
    const detail = detailOf(key);
    const at = this.#chunkAt(main, detail);
    const chunk = this.#chunks[at];
    if (chunk === undefined) {
      this.#append(main, detail);
      return;
    }
    const i = positionIn(chunk, main, detail);
    if (compareAt(chunk, i, main, detail) === 0) return;
    if (isFull(chunk)) {
      this.#chunks.splice(at + 1, 0, upperHalf(chunk));
      this.add(key);
    } else insert(chunk, i, main, detail);
  }

  delete(key: Uint8Array): void {
    if (!isRevision(key)) return;
    const main = numberAt(key, 0);
    const detail = detailOf(key);
    const at = this.#chunkAt(main, detail);
    const chunk = this.#chunks[at];
    const i = chunk === undefined ? 0 : positionIn(chunk, main, detail);
    if (chunk === undefined || compareAt(chunk, i, main, detail) !== 0) return;
    chunk.numbers.copyWithin(i * NUMBERS, (i + 1) * NUMBERS, chunk.count-- * NUMBERS);
    if (chunk.count === 0) this.#chunks.splice(at, 1);
  }

  /** Returns the first key at or after `key`, which is that of the only pack that can contain it. */
  ceiling(key: Uint8Array): Uint8Array | undefined {
    if (!isRevision(key)) return undefined;
    const main = numberAt(key, 0);
    const detail = detailOf(key);
    const chunk = this.#chunks[this.#chunkAt(main, detail)];
    if (chunk === undefined) return undefined;
    const at = positionIn(chunk, main, detail) * NUMBERS;
    return keyOf(chunk.numbers[at] as number, chunk.numbers[at + 1] as number);
  }

  /** Returns a copy of all keys, in native byte order. */
  save(): Uint8Array {
    const all = new Float64Array(this.#chunks.reduce((sum, { count }) => sum + count * NUMBERS, 0));
    let at = 0;
    for (const { numbers, count } of this.#chunks) {
      all.set(numbers.subarray(0, count * NUMBERS), at);
      at += count * NUMBERS;
    }
    return new Uint8Array(all.buffer);
  }

  /** Replaces all keys with the result of `save`, which must be aligned to eight bytes. */
  load({ buffer, byteOffset, length }: Uint8Array): void {
    const all = new Float64Array(buffer, byteOffset, Math.floor(length / Float64Array.BYTES_PER_ELEMENT));
    this.#chunks.length = 0;
    for (let at = 0; at + NUMBERS <= all.length; at += NUMBERS) this.#append(all[at] as number, all[at + 1] as number);
  }

  #append(main: number, detail: number): void {
    let chunk = this.#chunks.at(-1);
    if (chunk === undefined || isFull(chunk)) this.#chunks.push((chunk = emptyChunk()));
    chunk.numbers[chunk.count * NUMBERS] = main;
    chunk.numbers[chunk.count++ * NUMBERS + 1] = detail;
  }

  /** Returns the position of the first chunk whose last key is not less than the given one. */
  #chunkAt(main: number, detail: number): number {
    let low = 0;
    let high = this.#chunks.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const chunk = this.#chunks[middle] as Chunk;
      if (compareAt(chunk, chunk.count - 1, main, detail) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

function emptyChunk(): Chunk {
  return { numbers: new Float64Array(BACKEND_LIMITS.chunkPackKeys * NUMBERS), count: 0 };
}

function isFull({ count }: Chunk): boolean {
  return count === BACKEND_LIMITS.chunkPackKeys;
}

/** Moves the upper half of a full chunk to a new one. */
function upperHalf(chunk: Chunk): Chunk {
  const upper = emptyChunk();
  upper.count = chunk.count /= 2;
  upper.numbers.set(chunk.numbers.subarray(chunk.count * NUMBERS));
  return upper;
}

function insert(chunk: Chunk, i: number, main: number, detail: number): void {
  chunk.numbers.copyWithin((i + 1) * NUMBERS, i * NUMBERS, chunk.count++ * NUMBERS);
  chunk.numbers[i * NUMBERS] = main;
  chunk.numbers[i * NUMBERS + 1] = detail;
}

/** Returns the position of the first key that is not less than the given one. */
function positionIn(chunk: Chunk, main: number, detail: number): number {
  let low = 0;
  let high = chunk.count;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareAt(chunk, middle, main, detail) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

function compareAt({ numbers }: Chunk, i: number, main: number, detail: number): number {
  return (numbers[i * NUMBERS] as number) - main || (numbers[i * NUMBERS + 1] as number) - detail;
}

function isRevision(key: Uint8Array): boolean {
  return key.length === 16 || (key.length === 17 && key[16] === TOMBSTONE);
}

function detailOf(key: Uint8Array): number {
  return numberAt(key, 8) * 2 + key.length - 16;
}

function numberAt(key: Uint8Array, at: number): number {
  let value = 0;
  for (let i = at; i < at + 8; i++) value = value * 256 + (key[i] as number);
  return value;
}

function keyOf(main: number, detail: number): Uint8Array {
  const key = allocateBytes(16 + (detail % 2));
  const view = new DataView(key.buffer, key.byteOffset);
  for (const [i, value] of [main, Math.floor(detail / 2)].entries()) {
    view.setUint32(8 * i, Math.floor(value / TWO_32));
    view.setUint32(8 * i + 4, value % TWO_32);
  }
  if (key.length > 16) key[16] = TOMBSTONE;
  return key;
}
