import type { Revision } from '../../base/brand.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import { type RangeRequest, SortOrder, SortTarget } from '../../proto/gen/etcd.ts';
import type { KeyCursor } from './key-cursor.ts';
import { type KeyId, type KeyRecords, NO_KEY } from './key-records.ts';
import { encodeRecord, withoutValue } from './key-value.ts';
import type { Keys } from './keys.ts';
import type { RevisionPair } from './loaded-values.ts';
import type { RevisionList, RevisionLists } from './revision-lists.ts';
import { fieldsOf, hasFilter, type Selection, select, usesFields } from './select.ts';
import type { Store } from './store.ts';

/**
 * The result of a Range. `kvs` are encoded KeyValues. `revision` is the store's, for the header, not the requested one.
 */
export interface RangeResult {
  readonly type: 'ready';
  readonly kvs: readonly Uint8Array[];
  readonly more: boolean;
  readonly count: number;
  readonly revision: Revision;
}

/** A Range that needs values from the backend. */
export interface RangeFetch {
  readonly type: 'fetch';
  readonly revisions: readonly RevisionPair[];
  /** Continues with the encoded KeyValues of `revisions`, in their order. */
  readonly finish: (values: readonly Uint8Array[]) => RangeResult;
}

export type RangeAnswer = { readonly type: 'error'; readonly error: StoreError } | RangeResult | RangeFetch;

/** A version of a key: the key id for its newest version, or the revision of an older one. */
type Found = KeyId | RevisionPair;

/**
 * Reads [key, rangeEnd) as of `revision` (0 or less: newest). An empty `rangeEnd` means the single key, and one zero
 * byte means every key from `key` on. Filters, sorts, then applies `limit`. `count` ignores filters and limit (see
 * `countAt`).
 * Errors: COMPACTED below the compact revision, FUTURE_REVISION above the current one.
 * Source: etcd v3 API, RangeRequest; the steps are in the order of etcd's executeRange.
 */
export function planRange(store: Store, request: RangeRequest): RangeAnswer {
  const current = store.readRevision;
  const error = revisionError(store, request.revision, current);
  if (error !== undefined) return { type: 'error', error };
  const at = request.revision <= 0 || request.revision >= current ? undefined : request.revision;
  const single = request.rangeEnd === '' ? oneKey(store, request.key, at) : undefined;
  const count = single === undefined ? countAt(store, request.key, request.rangeEnd, at) : single.length;
  if (request.countOnly) return { type: 'ready', kvs: [], more: false, count, revision: current as Revision };
  const found = single ?? gather(store, request, at, count);
  const early = selectInIndex(store, found, request);
  const items = early?.items ?? found;
  const isBare = (entry: Found): entry is KeyId => request.keysOnly && early !== undefined && typeof entry === 'number';
  // Take the views now, so that a write before `finish` is not visible.
  const views = items.map((entry) =>
    isBare(entry) ? encodeRecord(store.keys.records, entry) : inMemory(store, entry),
  );
  const finish = (values: readonly Uint8Array[]): RangeResult => {
    let next = 0;
    const all =
      values.length === 0 ? (views as Uint8Array[]) : views.map((view) => view ?? values[next++] ?? EMPTY_BYTES);
    const { items: kvs, more } =
      early === undefined ? select(all, request, fieldsOf) : { items: all, more: early.more };
    return {
      type: 'ready',
      kvs: request.keysOnly && !items.every(isBare) ? kvs.map(withoutValue) : kvs,
      more,
      count,
      revision: current as Revision,
    };
  };
  if (!views.includes(undefined)) return finish([]);
  const revisions = items
    .filter((_, i) => views[i] === undefined)
    .map((entry) => (typeof entry === 'number' ? store.locate(entry) : entry));
  return { type: 'fetch', revisions, finish };
}

/**
 * Returns the live keys whose values a Range of the newest revision can read once the keys for which `isChanged` holds
 * have changed or are deleted. `changedKeys` is an upper bound on their number.
 */
export function keysReadAfter(
  store: Store,
  request: RangeRequest,
  { changedKeys, isChanged }: { readonly changedKeys: number; readonly isChanged: (id: KeyId) => boolean },
): readonly KeyId[] {
  const { key, rangeEnd, limit, sortTarget } = request;
  if (request.countOnly || (request.keysOnly && sortTarget !== SortTarget.VALUE)) return [];
  // The unchanged keys keep their order, so only the first of them can be in the result.
  const wider = {
    ...request,
    limit: limit > 0 ? limit + changedKeys + 1 : 0,
    ...(isPlain(request) && { sortTarget: SortTarget.KEY }),
  };
  const found = gather(store, wider, undefined, countAt(store, key, rangeEnd, undefined));
  const early = selectInIndex(store, found, wider);
  const ids = ((early?.items ?? found) as readonly KeyId[]).filter((id) => !isChanged(id));
  return early !== undefined && limit > 0 ? ids.slice(0, limit + 1) : ids;
}

/** Filters, sorts and limits keys by their records, or returns undefined if that needs their values. */
function selectInIndex(
  { keys: { records } }: Store,
  found: readonly Found[],
  request: RangeRequest,
): Selection<Found> | undefined {
  if (request.sortTarget === SortTarget.VALUE) return undefined;
  if (usesFields(request) && found.some((entry) => typeof entry !== 'number')) return undefined;
  return select(found, request, (entry) => ({
    createRevision: records.createRevision(entry as KeyId),
    modRevision: records.modRevision(entry as KeyId),
    version: records.version(entry as KeyId),
    value: EMPTY_BYTES,
  }));
}

function inMemory(store: Store, entry: Found): Uint8Array | undefined {
  return typeof entry === 'number' ? store.value(entry) : store.input.loaded.get(entry.main, entry.sub);
}

/** Returns COMPACTED or FUTURE_REVISION if `revision` is not readable. The compact revision itself is readable. */
export function revisionError(store: Store, revision: number, current: number): StoreError | undefined {
  if (revision > current) return new StoreError('FUTURE_REVISION');
  if (revision > 0 && revision < store.compactRevision) {
    return new StoreError('COMPACTED', undefined, { compactRevision: store.compactRevision });
  }
  return undefined;
}

/** Returns the exclusive end of a range, or undefined if it is unbounded. */
export function endOf(key: string, rangeEnd: string): string | undefined {
  if (rangeEnd === '') return `${key}\0`;
  return rangeEnd === '\0' ? undefined : rangeEnd;
}

/** Returns up to `limit` (0: all) live keys of a range, in key order. */
export function liveKeys({ keys }: Store, key: string, rangeEnd: string, limit: number): KeyId[] {
  if (rangeEnd === '') {
    const id = keys.findLive(key);
    return id === NO_KEY ? [] : [id];
  }
  const count = keys.live.count(key, endOf(key, rangeEnd));
  return taken(keys.live.cursor(key), limit === 0 ? count : Math.min(count, limit));
}

/** Returns the next `count` keys, which must exist. */
function taken(cursor: KeyCursor, count: number): KeyId[] {
  const found: KeyId[] = [];
  for (let i = 0; i < count; i++, cursor.next()) found.push(cursor.id);
  return found;
}

/** Returns the revision in `list` that was current at `main`, or undefined if the key did not exist then. */
export function versionAt(lists: RevisionLists, list: RevisionList, main: number): RevisionPair | undefined {
  const i = lists.lastAt(list, main);
  if (i < 0 || lists.isTombstone(list, i)) return undefined;
  return { main: lists.main(list, i), sub: lists.sub(list, i) };
}

/**
 * Returns the number of keys in a range at revision `at` (undefined: now). For an old revision it either undoes the
 * later changes from the current count or walks the range, whichever is shorter.
 */
export function countAt(store: Store, key: string, rangeEnd: string, at: number | undefined): number {
  const { keys, changes } = store;
  const end = endOf(key, rangeEnd);
  const now = keys.live.count(key, end);
  if (at === undefined) return now;
  const since = changes.positionOf(at + 1);
  if (changes.end - since > now + keys.dead.count(key, end)) return walkAt(store, key, end, at, 0).length;
  let count = now;
  for (let i = since; i < changes.end; i++) {
    const kind = changes.kind(i);
    if (kind === 'update' || !isWithin(keys.records, changes.key(i), key, end)) continue;
    count += kind === 'create' ? -1 : 1;
  }
  return count;
}

/** Reports whether the key is in [from, end). An undefined `end` means no upper bound. */
export function isWithin(records: KeyRecords, id: KeyId, from: string, end: string | undefined): boolean {
  return records.compare(from, id) <= 0 && (end === undefined || records.compare(end, id) > 0);
}

function gather(store: Store, request: RangeRequest, at: number | undefined, count: number): Found[] {
  const { key, rangeEnd } = request;
  if (count === 0) return [];
  const limit = isPlain(request) && request.limit > 0 ? request.limit + 1 : 0;
  if (at !== undefined) return walkAt(store, key, endOf(key, rangeEnd), at, limit);
  if (request.sortOrder === SortOrder.DESCEND && limit > 0 && limit < count) {
    return lastKeys(store, key, rangeEnd, limit);
  }
  return liveKeys(store, key, rangeEnd, request.sortOrder === SortOrder.DESCEND ? 0 : limit);
}

/**
 * Reports whether `limit` can be applied while gathering, because the result is a prefix of the keys in ascending order
 * or, at the newest revision, descending order. As in etcd, a sort target without an order sorts after the limit.
 */
export function isPlain(request: RangeRequest): boolean {
  if (hasFilter(request)) return false;
  if (request.sortOrder === SortOrder.NONE) return true;
  if (request.sortTarget !== SortTarget.KEY) return false;
  return request.sortOrder !== SortOrder.DESCEND || request.revision <= 0;
}

function oneKey({ keys }: Store, key: string, at: number | undefined): readonly Found[] {
  const id = keys.find(key);
  if (id === NO_KEY) return [];
  if (at === undefined) return keys.records.exists(id) ? [id] : [];
  const version = versionOf(keys, id, at);
  return version === undefined ? [] : [version];
}

/** Returns the version of a key at revision `at`. */
function versionOf({ records, lists }: Keys, id: KeyId, at: number): Found | undefined {
  if (records.exists(id) && records.modRevision(id) <= at) return id;
  return versionAt(lists, records.older(id), at);
}

/** Returns up to `limit` (0: all) keys of [from, end) that existed at `at`, in order. */
function walkAt({ keys }: Store, from: string, end: string | undefined, at: number, limit: number): Found[] {
  const { records } = keys;
  let living = keys.live.count(from, end);
  let gone = keys.dead.count(from, end);
  const live = keys.live.cursor(from);
  const dead = keys.dead.cursor(from);
  const found: Found[] = [];
  while (living + gone > 0) {
    const takesLiving = gone === 0 || (living > 0 && records.compareKeys(live.id, dead.id) < 0);
    const version = versionOf(keys, takesLiving ? live.id : dead.id, at);
    if (version !== undefined) {
      found.push(version);
      if (found.length === limit) break;
    }
    if (takesLiving) {
      live.next();
      living--;
    } else {
      dead.next();
      gone--;
    }
  }
  return found;
}

/** Returns the last `limit` live keys of the range, in ascending order. */
function lastKeys({ keys }: Store, key: string, rangeEnd: string, limit: number): KeyId[] {
  const end = endOf(key, rangeEnd);
  const stop = end === undefined ? keys.live.size : keys.live.rank(end);
  return taken(keys.live.cursorAt(stop - limit), limit);
}
