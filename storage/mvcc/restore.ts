import { assert } from '../../base/assert.ts';
import { byteStringAt } from '../../base/bytes.ts';
import { type KeyIndex, KeyLoader } from './key-loader.ts';
import { type KeyId, NO_KEY } from './key-records.ts';
import { type KeyValueFields, parseKeyValue } from './key-value.ts';
import { decodeRevisionKey } from './revision-key.ts';
import { NO_REVISIONS } from './revision-lists.ts';
import type { Store } from './store.ts';

export interface RestoreOptions {
  /**
   * Whether to order the keys once, at the end. That takes far less CPU time, but `finish` then runs for a time that
   * grows with the keys, which a process that serves requests cannot afford.
   */
  readonly isBulk?: boolean;
}

/**
 * Adds rows to a store, in revision order. The store must have its compact revision set. It is either empty, or has the
 * index of a checkpoint, in which case the rows are the later ones.
 */
export class StoreRestore {
  readonly #store: Store;
  readonly #index: KeyIndex;
  #hasDeadRows = false;
  #previousMain: number;
  #previousSub = -1;

  constructor(store: Store, { isBulk = false }: RestoreOptions) {
    const isEmpty = store.revision === 1;
    assert(isEmpty || !isBulk, 'only an empty store is loaded in bulk');
    this.#previousMain = isEmpty ? 0 : store.revision + 1;
    this.#store = store;
    this.#index = isBulk ? new KeyLoader(store.keys) : store.keys;
  }

  /** Restores a row. Returns false if it is malformed or out of order, which means that the backend is corrupt. */
  row(key: Uint8Array, value: Uint8Array): boolean {
    const at = decodeRevisionKey(key);
    const fields = parseKeyValue(value);
    if (at === undefined || fields === undefined || !this.#follows(at.main, at.sub)) return false;
    this.#store.revision = Math.max(this.#store.revision, at.main);
    // A raise of the revision leaves a placeholder row without a key.
    if (fields.keyEnd === 0) return true;
    const name = byteStringAt(value, fields.keyStart, fields.keyEnd);
    if (at.tombstone) this.#tombstone(name, at.main, at.sub);
    else this.#put(name, at.main, at.sub, value, fields);
    return true;
  }

  /** The number of keys that are in neither tree yet. */
  get unorderedKeys(): number {
    return this.#index instanceof KeyLoader ? this.#index.count : 0;
  }

  /** Completes the store, and reports whether some of its rows are already compacted. */
  finish(): { readonly hasDeadRows: boolean } {
    if (this.#index instanceof KeyLoader) this.#index.finish();
    this.#store.revision = Math.max(this.#store.revision, this.#store.compactRevision);
    return { hasDeadRows: this.#hasDeadRows };
  }

  #follows(main: number, sub: number): boolean {
    if (main < this.#previousMain || (main === this.#previousMain && sub <= this.#previousSub)) return false;
    this.#previousMain = main;
    this.#previousSub = sub;
    return true;
  }

  #put(key: string, main: number, sub: number, bytes: Uint8Array, fields: KeyValueFields): void {
    const store = this.#store;
    const { keys, slabs } = store;
    let id = this.#index.find(key);
    const exists = id !== NO_KEY && keys.records.exists(id);
    if (exists) store.supersede(id);
    else if (id === NO_KEY) id = this.#index.create(key);
    else this.#index.recreate(key, id);
    keys.records.setNewest(id, fields.createRevision, main, sub, fields.version);
    this.#dropCompacted(id, main);
    store.link(key, id, fields.lease);
    store.largestBytes = Math.max(store.largestBytes, bytes.length);
    if (slabs.usedBytes + bytes.length > slabs.limitBytes) slabs.placeUncached(id, bytes.length);
    else slabs.place(id, bytes.length).set(bytes, keys.records.offset(id));
    if (main >= store.compactRevision) store.changes.append(main, sub, exists ? 'update' : 'create', id);
  }

  #tombstone(key: string, main: number, sub: number): void {
    const store = this.#store;
    const { keys } = store;
    const { records, lists } = keys;
    const id = this.#dead(key);
    this.#dropCompacted(id, main);
    if (main < store.compactRevision) {
      this.#index.forget(id);
      this.#hasDeadRows = true;
      return;
    }
    records.setOlder(id, lists.appended(records.older(id), main, sub, true));
    store.changes.append(main, sub, 'delete', id);
  }

  /** Marks a key as dead, creating it if necessary, and returns its id. */
  #dead(key: string): KeyId {
    const store = this.#store;
    const { keys } = store;
    const known = this.#index.find(key);
    const id = known === NO_KEY ? this.#index.create(key) : known;
    if (keys.records.exists(id)) {
      store.link(key, id, 0n);
      store.supersede(id);
      this.#index.markDeleted(key, id);
    } else if (known === NO_KEY) this.#index.markDeleted(key, id);
    return id;
  }

  /** Discards a key's older revisions if the change at `main` is at or below the compact revision. */
  #dropCompacted(id: KeyId, main: number): void {
    const { compactRevision, keys } = this.#store;
    const { records, lists } = keys;
    if (main > compactRevision) return;
    const older = records.older(id);
    this.#hasDeadRows ||= lists.length(older) > 0;
    lists.drop(older);
    records.setOlder(id, NO_REVISIONS);
  }
}
