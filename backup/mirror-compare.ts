import { assert } from '../base/assert.ts';
import { compareBytes } from '../base/bytes.ts';
import type { CancelSignal } from '../base/cancel.ts';
import { StoreError } from '../base/store-error.ts';
import type { KvClient } from '../etcd-client/kv-client.ts';
import { decodeKeyValue, EMPTY_RANGE_REQUEST, type KeyValue } from '../proto/gen/etcd.ts';
import type { Machine } from '../storage/machine/machine.ts';
import { MIRROR_LIMITS } from './limits.ts';

/**
 * Compares every key of a copy, which must not change meanwhile, with the store at the copy's revision. Returns the
 * reason why the copy cannot continue, if there is one. Neither the cluster id nor the revision reveals a restore from
 * a snapshot, and HashKV depends on each side's compactions. Errors: StoreError.
 */
export async function compareWithStore(copy: Machine, kv: KvClient, signal: CancelSignal): Promise<string | undefined> {
  const { revision } = copy;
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
export async function findDifference(copy: Machine, kv: KvClient, signal: CancelSignal): Promise<string | undefined> {
  for (const { key, rangeEnd, kvs } of pagesOf(copy)) {
    const { revision } = copy;
    // etcd counts all keys of a range, so each request covers only one page.
    const request = { ...EMPTY_RANGE_REQUEST, key, rangeEnd, revision, limit: kvs.length + 1 };
    const theirs = (await kv.range(request, { timeoutMs: MIRROR_LIMITS.callMs, signal })).kvs;
    const isEqual = theirs.length === kvs.length && theirs.every((bytes, i) => isSame(decodeKeyValue(bytes), kvs[i]));
    if (!isEqual) return `the store has other keys or values at revision ${revision}: it was restored or replaced`;
  }
  return undefined;
}

/** The current keys of the range [key, rangeEnd). */
interface Page {
  readonly key: string;
  readonly rangeEnd: string;
  readonly kvs: readonly KeyValue[];
}

/** Yields a machine's current keys in pages whose ranges cover all possible keys. */
export function* pagesOf(machine: Machine): Generator<Page, void> {
  for (let key = '\0'; ; ) {
    const all = read(machine, { key, rangeEnd: '\0', limit: MIRROR_LIMITS.pageKeys + 1 });
    let sizeBytes = 0;
    const end = all.findIndex((bytes, i) => {
      sizeBytes += bytes.length;
      return i === MIRROR_LIMITS.pageKeys || (i > 0 && sizeBytes > MIRROR_LIMITS.pageBytes);
    });
    const next = all[end];
    const rangeEnd = next === undefined ? '\0' : decodeKeyValue(next).key;
    // The machine may move its values while the caller waits.
    const kvs = all.slice(0, next && end).map((bytes) => decodeKeyValue(Buffer.from(bytes)));
    yield { key, rangeEnd, kvs };
    if (next === undefined) return;
    key = rangeEnd;
  }
}

/** Returns the current version of a key. */
export function keyOf(machine: Machine, key: string): KeyValue | undefined {
  const [bytes] = read(machine, { key, rangeEnd: '', limit: 1 });
  return bytes && decodeKeyValue(bytes);
}

/** Reports whether two versions of a key are equal in all fields. */
export function isSame(a: KeyValue, b: KeyValue | undefined): boolean {
  const fields = ['key', 'createRevision', 'modRevision', 'version', 'lease'] as const;
  return b !== undefined && fields.every((field) => a[field] === b[field]) && compareBytes(a.value, b.value) === 0;
}

function read(machine: Machine, range: { key: string; rangeEnd: string; limit: number }): readonly Uint8Array[] {
  const answer = machine.range({ ...EMPTY_RANGE_REQUEST, ...range });
  assert(answer.type === 'ready', 'a machine holds its current values');
  return answer.kvs;
}
