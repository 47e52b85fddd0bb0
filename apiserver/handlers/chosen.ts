import type { Clock } from '../../io/interfaces.ts';
import { Pacer, resume } from '../../io/pacer.ts';
import type { CachedObject, CacheEvent, ObjectsPage, ResourceCache } from '../cache/types.ts';
import { objectPath } from '../store/keys.ts';
import { HANDLER_LIMITS } from './limits.ts';
import type { Selection } from './selection.ts';

/**
 * Reads the objects of a selection from a watch cache. The candidates are copied in one step, so they are the state of
 * one revision, and are then matched in slices.
 */

/** A page of a list. A `limit` of 0 means no limit. */
export interface PagePlace {
  readonly start: string;
  readonly revision: number;
  readonly limit: number;
}

export interface Chosen {
  readonly objects: readonly CachedObject[];
  readonly revision: number;
  /** The number of objects after this page. With selectors it is only known whether there are any. */
  readonly remaining: number;
}

/** Returns the first page of the cache's current state. Errors: ApiError 500 if an object is unreadable. */
export async function chosen(cache: ResourceCache, selection: Selection, limit: number, clock: Clock): Promise<Chosen> {
  if (!isOfOne(selection)) await resume(clock.job?.(), cache.index(selection.terms, selection.namespace));
  return read(cache, selection, { start: '', revision: cache.revision, limit, undone: [] }, clock);
}

/** Like `chosen`, for any page of an earlier revision. Returns undefined if the cache cannot undo the changes since. */
export async function chosenAt(
  cache: ResourceCache,
  selection: Selection,
  place: PagePlace,
  clock: Clock,
): Promise<Chosen | undefined> {
  if (!isOfOne(selection)) await resume(clock.job?.(), cache.index(selection.terms, selection.namespace));
  const count = cache.countSince(place.revision);
  if (count === undefined || count > HANDLER_LIMITS.maxUndoneEvents) return undefined;
  return read(cache, selection, { ...place, undone: cache.since(place.revision) ?? [] }, clock);
}

const isOfOne = ({ one }: Selection): boolean => one !== undefined;

async function read(
  cache: ResourceCache,
  selection: Selection,
  { start, revision, limit, undone }: PagePlace & { readonly undone: readonly CacheEvent[] },
  clock: Clock,
): Promise<Chosen> {
  const { namespace, everything } = selection;
  const wanted = limit === 0 ? Number.POSITIVE_INFINITY : limit;
  const before = statesBefore(undone, namespace, objectPath(namespace, start));
  if (everything && before.size === 0) return { ...cache.page(namespace, start, wanted), revision };
  const { objects: current, remaining } = candidates(cache, selection, start, wanted + before.size);
  // The size of the list now, less the objects that were created since, plus those that were deleted.
  let total = current.length + remaining;
  for (const { object, previous } of before.values())
    total += Number(previous !== undefined) - Number(cache.get(object.namespace, object.name) !== undefined);

  const objects: CachedObject[] = [];
  const pacer = new Pacer(clock);
  for (const object of before.size === 0 ? current : undo(current, before)) {
    if (pacer.isDue()) await pacer.pause();
    if (!selection.matches(object)) continue;
    if (objects.length === wanted) return { objects, revision, remaining: everything ? total - wanted : 1 };
    objects.push(object);
  }
  return { objects, revision, remaining: everything ? total - objects.length : 0 };
}

/** Returns the current objects from `start` on that may match. Without selectors, `enough` of them suffice. */
function candidates(cache: ResourceCache, selection: Selection, start: string, enough: number): ObjectsPage {
  const { namespace, name = '', terms, everything } = selection;
  if (everything) return cache.page(namespace, start, enough);
  cache.checkReadable(namespace, isOfOne(selection) ? name : undefined);
  if (!isOfOne(selection)) return { objects: cache.candidates(terms, namespace, start), remaining: 0 };
  const one = name >= start ? cache.get(namespace, name) : undefined;
  return { objects: one === undefined ? [] : [one], remaining: 0 };
}

/** Returns the first event of each object from the path `from` on. Its `previous` is the state before all events. */
function statesBefore(events: readonly CacheEvent[], namespace: string, from: string): ReadonlyMap<string, CacheEvent> {
  const first = new Map<string, CacheEvent>();
  for (const event of events) {
    const { path } = event.object;
    const isListed = path >= from && (namespace === '' || event.object.namespace === namespace);
    if (isListed && !first.has(path)) first.set(path, event);
  }
  return first;
}

/** Yields sorted objects with the changed ones in their earlier states. */
function* undo(current: readonly CachedObject[], before: ReadonlyMap<string, CacheEvent>): Generator<CachedObject> {
  const earlier = [...before.values()].flatMap(({ previous }) => previous ?? []);
  earlier.sort((a, b) => (a.path < b.path ? -1 : 1));
  let next = 0;
  for (const object of current) {
    for (let old = earlier[next]; old !== undefined && old.path <= object.path; old = earlier[++next]) yield old;
    if (!before.has(object.path)) yield object;
  }
  yield* earlier.slice(next);
}
