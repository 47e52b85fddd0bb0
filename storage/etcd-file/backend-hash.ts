import { utf8Text } from '../../base/bytes.ts';
import { Crc32cStream } from '../../base/crc32c-stream.ts';
import type { ViewReader } from '../backend/backend.ts';
import type { BoltBucket } from './bolt-writer.ts';
import { ETCD_META } from './buckets.ts';
import { etcdBuckets } from './export.ts';

/** Rows that can differ between members with the same state: the applied position and the storage version. */
const NOT_STATE: ReadonlySet<string> = new Set([ETCD_META.consistentIndex, ETCD_META.term, ETCD_META.storageVersion]);

/** Responds with the `backendHash` of its view. */
export const BACKEND_HASH_READER: ViewReader<undefined, undefined, number> = {
  module: import.meta.url,
  name: 'BACKEND_HASH_READER',
  start: (view) => async () => backendHash(await etcdBuckets(view)),
};

/**
 * Returns the CRC-32C of every bucket name, key and value in order, except the `meta` rows in NOT_STATE.
 * Source: etcd's Hash call, server/storage/backend/backend.go.
 */
export async function backendHash(buckets: readonly Pick<BoltBucket, 'name' | 'rows'>[]): Promise<number> {
  const hash = new Crc32cStream();
  for (const { name, rows } of buckets) {
    const isMeta = utf8Text(name) === 'meta';
    hash.add(name);
    for await (const batch of rows()) {
      for (const { key, value } of batch) {
        if (isMeta && NOT_STATE.has(utf8Text(key))) continue;
        hash.add(key);
        hash.add(value);
      }
    }
  }
  return hash.value();
}
