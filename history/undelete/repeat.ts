import type { PastQuery } from '../query.ts';
import type { Point } from '../span.ts';
import { hasHadUid, type Item, settle } from './item.ts';

/**
 * Skips the missing objects that have existed since an earlier undelete brought their root back: they were deleted on
 * purpose. The others were left out then, and a repeat tries them again.
 */
export async function skipDeletedAgain(query: PastQuery, items: ReadonlyMap<string, Item>): Promise<void> {
  const { past, objects } = query;
  const returns = new Map<string, number>();
  const missing = new Map<string, { readonly item: Item; readonly since: number }>();
  for (const item of items.values()) {
    if (item.todo !== 'create' || items.get(item.rootKey)?.outcome !== 'exists') continue;
    const since = returns.get(item.rootKey) ?? (await lastAbsence(query, item.rootKey));
    returns.set(item.rootKey, since);
    missing.set(item.key, { item, since });
  }
  if (missing.size === 0) return;
  const check = async (key: string, point: Point): Promise<void> => {
    const { item, since = 0 } = missing.get(key) ?? {};
    if (item?.todo === 'create' && point.revision > since && hasHadUid((await objects.at(point, item)) ?? {}, item.uid))
      settle(item, 'skipped', 'it was deleted after the undelete');
  };
  const oldest = [...returns.values()].reduce((a, b) => Math.min(a, b));
  for await (const end of past.spans()) {
    // A deletion may be in the gap after a span.
    if (end !== past.now) for (const key of missing.keys()) await check(key, end);
    for await (const { place, revision } of objects.deletions(end))
      await check(place.key, { ...end, revision: revision - 1 });
    if (end.span.from <= oldest) return;
  }
}

/** Returns the last revision at which a key did not exist. */
async function lastAbsence({ past }: PastQuery, key: string): Promise<number> {
  for await (const { value, at } of past.states(key)) if (value === undefined) return at.revision;
  return 0;
}
