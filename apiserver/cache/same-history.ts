import { crc32 } from '../../base/crc32.ts';
import { StoreError } from '../../base/store-error.ts';
import { decodeKeyValue, type KeyValue } from '../../proto/gen/etcd.ts';
import { STORE_LIMITS } from '../store/limits.ts';
import { rangeOf } from '../store/object-store.ts';
import { pagesUnder } from '../store/pages.ts';
import { CACHE_LIMITS } from './limits.ts';
import { type Place, placeOfKey, type StoreSource } from './store-source.ts';

/** A cache's view of the store at one revision. */
export interface KnownState {
  readonly revision: number;
  readonly keyCount: number;
  /** Returns the revision that last wrote a key, or undefined if the key does not exist. */
  revisionAt(place: Place): number | undefined;
}

/** The latest write that a cache has seen. Its value may be large and long deleted, so only a checksum is kept. */
export type LastWrite = Pick<KeyValue, 'key' | 'modRevision'> & { readonly checksum: number };

export const lastWriteOf = ({ key, modRevision, value }: KeyValue): LastWrite => ({
  key,
  modRevision,
  checksum: crc32(value),
});

/**
 * Checks whether the store's history still leads through the state that a cache holds. A restore without a revision
 * bump, or a member forced into a new cluster, reuses revisions for other writes, and nothing in the protocol reports
 * that: cluster ID and term may stay, and the revision may already have passed the cache's. So this compares every key
 * and its revision as of the cache's revision, and the value of the last write. Errors: StoreError.
 */
export async function compareHistory(
  source: StoreSource,
  known: KnownState,
  { lastWrite, signal }: { readonly lastWrite: LastWrite | undefined; readonly signal: AbortSignal },
): Promise<'same' | 'changed' | 'compacted'> {
  const { kv, prefix } = source;
  const { revision } = known;
  const call = { signal, timeoutMs: STORE_LIMITS.callTimeoutMs, attemptTimeoutMs: STORE_LIMITS.attemptTimeoutMs };
  try {
    let count = 0;
    let hasLastWrite = false;
    const wanted = { revision, keysOnly: true, limit: CACHE_LIMITS.keysPerPage };
    for await (const page of pagesUnder(kv, prefix, wanted, call)) {
      for (const { key, modRevision } of page.values) {
        if (known.revisionAt(placeOfKey(source, key)) !== modRevision) return 'changed';
        hasLastWrite ||= key === lastWrite?.key && modRevision === lastWrite.modRevision;
      }
      count += page.values.length;
    }
    if (count !== known.keyCount) return 'changed';
    if (lastWrite === undefined || !hasLastWrite) return 'same';
    const [found] = (await kv.range(rangeOf({ key: lastWrite.key, revision }), call)).kvs;
    return found !== undefined && crc32(decodeKeyValue(found).value) === lastWrite.checksum ? 'same' : 'changed';
  } catch (error) {
    if (error instanceof StoreError && error.code === 'FUTURE_REVISION') return 'changed';
    if (error instanceof StoreError && error.code === 'COMPACTED') return 'compacted';
    throw error;
  }
}
