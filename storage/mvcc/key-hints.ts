import { FrozenChunk } from './frozen-chunk.ts';
import type { FrozenPiece, Image, Imaged } from './image.ts';
import { type KeyId, type KeyRecords, NO_KEY } from './key-records.ts';
import { MVCC_LIMITS as LIMITS } from './limits.ts';

/** Slots per set. A slot is two words, the hash and the key id, so a set fills one cache line. */
const WAYS = 8;
const PLACE_WORDS = 2;
const SET_WORDS = WAYS * PLACE_WORDS;
/** At this load factor, one insertion in fifty finds its set full. */
const MAX_LOAD = 0.6;

/**
 * A set-associative cache that finds keys without walking a tree, where every step is a cache miss. It holds most keys
 * created or looked up since it last grew. A miss does not mean that the key is absent, so deliberately colliding keys
 * cost no more than the tree walk.
 */
export class KeyHints implements Imaged<null> {
  readonly #records: KeyRecords;
  #words: Uint32Array;
  /** The slot to evict next from a full set. */
  #victim = 0;

  constructor(records: KeyRecords) {
    this.#records = records;
    this.#words = new Uint32Array(LIMITS.minHints * PLACE_WORDS);
  }

  /** Returns the key's id, or NO_KEY on a cache miss. */
  find(name: string, hash: number): KeyId {
    const words = this.#words;
    const start = this.#setOf(hash);
    for (let at = start; at < start + SET_WORDS; at += PLACE_WORDS) {
      const id = words[at + 1] as KeyId;
      if (id === NO_KEY) break;
      if (words[at] === hash && this.#records.is(id, name)) return id;
    }
    return NO_KEY;
  }

  /** Adds a key that is not cached yet. `keys` is the total number of keys, which sizes the cache. */
  add(id: KeyId, hash: number, keys: number): void {
    this.#growFor(keys);
    if (this.#addIfFree(id, hash)) return;
    this.#victim = (this.#victim + 1) % WAYS;
    const at = this.#setOf(hash) + this.#victim * PLACE_WORDS;
    this.#words[at] = hash;
    this.#words[at + 1] = id;
  }

  /** Like `add`, but loses no key: it returns false if the set is full, and moves all keys when the cache grows. */
  addWithoutEviction(id: KeyId, hash: number, keys: number): boolean {
    const old = this.#words;
    this.#growFor(keys);
    // Growth only splits sets, so every key finds a slot.
    if (this.#words !== old)
      for (let at = 0; at < old.length; at += PLACE_WORDS)
        if (old[at + 1] !== NO_KEY) this.#addIfFree(old[at + 1] as KeyId, old[at] as number);
    return this.#addIfFree(id, hash);
  }

  /** Writes the ids of all cached keys to the start of `target`, and returns their number. */
  copyIds(target: Uint32Array): number {
    const words = this.#words;
    let count = 0;
    for (let at = 1; at < words.length; at += PLACE_WORDS)
      if (words[at] !== NO_KEY) target[count++] = words[at] as KeyId;
    return count;
  }

  /** Removes a key. Must be called before its record is freed. */
  forget(id: KeyId, hash: number): void {
    const words = this.#words;
    const start = this.#setOf(hash);
    let last = start + SET_WORDS - PLACE_WORDS;
    while (last > start && words[last + 1] === NO_KEY) last -= PLACE_WORDS;
    for (let at = start; at <= last; at += PLACE_WORDS) {
      if (words[at + 1] !== id) continue;
      words[at] = words[last] as number;
      words[at + 1] = words[last + 1] as KeyId;
      words[last + 1] = NO_KEY;
      return;
    }
  }

  /** Returns the image of an empty cache, which lookups fill again. */
  freeze(): Image<null, FrozenPiece> {
    return { numbers: null, pieces: [new FrozenChunk(new Uint32Array(LIMITS.minHints * PLACE_WORDS))] };
  }

  restore({ pieces }: Image<null>): boolean {
    const [piece, ...others] = pieces;
    if (piece === undefined || others.length > 0) return false;
    this.#words = new Uint32Array(piece.buffer, piece.byteOffset, piece.length / 4);
    const { length } = this.#words;
    return length >= SET_WORDS && 2 ** Math.round(Math.log2(length)) === length;
  }

  /** Replaces the table with a larger, empty one if it is too small for `keys`. */
  #growFor(keys: number): void {
    const places = keys / MAX_LOAD;
    if (places * PLACE_WORDS > this.#words.length)
      this.#words = new Uint32Array(PLACE_WORDS * 2 ** Math.ceil(Math.log2(places)));
  }

  #addIfFree(id: KeyId, hash: number): boolean {
    const words = this.#words;
    const start = this.#setOf(hash);
    for (let at = start; at < start + SET_WORDS; at += PLACE_WORDS) {
      if (words[at + 1] !== NO_KEY) continue;
      words[at] = hash;
      words[at + 1] = id;
      return true;
    }
    return false;
  }

  /** Returns the index of the set's first word. */
  #setOf(hash: number): number {
    return Math.imul(hash, SET_WORDS) & (this.#words.length - 1);
  }
}
