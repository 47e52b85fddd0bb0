import { byteStringAt } from '../../base/bytes.ts';
import { type KeyId, NO_KEY } from './key-records.ts';
import { parseKeyValue } from './key-value.ts';
import { decodeRevisionKey, encodeRevisionKey } from './revision-key.ts';
import type { RevisionList, RevisionLists } from './revision-lists.ts';
import { RowQueue } from './row-queue.ts';
import type { Store } from './store.ts';

/**
 * Discards superseded revisions incrementally. For every key, the newest revision at or below the compact revision is
 * kept. A tombstone is kept only at the compact revision itself, so that a watcher that starts there still sees it
 * (etcd >= 3.5.16). A key's revisions are deleted oldest first, so no key reappears whichever prefix of the deletes
 * survives a crash.
 */
export class Compaction {
  readonly #store: Store;
  /** Superseded rows found while loading the state. */
  #owed = new RowQueue();
  /** The newest compact revision that was handed to the backend. Rows may be deleted only up to it. */
  #allowed = 0;
  /** The position of the next change to examine. */
  #next = 0;

  constructor(store: Store) {
    this.#store = store;
  }

  /** Queues for deletion the row keys that a loaded state no longer needs. */
  owe(keys: RowQueue): void {
    this.#owed = keys;
  }

  /** Whether all compacted revisions are gone from memory and all their deletes have been returned. */
  get isDone(): boolean {
    return this.#owed.isEmpty && !this.#pending();
  }

  /** Whether deletes are pending that the index no longer implies. */
  get isOwing(): boolean {
    return !this.#owed.isEmpty;
  }

  /** Called once the compact revision has been handed to the backend, so that deletes can be written after it. */
  allow(revision: number): void {
    if (revision <= this.#allowed) return;
    this.#allowed = revision;
    // The changes at the previous compact revision were kept, so examine them again.
    this.#next = this.#store.changes.first;
  }

  /** Returns row keys to delete after about `maxKeys` keys or rows of work, or undefined if nothing is pending. */
  step(maxKeys: number): readonly Uint8Array[] | undefined {
    if (!this.#owed.isEmpty) return this.#owed.take(maxKeys);
    const { changes } = this.#store;
    this.#next = Math.max(this.#next, changes.first);
    if (!this.#pending()) return undefined;
    const rows: Uint8Array[] = [];
    let visited = 0;
    while (this.#pending() && visited + rows.length < maxKeys) {
      visited++;
      if (this.#trim(changes.key(this.#next), rows, maxKeys)) this.#next++;
    }
    // Keep the changes at the compact revision itself for watchers that start there.
    changes.dropBefore(Math.min(this.#next, changes.positionOf(this.#allowed)));
    return rows;
  }

  #pending(): boolean {
    const { changes } = this.#store;
    return this.#next < changes.end && changes.main(this.#next) <= this.#allowed;
  }

  /**
   * Discards a key's superseded revisions. Returns false if it stopped at `maxRows` with more left. The id may have
   * been freed at an earlier change and reused, which is harmless because only superseded revisions are discarded.
   */
  #trim(id: KeyId, rows: Uint8Array[], maxRows: number): boolean {
    const { keys } = this.#store;
    const { records, lists } = keys;
    const list = records.older(id);
    const length = lists.length(list);
    if (length === 0) return true;
    const exists = records.exists(id);
    const isSuperseded = exists && records.modRevision(id) <= this.#allowed;
    const keepFrom = isSuperseded ? length : firstKept(lists, list, this.#allowed);
    const dropped = Math.min(keepFrom, Math.max(0, maxRows - rows.length));
    for (let i = 0; i < dropped; i++) {
      rows.push(encodeRevisionKey(lists.main(list, i), lists.sub(list, i), lists.isTombstone(list, i)));
    }
    if (dropped === length && !exists) keys.forget(id);
    else records.setOlder(id, lists.withoutFirst(list, dropped));
    return dropped === keepFrom;
  }
}

/**
 * Reports whether the store still needs a backend row. Where single-row deletes are expensive, a row can remain long
 * after compaction has dropped it from memory. Rows that the store does not recognize are kept.
 */
export function isWanted({ keys }: Store, key: Uint8Array, value: Uint8Array): boolean {
  const at = decodeRevisionKey(key);
  const fields = parseKeyValue(value);
  if (at === undefined || fields === undefined || fields.keyEnd === 0) return true;
  const id = keys.find(byteStringAt(value, fields.keyStart, fields.keyEnd));
  if (id === NO_KEY) return false;
  const { records, lists } = keys;
  if (records.isAt(id, at.main, at.sub)) return true;
  const list = records.older(id);
  for (let i = lists.lastAt(list, at.main); i >= 0 && lists.main(list, i) === at.main; i--) {
    if (lists.sub(list, i) === at.sub) return true;
  }
  return false;
}

/** Returns the index of the first revision that a compaction at `compactRevision` keeps. */
function firstKept(lists: RevisionLists, list: RevisionList, compactRevision: number): number {
  const i = lists.lastAt(list, compactRevision);
  if (i < 0) return 0;
  return lists.isTombstone(list, i) && lists.main(list, i) < compactRevision ? i + 1 : i;
}
