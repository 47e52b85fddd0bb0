import {
  type Compare,
  CompareTarget,
  type DeleteRangeRequest,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  SortTarget,
  type TxnRequest,
} from '../../proto/gen/etcd.ts';
import { type KeyId, NO_KEY } from './key-records.ts';
import { MVCC_LIMITS as LIMITS } from './limits.ts';
import { countAt, endOf, isPlain } from './range.ts';
import { usesFields } from './select.ts';
import type { Store } from './store.ts';

/** The fields of an encoded KeyValue besides its key and value. */
const FIELD_BYTES = 32;

/**
 * Estimates the memory that an operation and its encoded response would take now, without allocating any. A value that
 * is not cached counts twice. It leaves out the values of old revisions, whose size only the backend knows.
 */
export function responseBytes(store: Store, { request }: RequestOp): number {
  switch (request?.case) {
    case 'requestRange':
      return ofRange(store, request.requestRange);
    case 'requestPut':
      return ofPut(store, request.requestPut);
    case 'requestDeleteRange':
      return ofDelete(store, request.requestDeleteRange);
    case 'requestTxn':
      return ofTxn(store, request.requestTxn);
    case undefined:
      return 0;
  }
}

function ofRange(store: Store, request: RangeRequest): number {
  const { key, rangeEnd, limit, revision, keysOnly } = request;
  if (request.countOnly) return 0;
  if (rangeEnd === '') return ofKey(store, key);
  const live = store.keys.live.count(key, endOf(key, rangeEnd));
  const isOld = revision > 0 && revision >= store.compactRevision && revision < store.revision;
  const isPage = limit > 0 && isPlain(request);
  const count = isOld && !isPage ? countAt(store, key, rangeEnd, revision) : live;
  const visited = isPage ? Math.min(limit + 1, count) : count;
  const readsAll = request.sortTarget === SortTarget.VALUE || (isOld && usesFields(request));
  const { totalBytes, largestBytes } = sizesFrom(store, key, {
    count: Math.min(visited, live),
    keysOnly: keysOnly && !readsAll,
  });
  const sentBytes = limit > 0 && !readsAll ? Math.min(totalBytes, limit * largestBytes) : totalBytes;
  return sentBytes + visited * (isPlain(request) && !keysOnly ? 1 : 1.5) * LIMITS.readKeyBytes;
}

function ofPut(store: Store, { key, prevKv, ignoreValue }: PutRequest): number {
  return prevKv || ignoreValue ? ofKey(store, key) : 0;
}

function ofDelete(store: Store, { key, rangeEnd, prevKv }: DeleteRangeRequest): number {
  if (rangeEnd === '') return prevKv ? ofKey(store, key) : 0;
  const count = store.keys.live.count(key, endOf(key, rangeEnd));
  return sizesFrom(store, key, { count, keysOnly: !prevKv }).totalBytes + count * LIMITS.deletedKeyBytes;
}

function ofTxn(store: Store, { compare, success, failure }: TxnRequest): number {
  let bytes = Math.max(ofOps(store, success), ofOps(store, failure));
  for (const each of compare) if (each.target === CompareTarget.VALUE) bytes += ofCompare(store, each);
  return bytes;
}

/** Counts cached values too, because other members may have to load them. */
function ofCompare(store: Store, { key, rangeEnd }: Compare): number {
  const count = store.keys.live.count(key, endOf(key, rangeEnd));
  return sizesFrom(store, key, { count, keysOnly: false }).totalBytes;
}

function ofOps(store: Store, ops: readonly RequestOp[]): number {
  let bytes = 0;
  for (const op of ops) bytes += responseBytes(store, op);
  return bytes;
}

function ofKey(store: Store, key: string): number {
  const id = store.keys.findLive(key);
  return id === NO_KEY ? 0 : ofValue(store, id);
}

function ofValue({ keys, slabs }: Store, id: KeyId): number {
  return (slabs.isCached(id) ? 1 : 2) * keys.records.length(id);
}

/** Returns the memory of the `count` live keys from `key` on. */
function sizesFrom(
  store: Store,
  key: string,
  { count, keysOnly }: { readonly count: number; readonly keysOnly: boolean },
): { readonly totalBytes: number; readonly largestBytes: number } {
  const { live, records } = store.keys;
  let totalBytes = 0;
  let largestBytes = 0;
  const cursor = live.cursor(key);
  for (let i = 0; i < count; i++, cursor.next()) {
    const bytes = keysOnly ? records.nameLength(cursor.id) + FIELD_BYTES : ofValue(store, cursor.id);
    totalBytes += bytes;
    largestBytes = Math.max(largestBytes, bytes);
  }
  return { totalBytes, largestBytes };
}
