import { byteStringAt } from '../../base/bytes.ts';
import { type KeyId, NO_KEY } from './key-records.ts';
import { parseKeyValue } from './key-value.ts';
import { decodeRevisionKey } from './revision-key.ts';
import type { RevisionList, RevisionLists } from './revision-lists.ts';
import type { Store } from './store.ts';

/**
 * Discards superseded revisions incrementally. For every key, the newest revision at or below the compact revision is
 * kept. A tombstone is kept only at the compact revision itself, so that a watcher that starts there still sees it
 * (etcd >= 3.5.16). It changes only the index. The rows stay in the backend until a sweep finds that they are no
 * longer wanted (`isWanted`).
 */
export class Compaction {
  readonly #store: Store;
  /** Whether the state was just loaded from rows of which some are superseded. */
  #hasDeadRows = false;
  /** The newest compact revision that was handed to the backend. Rows may be deleted only up to it. */
  #allowed = 0;
  /** The position of the next change to examine. */
  #next = 0;

  constructor(store: Store) {
    this.#store = store;
  }

  /** Makes the next step report work, so that its caller reclaims the superseded rows of a loaded state. */
  foundDeadRows(): void {
    this.#hasDeadRows = true;
  }

  /** Whether all compacted revisions are gone from memory. */
  get isDone(): boolean {
    return !this.#pending();
  }

  /** Called once the compact revision has been handed to the backend, so that rows can be deleted after it. */
  allow(revision: number): void {
    if (revision <= this.#allowed) return;
    this.#allowed = revision;
    // The changes at the previous compact revision were kept, so examine them again.
    this.#next = this.#store.changes.first;
  }

  /** Examines or discards about `maxKeys` keys or revisions. Returns false if nothing was pending. */
  step(maxKeys: number): boolean {
    const { changes } = this.#store;
    const hadDeadRows = this.#hasDeadRows;
    this.#hasDeadRows = false;
    this.#next = Math.max(this.#next, changes.first);
    if (!this.#pending()) return hadDeadRows;
    for (let work = 0; this.#pending() && work < maxKeys; work++) work += this.#trim(changes.key(this.#next++));
    // Keep the changes at the compact revision itself for watchers that start there.
    changes.dropBefore(Math.min(this.#next, changes.positionOf(this.#allowed)));
    return true;
  }

  #pending(): boolean {
    const { changes } = this.#store;
    return this.#next < changes.end && changes.main(this.#next) <= this.#allowed;
  }

  /**
   * Discards a key's superseded revisions. Returns their number. The id may have been freed at an earlier change and
   * reused, which is harmless because only superseded revisions are discarded.
   */
  #trim(id: KeyId): number {
    const { keys } = this.#store;
    const { records, lists } = keys;
    const list = records.older(id);
    const length = lists.length(list);
    if (length === 0) return 0;
    const exists = records.exists(id);
    const isSuperseded = exists && records.modRevision(id) <= this.#allowed;
    const dropped = isSuperseded ? length : firstKept(lists, list, this.#allowed);
    if (dropped === length && !exists) keys.forget(id);
    else records.setOlder(id, lists.withoutFirst(list, dropped));
    return dropped;
  }
}

/**
 * Reports whether the store still needs a backend row. A row can remain long after compaction has dropped it from
 * memory. Rows that the store does not recognize are kept.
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
