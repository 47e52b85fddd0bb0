import { compareBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import { type RangeRequest, SortOrder, SortTarget } from '../../proto/gen/etcd.ts';
import { parseKeyValue } from './key-value.ts';

/** The fields by which a Range filters and sorts. */
export interface Fields {
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly value: Uint8Array;
}

export interface Selection<T> {
  readonly items: readonly T[];
  /** Whether the limit left items out. */
  readonly more: boolean;
}

/** Filters, sorts and limits `items`, which are in key order. It calls `read` only if `usesFields` holds. */
export function select<T>(items: readonly T[], request: RangeRequest, read: (item: T) => Fields): Selection<T> {
  let chosen = hasFilter(request) ? items.filter((item) => passes(read(item), request)) : items;
  if (request.sortTarget !== SortTarget.KEY) chosen = sorted(chosen, request, read);
  else if (request.sortOrder === SortOrder.DESCEND) chosen = chosen.toReversed();
  const more = request.limit > 0 && chosen.length > request.limit;
  return { items: more ? chosen.slice(0, request.limit) : chosen, more };
}

/** Reports whether a request selects by anything but the keys. */
export function usesFields(request: RangeRequest): boolean {
  return hasFilter(request) || request.sortTarget !== SortTarget.KEY;
}

export function hasFilter(request: RangeRequest): boolean {
  return (
    request.minModRevision !== 0 ||
    request.maxModRevision !== 0 ||
    request.minCreateRevision !== 0 ||
    request.maxCreateRevision !== 0
  );
}

/** Returns the fields of an encoded KeyValue. */
export function fieldsOf(kv: Uint8Array): Fields {
  const fields = parseKeyValue(kv);
  if (fields === undefined) return { createRevision: 0, modRevision: 0, version: 0, value: EMPTY_BYTES };
  const { createRevision, modRevision, version } = fields;
  return { createRevision, modRevision, version, value: kv.subarray(fields.valueStart, fields.valueEnd) };
}

function passes({ modRevision, createRevision }: Fields, request: RangeRequest): boolean {
  return (
    (request.maxModRevision === 0 || modRevision <= request.maxModRevision) &&
    (request.minModRevision === 0 || modRevision >= request.minModRevision) &&
    (request.maxCreateRevision === 0 || createRevision <= request.maxCreateRevision) &&
    (request.minCreateRevision === 0 || createRevision >= request.minCreateRevision)
  );
}

/** Sorts by the request's target, ascending by default. Ties stay in key order. */
function sorted<T>(items: readonly T[], request: RangeRequest, read: (item: T) => Fields): readonly T[] {
  const sign = request.sortOrder === SortOrder.DESCEND ? -1 : 1;
  const sortable = items.map((item) => ({ item, fields: read(item) }));
  sortable.sort((a, b) => sign * compareBy(request.sortTarget, a.fields, b.fields));
  return sortable.map(({ item }) => item);
}

function compareBy(target: number, a: Fields, b: Fields): number {
  if (target === SortTarget.VERSION) return a.version - b.version;
  if (target === SortTarget.CREATE) return a.createRevision - b.createRevision;
  if (target === SortTarget.MOD) return a.modRevision - b.modRevision;
  return compareBytes(a.value, b.value);
}
