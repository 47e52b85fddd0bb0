/** A part of an index: writes without their values, in the order of their revisions. backup/README.md has the layout. */

import { brotliCompressSync, brotliDecompressSync } from 'node:zlib';
import { compression } from '../format/codec.ts';
import { buildFilter, mayHave } from './key-filter.ts';

/** A write of a key. `timeMs` is 0 in the index of a base. */
export interface IndexRow {
  readonly key: string;
  readonly revision: number;
  readonly timeMs: number;
  readonly isDeletion: boolean;
}

/** A position in a page has 16 bits. */
export const PAGE_ROWS = 2 ** 14;

/** The fields before the compressed columns, by which a reader skips most pages. */
const HEAD = { count: 0, columnBytes: 4, filterBytes: 8, lastRevision: 12, leastTime: 20, filter: 28 } as const;

/** Returns the offsets of the columns. */
function layoutOf(count: number) {
  const after = (rowBytes: number): number => rowBytes * count;
  return {
    revision: after(0),
    time: after(8),
    keyEnd: after(16),
    order: after(20),
    deletion: after(22),
    keys: after(23),
  };
}

export function encodePage(rows: readonly IndexRow[]): Buffer {
  const columns = encodeColumns(rows);
  const filter = buildFilter(new Set(rows.map(({ key }) => key)));
  const head = Buffer.alloc(HEAD.filter);
  head.writeUInt32LE(rows.length, HEAD.count);
  head.writeUInt32LE(columns.length, HEAD.columnBytes);
  head.writeUInt32LE(filter.length, HEAD.filterBytes);
  head.writeDoubleLE(rows.at(-1)?.revision ?? 0, HEAD.lastRevision);
  head.writeDoubleLE(Math.min(...rows.map(({ timeMs }) => timeMs)), HEAD.leastTime);
  return Buffer.concat([head, filter, brotliCompressSync(columns, compression(columns))]);
}

function encodeColumns(rows: readonly IndexRow[]): Buffer {
  const at = layoutOf(rows.length);
  const chunk = Buffer.alloc(rows.reduce((sum, { key }) => sum + key.length, at.keys));
  let keyEnd = 0;
  for (const [i, { key, revision, timeMs, isDeletion }] of rows.entries()) {
    keyEnd += chunk.write(key, at.keys + keyEnd, 'latin1');
    chunk.writeDoubleLE(revision, at.revision + 8 * i);
    chunk.writeDoubleLE(timeMs, at.time + 8 * i);
    chunk.writeUInt32LE(keyEnd, at.keyEnd + 4 * i);
    chunk[at.deletion + i] = Number(isDeletion);
  }
  const sorted = rows.map(({ key }, i) => ({ key, i })).sort((a, b) => (a.key < b.key ? -1 : Number(a.key > b.key)));
  for (const [rank, { i }] of sorted.entries()) chunk.writeUInt16LE(i, at.order + 2 * rank);
  return chunk;
}

/** Reads a verified chunk. Its columns are decompressed when they are first needed. */
export class Page {
  readonly count: number;
  readonly lastRevision: number;
  readonly leastTimeMs: number;
  readonly #columnBytes: number;
  readonly #filter: Buffer;
  readonly #compressed: Buffer;
  readonly #at: ReturnType<typeof layoutOf>;
  #columns: Buffer | undefined;

  constructor(chunk: Buffer) {
    const filterEnd = HEAD.filter + chunk.readUInt32LE(HEAD.filterBytes);
    this.count = chunk.readUInt32LE(HEAD.count);
    this.lastRevision = chunk.readDoubleLE(HEAD.lastRevision);
    this.leastTimeMs = chunk.readDoubleLE(HEAD.leastTime);
    this.#columnBytes = chunk.readUInt32LE(HEAD.columnBytes);
    this.#filter = chunk.subarray(HEAD.filter, filterEnd);
    this.#compressed = chunk.subarray(filterEnd);
    this.#at = layoutOf(this.count);
  }

  /** The most memory that it takes. */
  get sizeBytes(): number {
    return this.#filter.length + this.#compressed.length + this.#columnBytes;
  }

  get #chunk(): Buffer {
    const sizeBytes = this.#columnBytes;
    this.#columns ??= brotliDecompressSync(this.#compressed, { maxOutputLength: sizeBytes, chunkSize: sizeBytes + 64 });
    return this.#columns;
  }

  revision(i: number): number {
    return this.#chunk.readDoubleLE(this.#at.revision + 8 * i);
  }

  timeMs(i: number): number {
    return this.#chunk.readDoubleLE(this.#at.time + 8 * i);
  }

  isDeletion(i: number): boolean {
    return this.#chunk[this.#at.deletion + i] === 1;
  }

  /** Yields the keys in [start, end) with their positions, by key and then by revision. */
  *find(start: string, end: string): Generator<readonly [key: string, position: number]> {
    if (end === `${start}\0` && !mayHave(this.#filter, start)) return;
    for (
      let rank = countWhile(this.count, (each) => this.#key(this.#position(each)) < start);
      rank < this.count;
      rank++
    ) {
      const i = this.#position(rank);
      const key = this.#key(i);
      if (key >= end) return;
      yield [key, i];
    }
  }

  #position(rank: number): number {
    return this.#chunk.readUInt16LE(this.#at.order + 2 * rank);
  }

  #key(i: number): string {
    const { keyEnd, keys } = this.#at;
    const start = i === 0 ? 0 : this.#chunk.readUInt32LE(keyEnd + 4 * (i - 1));
    return this.#chunk.toString('latin1', keys + start, keys + this.#chunk.readUInt32LE(keyEnd + 4 * i));
  }
}

/** Returns how many of the positions below `count` pass a test that no position passes after one has failed it. */
export function countWhile(count: number, passes: (position: number) => boolean): number {
  let low = 0;
  for (let high = count; low < high; ) {
    const middle = (low + high) >>> 1;
    if (passes(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
