import { prefixEnd } from '../../base/bytes.ts';
import type { CallOptions, KvClient } from '../../etcd-client/kv-client.ts';
import { decodeKeyValue, type KeyValue, type RangeRequest } from '../../proto/gen/etcd.ts';
import { STORE_LIMITS } from './limits.ts';
import { rangeOf } from './object-store.ts';

/**
 * Reads all keys with a prefix in order, a page at a time, as of one revision: the requested one, or the current one.
 * Values are not decrypted. Errors: StoreError.
 */
export async function* pagesUnder(
  kv: Pick<KvClient, 'range'>,
  prefix: string,
  wanted: Partial<Pick<RangeRequest, 'revision' | 'keysOnly' | 'limit'>> = {},
  call: CallOptions = { timeoutMs: STORE_LIMITS.callTimeoutMs },
): AsyncGenerator<{ readonly values: readonly KeyValue[]; readonly revision: number }> {
  const rangeEnd = prefixEnd(prefix);
  let revision = wanted.revision ?? 0;
  const maxObjects = wanted.limit ?? STORE_LIMITS.pageObjects;
  const read = (key: string, fitting: number): ReturnType<KvClient['range']> => {
    const limit = wanted.keysOnly ? maxObjects : Math.min(maxObjects, fitting);
    return kv.range(rangeOf({ ...wanted, key, rangeEnd, revision, limit }), { ...call, isPage: true });
  };
  let reading: ReturnType<typeof read> | undefined = read(prefix, STORE_LIMITS.firstPageObjects);
  while (reading !== undefined) {
    const page: Awaited<typeof reading> = await reading;
    if (revision === 0) revision = page.header?.revision ?? 0;
    const values = page.kvs.map((bytes) => decodeKeyValue(bytes));
    const last = values.at(-1);
    const fitting = nextPageLimit(page.kvs.map(({ length }) => length));
    // The store reads the next page while the caller processes this one. A caller that stops does not see its failure.
    reading = page.more && last !== undefined ? read(`${last.key}\0`, fitting) : undefined;
    reading?.catch(() => undefined);
    yield { values, revision };
  }
}

/** Returns how many objects to read after a page whose objects had these sizes. */
export function nextPageLimit(sizes: readonly number[]): number {
  const { pageBytes, pageGrowth, pageObjects } = STORE_LIMITS;
  const sizeBytes = sizes.reduce((sum, size) => sum + size, 0);
  const fitting = Math.floor(sizes.length * Math.min(pageGrowth, pageBytes / sizeBytes));
  return Math.max(1, Math.min(fitting, pageObjects));
}
