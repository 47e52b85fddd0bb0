import { compareBytes } from '../base/bytes.ts';
import type { CancelSignal } from '../base/cancel.ts';
import { StoreError } from '../base/store-error.ts';
import type { KvClient } from '../etcd-client/kv-client.ts';
import type { LocalStore } from '../member/clients/planned-reads.ts';
import { decodeKeyValue, EMPTY_RANGE_REQUEST, type KeyValue, type RangeRequest } from '../proto/gen/etcd.ts';
import type { Machine } from '../storage/machine/machine.ts';
import { MIRROR_LIMITS } from './limits.ts';

const ALL_KEYS = { key: '\0', rangeEnd: '\0' };

/**
 * Compares every key of a copy, which must not change meanwhile, with the store at the copy's revision. Returns the
 * reason why the copy cannot continue, if there is one. Neither the cluster id nor the revision reveals a restore from
 * a snapshot, and HashKV depends on each side's compactions. Errors: StoreError.
 */
export async function compareWithStore(
  copy: LocalStore,
  kv: KvClient,
  signal: CancelSignal,
): Promise<string | undefined> {
  const { revision } = copy.machine;
  try {
    return await findDifference(copy, kv, signal);
  } catch (error) {
    if (error instanceof StoreError && error.code === 'COMPACTED')
      return `the store has compacted revision ${revision}`;
    throw error;
  }
}

/**
 * Compares each page of a copy with the store at the revision at which the page is read, so the copy may go on
 * following the store. Errors: StoreError, also COMPACTED.
 */
export async function findDifference(
  copy: LocalStore,
  kv: KvClient,
  signal: CancelSignal,
): Promise<string | undefined> {
  for await (const { key, rangeEnd, revision, kvs } of pagesOf(copy)) {
    // etcd counts all keys of a range, so each request covers only one page.
    const request = { ...EMPTY_RANGE_REQUEST, key, rangeEnd, revision, limit: kvs.length + 1 };
    const theirs = (await kv.range(request, { timeoutMs: MIRROR_LIMITS.callMs, signal })).kvs;
    const isEqual = theirs.length === kvs.length && theirs.every((bytes, i) => isSame(decodeKeyValue(bytes), kvs[i]));
    if (!isEqual) return `the store has other keys or values at revision ${revision}: it was restored or replaced`;
  }
  return undefined;
}

/** The keys of the range [key, rangeEnd) at a revision. */
interface Page {
  readonly key: string;
  readonly rangeEnd: string;
  readonly revision: number;
  readonly kvs: readonly KeyValue[];
}

/** Yields a store's current keys in pages whose ranges cover all possible keys. */
export async function* pagesOf(store: LocalStore, range = ALL_KEYS): AsyncGenerator<Page, void> {
  for (let { key } = range; ; ) {
    const { kvs: encoded, more, revision } = await store.range(pageFrom(store.machine, { ...range, key }));
    const kvs = encoded.map((bytes) => decodeKeyValue(bytes));
    const rangeEnd = more ? `${kvs.at(-1)?.key}\0` : range.rangeEnd;
    yield { key, rangeEnd, revision, kvs };
    if (!more) return;
    key = rangeEnd;
  }
}

function pageFrom(machine: Machine, range: typeof ALL_KEYS): RangeRequest {
  for (let limit: number = MIRROR_LIMITS.pageKeys; ; limit = Math.floor(limit / 2)) {
    const requestRange = { ...EMPTY_RANGE_REQUEST, ...range, limit };
    const bytes = machine.responseBytes({ request: { case: 'requestRange', requestRange } });
    if (limit === 1 || bytes <= MIRROR_LIMITS.pageBytes) return requestRange;
  }
}

/** Returns the current version of a key. */
export async function keyOf(store: LocalStore, key: string): Promise<KeyValue | undefined> {
  const [bytes] = (await store.range({ ...EMPTY_RANGE_REQUEST, key })).kvs;
  return bytes && decodeKeyValue(bytes);
}

/** Reports whether two versions of a key are equal in all fields. */
export function isSame(a: KeyValue, b: KeyValue | undefined): boolean {
  const fields = ['key', 'createRevision', 'modRevision', 'version', 'lease'] as const;
  return b !== undefined && fields.every((field) => a[field] === b[field]) && compareBytes(a.value, b.value) === 0;
}
