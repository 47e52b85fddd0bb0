import { allocateBytes } from '../../base/bytes.ts';
import { BACKEND_LIMITS } from './limits.ts';

/**
 * A pack is three numbers: its key's first eight bytes; twice the next eight, plus 1 if a 't' follows; and the size of
 * its values, plus TWO_32 times that of its tombstones.
 */
const NUMBERS = 3;
const SIZES = 2;
const TOMBSTONE = 0x74;
const TWO_32 = 2 ** 32;
const MAX_TOMBSTONE_BYTES = 2 ** 20;

interface Row {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

interface Chunk {
  readonly numbers: Float64Array;
  count: number;
}

/**
 * The sorted keys of a database's packs, and their sizes. The keys turn the read of a row into a lookup of its pack, which runs on another
 * thread, instead of a seek, which does not. The sizes show where a sweep pays. Both are only hints: a reader that
 * finds no such pack, or one without its row, seeks. Keys that are not revisions are left out.
 */
export class PackKeys {
  /** Sorted, and none is empty. */
  readonly #chunks: Chunk[] = [];
  /** The size of all values and tombstones. */
  totalBytes = 0;

  get memoryBytes(): number {
    return this.#chunks.length * BACKEND_LIMITS.chunkPackKeys * NUMBERS * Float64Array.BYTES_PER_ELEMENT;
  }

  /** Adds a pack, or updates its sizes. */
  add(pack: { readonly key: Uint8Array; readonly rows: readonly Row[] }): void {
    if (!isRevision(pack.key)) return;
    const main = numberAt(pack.key, 0);
    const detail = detailOf(pack.key);
    const at = this.#chunkAt(main, detail);
    const chunk = this.#chunks[at];
    if (chunk === undefined) {
      this.#append(main, detail, sizesOf(pack.rows));
      return;
    }
    const i = positionIn(chunk, main, detail);
    const isNew = compareAt(chunk, i, main, detail) !== 0;
    if (isNew && isFull(chunk)) {
      this.#chunks.splice(at + 1, 0, upperHalf(chunk));
      this.add(pack);
      return;
    }
    if (isNew) insert(chunk, i, main, detail);
    this.#setSizes(chunk, i, sizesOf(pack.rows));
  }

  delete(key: Uint8Array): void {
    if (!isRevision(key)) return;
    const main = numberAt(key, 0);
    const detail = detailOf(key);
    const at = this.#chunkAt(main, detail);
    const chunk = this.#chunks[at];
    const i = chunk === undefined ? 0 : positionIn(chunk, main, detail);
    if (chunk === undefined || compareAt(chunk, i, main, detail) !== 0) return;
    this.totalBytes -= bytesOf(chunk.numbers[i * NUMBERS + SIZES] as number);
    chunk.numbers.copyWithin(i * NUMBERS, (i + 1) * NUMBERS, chunk.count-- * NUMBERS);
    if (chunk.count === 0) this.#chunks.splice(at, 1);
  }

  /** Deletes the keys in [from, to). */
  deleteRange(from: Uint8Array, to: Uint8Array): void {
    const keys: Uint8Array[] = [];
    this.#forEach(from, to, (numbers, at) => keys.push(keyOf(numbers[at] as number, numbers[at + 1] as number)));
    for (const key of keys) this.delete(key);
  }

  /** Returns the sizes of the packs whose keys are in [from, to). */
  sizeOf(from: Uint8Array, to: Uint8Array): { readonly valueBytes: number; readonly tombstoneBytes: number } {
    const size = { valueBytes: 0, tombstoneBytes: 0 };
    this.#forEach(from, to, (numbers, at) => {
      const sizes = numbers[at + SIZES] as number;
      const tombstoneBytes = Math.floor(sizes / TWO_32);
      size.valueBytes += sizes - tombstoneBytes * TWO_32;
      size.tombstoneBytes += tombstoneBytes;
    });
    return size;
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
    this.totalBytes = 0;
    for (let at = 0; at + NUMBERS <= all.length; at += NUMBERS)
      this.#append(all[at] as number, all[at + 1] as number, all[at + SIZES] as number);
  }

  #forEach(from: Uint8Array, to: Uint8Array, visit: (numbers: Float64Array, at: number) => void): void {
    const first = boundOf(from);
    const end = boundOf(to);
    for (let at = this.#chunkAt(first.main, first.detail); at < this.#chunks.length; at++) {
      const chunk = this.#chunks[at] as Chunk;
      const last = positionIn(chunk, end.main, end.detail);
      for (let i = positionIn(chunk, first.main, first.detail); i < last; i++) visit(chunk.numbers, i * NUMBERS);
      if (last < chunk.count) return;
    }
  }

  #append(main: number, detail: number, sizes: number): void {
    let chunk = this.#chunks.at(-1);
    if (chunk === undefined || isFull(chunk)) this.#chunks.push((chunk = emptyChunk()));
    insert(chunk, chunk.count, main, detail);
    this.#setSizes(chunk, chunk.count - 1, sizes);
  }

  #setSizes({ numbers }: Chunk, i: number, sizes: number): void {
    this.totalBytes += bytesOf(sizes) - bytesOf(numbers[i * NUMBERS + SIZES] as number);
    numbers[i * NUMBERS + SIZES] = sizes;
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
  chunk.numbers[i * NUMBERS + SIZES] = 0;
}

/** A tombstone counts with its row's key, which is a large part of it. */
function sizesOf(rows: readonly Row[]): number {
  let valueBytes = 0;
  let tombstoneBytes = 0;
  for (const { key, value } of rows) {
    if (key[16] === TOMBSTONE) tombstoneBytes += key.length + value.length;
    else valueBytes += value.length;
  }
  return valueBytes + TWO_32 * Math.min(tombstoneBytes, MAX_TOMBSTONE_BYTES);
}

function bytesOf(sizes: number): number {
  return (sizes % TWO_32) + Math.floor(sizes / TWO_32);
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

/** Returns the numbers of a range's bound, which is empty, a key, or the one directly after a key. */
function boundOf(bound: Uint8Array): { readonly main: number; readonly detail: number } {
  if (bound.length === 0) return { main: 0, detail: 0 };
  const key = isRevision(bound) ? bound : bound.subarray(0, -1);
  return { main: numberAt(key, 0), detail: detailOf(key) + (key === bound ? 0 : 0.5) };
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
