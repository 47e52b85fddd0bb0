import { assert } from '../../base/assert.ts';
import type { KeyId } from './key-records.ts';
import { MVCC_LIMITS } from './limits.ts';

const CHUNK = MVCC_LIMITS.changeChunk;

/** The effect of a change on its key. */
export type ChangeKind = 'update' | 'create' | 'delete';
const KINDS: readonly ChangeKind[] = ['update', 'create', 'delete'];
const KIND_BITS = 4;

/** A list of changes, stored in columns. */
export interface ChangeColumns {
  readonly mains: Float64Array;
  /** sub * KIND_BITS + kind */
  readonly details: Float64Array;
  readonly keys: Uint32Array;
}

/**
 * Every change since the compact revision, in revision order: the key, and whether it was created, updated or deleted.
 * It is used to find the events that a watcher missed, the keys that a compaction must examine, and the key count at an
 * old revision. Positions count all changes ever appended; the oldest retained position is `first`.
 */
export class ChangeLog {
  #chunks: ChangeColumns[] = [];
  /** Position of the first slot of the first chunk. */
  #base = 0;
  #first = 0;
  #end = 0;

  get first(): number {
    return this.#first;
  }

  /** One past the newest position. */
  get end(): number {
    return this.#end;
  }

  append(main: number, sub: number, kind: ChangeKind, key: KeyId): void {
    this.#append(main, sub * KIND_BITS + KINDS.indexOf(kind), key);
  }

  /** Appends changes returned by `columns`. */
  appendAll({ mains, details, keys }: ChangeColumns): void {
    for (let i = 0; i < mains.length; i++) this.#append(mains[i] as number, details[i] as number, keys[i] as number);
  }

  /** Returns a copy that later appends and drops do not affect. It shares the chunks, and must only be read. */
  frozen(): ChangeLog {
    const copy = new ChangeLog();
    copy.#chunks = [...this.#chunks];
    copy.#base = this.#base;
    copy.#first = this.#first;
    copy.#end = this.#end;
    return copy;
  }

  /** Returns the changes at positions [from, to). */
  columns(from: number, to: number): ChangeColumns {
    const all = emptyColumns(to - from);
    for (let at = from; at < to; ) {
      const slot = at % CHUNK;
      const taken = Math.min(CHUNK - slot, to - at);
      const { mains, details, keys } = this.#chunk(at);
      all.mains.set(mains.subarray(slot, slot + taken), at - from);
      all.details.set(details.subarray(slot, slot + taken), at - from);
      all.keys.set(keys.subarray(slot, slot + taken), at - from);
      at += taken;
    }
    return all;
  }

  main(position: number): number {
    return this.#chunk(position).mains[position % CHUNK] as number;
  }

  sub(position: number): number {
    return Math.floor((this.#chunk(position).details[position % CHUNK] as number) / KIND_BITS);
  }

  kind(position: number): ChangeKind {
    return KINDS[(this.#chunk(position).details[position % CHUNK] as number) % KIND_BITS] as ChangeKind;
  }

  /** Returns the key of a change. Below the compact revision, the id may have been freed or reused. */
  key(position: number): KeyId {
    return this.#chunk(position).keys[position % CHUNK] as KeyId;
  }

  /** Returns the position of the first change at or after revision `main`. */
  positionOf(main: number): number {
    let low = this.#first;
    let high = this.#end;
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (this.main(middle) < main) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Discards all changes before `position`. */
  dropBefore(position: number): void {
    assert(position <= this.#end, 'cannot drop past the end of the change log');
    this.#first = Math.max(this.#first, position);
    while (this.#chunks.length > 0 && this.#first - this.#base >= CHUNK) {
      this.#chunks.shift();
      this.#base += CHUNK;
    }
  }

  #append(main: number, detail: number, key: number): void {
    const slot = this.#end % CHUNK;
    if (slot === 0) this.#chunks.push(emptyColumns(CHUNK));
    const chunk = this.#chunks[this.#chunks.length - 1] as ChangeColumns;
    chunk.mains[slot] = main;
    chunk.details[slot] = detail;
    chunk.keys[slot] = key;
    this.#end++;
  }

  #chunk(position: number): ChangeColumns {
    return this.#chunks[Math.floor((position - this.#base) / CHUNK)] as ChangeColumns;
  }
}

function emptyColumns(count: number): ChangeColumns {
  return { mains: new Float64Array(count), details: new Float64Array(count), keys: new Uint32Array(count) };
}
