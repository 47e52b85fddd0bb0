import type { KeyId } from './key-records.ts';
import { encodeTombstone } from './key-value.ts';
import type { RevisionPair } from './loaded-values.ts';
import { endOf, isWithin, versionAt } from './range.ts';
import type { RevisionList, RevisionLists } from './revision-lists.ts';
import type { Store } from './store.ts';

/** A past change, from which an event is rebuilt. */
export interface HistoryRow extends RevisionPair {
  readonly key: string;
  readonly tombstone: boolean;
  /** The event's encoded KeyValue if it is in memory. Otherwise it must be fetched from this row in the backend. */
  readonly kv: Uint8Array | undefined;
  /** The key's revision before `main`, to fetch for prev_kv. Undefined if there was none or it is compacted. */
  readonly prev: RevisionPair | undefined;
}

/**
 * Returns the changes of revisions [from, to], oldest first, restricted to `range` if given. Returns at most
 * `limitRevisions` whole revisions, and none below the compact revision.
 */
export function historyOf(
  store: Store,
  from: number,
  to: number,
  limitRevisions: number,
  range?: { readonly key: string; readonly rangeEnd: string },
): HistoryRow[] {
  const { changes, keys } = store;
  const rows: HistoryRow[] = [];
  const end = range === undefined ? undefined : endOf(range.key, range.rangeEnd);
  let revisions = 0;
  let newest = 0;
  for (let i = changes.positionOf(Math.max(from, store.compactRevision)); i < changes.end; i++) {
    const main = changes.main(i);
    if (main > to) break;
    const key = changes.key(i);
    if (range !== undefined && !isWithin(keys.records, key, range.key, end)) continue;
    if (main !== newest && ++revisions > limitRevisions) break;
    newest = main;
    const row = rowOf(store, i, main, key);
    if (row !== undefined) rows.push(row);
  }
  return rows;
}

/** Returns the least and the greatest key that a revision has changed. It must have changes and be readable. */
export function changedKeys({ changes, keys: { records } }: Store, revision: number): readonly [string, string] {
  const first = changes.positionOf(revision);
  let least = changes.key(first);
  let greatest = least;
  for (let i = first; i < changes.end && changes.main(i) === revision; i++) {
    const id = changes.key(i);
    if (records.compareKeys(id, least) < 0) least = id;
    else if (records.compareKeys(id, greatest) > 0) greatest = id;
  }
  return [records.name(least), records.name(greatest)];
}

function rowOf(store: Store, position: number, main: number, id: KeyId): HistoryRow | undefined {
  const { changes, compactRevision, keys } = store;
  const { records, lists } = keys;
  const sub = changes.sub(position);
  const isNewest = records.isAt(id, main, sub);
  const list = records.older(id);
  // If a key changed several times in the compact revision itself, only the last change is kept.
  if (main === compactRevision && !isNewest) {
    const newerLives = records.exists(id) && records.modRevision(id) === main;
    if (newerLives || !isLastOf(lists, list, main, sub)) return undefined;
  }
  const tombstone = changes.kind(position) === 'delete';
  const key = records.name(id);
  return {
    main,
    sub,
    key,
    tombstone,
    kv: tombstone ? encodeTombstone(key, main) : isNewest ? store.value(id) : undefined,
    prev: main <= compactRevision ? undefined : versionAt(lists, list, main - 1),
  };
}

function isLastOf(lists: RevisionLists, list: RevisionList, main: number, sub: number): boolean {
  const i = lists.lastAt(list, main);
  return i >= 0 && lists.main(list, i) === main && lists.sub(list, i) === sub;
}
