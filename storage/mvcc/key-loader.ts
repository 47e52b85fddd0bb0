import type { KeyHints } from './key-hints.ts';
import { hashOf, type KeyId, NO_KEY } from './key-records.ts';
import type { Keys } from './keys.ts';
import { sortKeys } from './sort-keys.ts';

const FILTER_SIZE = 2 ** 18;

/** The operations with which a restore maintains the keys. */
export type KeyIndex = Pick<Keys, 'find' | 'create' | 'recreate' | 'markDeleted' | 'forget'>;

/**
 * Fills empty `Keys` in bulk. It finds keys by their hash alone, and builds the trees once, in `finish`. Rows arrive in
 * the order of their revisions, so each would otherwise cost two walks down a tree.
 * Invariant: every key is in either `#hints` or `#overflow`.
 */
export class KeyLoader implements KeyIndex {
  readonly #keys: Keys;
  readonly #hints: KeyHints;
  /** The keys whose set of hints was full: about one in a hundred. */
  readonly #overflow = new Map<string, KeyId>();
  /** Has 1 at the low bits of each of their hashes. It spares most lookups, which would hash the name again. */
  readonly #mayOverflow = new Uint8Array(FILTER_SIZE);
  #count = 0;
  /** The last name that was looked up, and its hash. */
  #name = '';
  #hash = hashOf('');

  constructor(keys: Keys) {
    this.#keys = keys;
    this.#hints = keys.hints;
  }

  get count(): number {
    return this.#count;
  }

  find(name: string): KeyId {
    const hash = hashOf(name);
    this.#name = name;
    this.#hash = hash;
    const hinted = this.#hints.find(name, hash);
    if (hinted !== NO_KEY || this.#mayOverflow[hash & (FILTER_SIZE - 1)] === 0) return hinted;
    return this.#overflow.get(name) ?? NO_KEY;
  }

  create(name: string): KeyId {
    const hash = name === this.#name ? this.#hash : hashOf(name);
    const id = this.#keys.records.create(name, hash);
    if (this.#hints.addWithoutEviction(id, hash, ++this.#count)) return id;
    this.#overflow.set(name, id);
    this.#mayOverflow[hash & (FILTER_SIZE - 1)] = 1;
    return id;
  }

  /** Does nothing, because `finish` reads from a key's record whether it is live. */
  recreate(): void {}

  /** See `recreate`. */
  markDeleted(): void {}

  forget(id: KeyId): void {
    this.#overflow.delete(this.#keys.records.name(id));
    this.#keys.free(id);
    this.#count--;
  }

  /** Builds the trees of live and dead keys. */
  finish(): void {
    const { records, live, dead } = this.#keys;
    const ids = new Uint32Array(this.#count);
    let count = this.#hints.copyIds(ids);
    for (const id of this.#overflow.values()) ids[count++] = id;
    this.#overflow.clear();
    // In the order of their ids, records and names are read sequentially.
    sortKeys(records, ids.sort());
    for (let i = 0; i < count; i++) {
      const id = ids[i] as KeyId;
      (records.exists(id) ? live : dead).append(id);
    }
  }
}
