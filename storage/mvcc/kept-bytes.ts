import type { KeyId } from './key-records.ts';
import { MVCC_LIMITS } from './limits.ts';
import type { RevisionPair } from './loaded-values.ts';
import type { Store } from './store.ts';

/**
 * Returns the size of the values that the store needs up to the revision `through`, for each of the ascending ranges
 * that end with `ends`, and for the one after them. It yields regularly, and the store may change meanwhile. The index
 * has no sizes of superseded values, so they count like their key's newest, or like an average one.
 */
export function* keptBytes(store: Store, ends: readonly RevisionPair[], through: number): Generator<void, number[]> {
  const { keys, slabs } = store;
  const { records, lists } = keys;
  const sums = Array.from({ length: ends.length + 1 }, () => 0);
  const averageBytes = slabs.liveBytes / Math.max(1, keys.live.size);
  const add = (main: number, sub: number, bytes: number): void => {
    if (main > through) return;
    const at = rangeOf(ends, main, sub);
    sums[at] = (sums[at] as number) + bytes;
  };
  const count = (id: KeyId): void => {
    const exists = records.exists(id);
    if (exists) add(records.modRevision(id), records.modSub(id), records.length(id));
    // A compaction has left at most one older revision below its own.
    const older = records.older(id);
    if (lists.length(older) > 0 && !lists.isTombstone(older, 0))
      add(lists.main(older, 0), lists.sub(older, 0), exists ? records.length(id) : averageBytes);
  };
  for (const tree of [keys.live, keys.dead])
    for (let cursor = tree.cursor(''); cursor.valid; ) {
      for (let i = 0; i < MVCC_LIMITS.keptBytesKeys && cursor.valid; i++, cursor.next()) count(cursor.id);
      if (!cursor.valid) break;
      const next = records.name(cursor.id);
      yield;
      cursor = tree.cursor(next);
    }
  return sums;
}

/** Returns the position of the first end at or after a revision. */
function rangeOf(ends: readonly RevisionPair[], main: number, sub: number): number {
  let low = 0;
  let high = ends.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const end = ends[middle] as RevisionPair;
    if ((end.main - main || end.sub - sub) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
