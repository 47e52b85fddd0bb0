import { pagesUnder } from '../../apiserver/store/pages.ts';
import { utf8Bytes, utf8Text } from '../../base/bytes.ts';
import type { CallOptions, KvClient } from '../../etcd-client/kv-client.ts';
import {
  decodeKeyValue,
  EMPTY_DELETE_RANGE_REQUEST,
  EMPTY_PUT_REQUEST,
  EMPTY_RANGE_REQUEST,
} from '../../proto/gen/etcd.ts';

/** API servers record their other stores in the main one, where `keelson status` finds them. */
const RECORDS = '/keelson-stores/';

export interface RecordedStore {
  readonly endpoints: readonly string[];
  /** Names as kubectl has them, such as `leases.coordination.k8s.io`. */
  readonly resources: readonly string[];
}

/** Replaces the record for a key prefix, and returns the previous one. Errors: StoreError. */
export async function recordStores(
  kv: KvClient,
  { prefix, stores }: { readonly prefix: string; readonly stores: readonly RecordedStore[] },
  call: CallOptions,
): Promise<readonly RecordedStore[]> {
  const key = RECORDS + encodeURIComponent(prefix);
  const { kvs } = await kv.range({ ...EMPTY_RANGE_REQUEST, key }, call);
  const before = kvs.flatMap((bytes) => parsed(decodeKeyValue(bytes).value));
  const text = JSON.stringify(stores);
  if (text === JSON.stringify(before)) return before;
  if (stores.length === 0) await kv.deleteRange({ ...EMPTY_DELETE_RANGE_REQUEST, key }, call);
  else await kv.put({ ...EMPTY_PUT_REQUEST, key, value: utf8Bytes(text) }, call);
  return before;
}

/** Returns the other stores of all key prefixes. Errors: StoreError. */
export async function recordedStores(kv: KvClient, call: CallOptions): Promise<readonly RecordedStore[]> {
  const stores: RecordedStore[] = [];
  for await (const { values } of pagesUnder(kv, RECORDS, {}, call))
    stores.push(...values.flatMap(({ value }) => parsed(value)));
  return stores;
}

/** Returns the stores in a record, or none if the value is malformed. */
function parsed(value: Uint8Array): readonly RecordedStore[] {
  try {
    return (JSON.parse(utf8Text(value)) as readonly RecordedStore[]).map(({ endpoints, resources }) => ({
      endpoints: endpoints.map(String),
      resources: resources.map(String),
    }));
  } catch {
    return [];
  }
}
