import { CACHE_LIMITS } from './limits.ts';

interface Keyed {
  readonly path: string;
}

/**
 * Items in the order of their paths. Chunks of bounded size: an insert moves at most one chunk, and a scan copies flat
 * arrays. Invariant: no chunk is empty; all paths of a chunk are below all paths of the next.
 */
export class SortedObjects<T extends Keyed> {
  readonly #chunks: T[][] = [];
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** Adds an item, or replaces the one with its path. */
  set(item: T): void {
    const at = this.#chunkOf(item.path);
    const chunk = this.#chunks[at] ?? [];
    if (chunk.length === 0) this.#chunks.push(chunk);
    const place = lowerBound(chunk, item.path);
    if (chunk[place]?.path === item.path) {
      chunk[place] = item;
      return;
    }
    this.#size++;
    chunk.splice(place, 0, item);
    if (chunk.length > CACHE_LIMITS.orderChunk) this.#chunks.splice(at + 1, 0, chunk.splice(chunk.length >> 1));
  }

  delete(path: string): void {
    const at = this.#chunkOf(path);
    const chunk = this.#chunks[at] ?? [];
    const place = lowerBound(chunk, path);
    if (chunk[place]?.path !== path) return;
    this.#size--;
    chunk.splice(place, 1);
    if (chunk.length === 0) this.#chunks.splice(at, 1);
  }

  /** Returns the number of items from `start` on whose path starts with `prefix`. `start` starts with `prefix`. */
  count(prefix: string, start = prefix): number {
    const last = prefix.length - 1;
    const end = prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1);
    return Math.max(0, (prefix === '' ? this.#size : this.#rank(end)) - this.#rank(start));
  }

  /** Returns the first `limit` of the items that `count` counts. */
  scan(prefix: string, start = prefix, limit = Number.POSITIVE_INFINITY): T[] {
    const pieces: T[][] = [];
    let left = Math.min(limit, this.count(prefix, start));
    for (let at = this.#chunkOf(start); left > 0; at++) {
      const chunk = this.#chunks[at] as T[];
      const from = pieces.length === 0 ? lowerBound(chunk, start) : 0;
      const piece = chunk.slice(from, from + left);
      pieces.push(piece);
      left -= piece.length;
    }
    return ([] as T[]).concat(...pieces);
  }

  /** Returns the number of paths below `path`. */
  #rank(path: string): number {
    const at = this.#chunkOf(path);
    let rank = lowerBound(this.#chunks[at] ?? [], path);
    for (let c = 0; c < at; c++) rank += (this.#chunks[c] as T[]).length;
    return rank;
  }

  /** Returns the last chunk that begins at or before `path`; the first one when none does. */
  #chunkOf(path: string): number {
    let low = 0;
    let high = this.#chunks.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (((this.#chunks[middle] as T[])[0] as T).path <= path) low = middle + 1;
      else high = middle;
    }
    return Math.max(0, low - 1);
  }
}

/** Sorted items that can also be looked up in constant time. */
export class ObjectsByPath<T extends Keyed> extends SortedObjects<T> {
  readonly #byPath = new Map<string, T>();

  get(path: string): T | undefined {
    return this.#byPath.get(path);
  }

  override set(item: T): void {
    this.#byPath.set(item.path, item);
    super.set(item);
  }

  override delete(path: string): void {
    if (this.#byPath.delete(path)) super.delete(path);
  }
}

/** Returns the number of sorted items whose path is below `path`. */
function lowerBound(items: readonly Keyed[], path: string): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((items[middle] as Keyed).path < path) low = middle + 1;
    else high = middle;
  }
  return low;
}
