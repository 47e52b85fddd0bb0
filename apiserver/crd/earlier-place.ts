import { prefixEnd } from '../../base/bytes.ts';
import { decodeKeyValue, EMPTY_PUT_REQUEST, type KeyValue } from '../../proto/gen/etcd.ts';
import { CRD_STORAGE_PATH } from '../api/apiextensions/custom-resource-definition.ts';
import { withKeys } from '../scheme/pending-key.ts';
import { resourcePrefix, type Stored } from '../store/keys.ts';
import { STORE_LIMITS } from '../store/limits.ts';
import { type ObjectStore, rangeOf, type StoreCall, valueBuffer } from '../store/object-store.ts';

/** The storage path that earlier Keelson versions used for CustomResourceDefinitions. kube-apiserver never uses it. */
const EARLIER: Stored = { storagePath: 'customresourcedefinitions', scope: 'Cluster' };
const PRESENT: Stored = { storagePath: CRD_STORAGE_PATH, scope: 'Cluster' };
const CALL: StoreCall = { resource: { group: 'apiextensions.k8s.io', resource: 'customresourcedefinitions' } };

/**
 * Copies the CustomResourceDefinitions that an earlier version stored under another prefix to the current one. Each is
 * copied once, so that a later deletion is not undone. The originals stay. Safe to run on several servers
 * concurrently. Those that cannot be decrypted are skipped and reported to `onUnreadable`. Errors: ApiError, StoreError.
 */
export async function copyEarlierCrds(store: ObjectStore, onUnreadable: (error: unknown) => void): Promise<void> {
  const from = resourcePrefix(store.prefix, EARLIER);
  const to = resourcePrefix(store.prefix, PRESENT);
  // Each copy is recorded by name, with the revision that created it. The records are not encrypted, because they
  // outlive keys.
  const notes = `/keelson${store.prefix}/copied-crds/`;
  const copied = new Map<string, string>();
  for await (const { key, value } of valuesBelow(store, notes))
    copied.set(key.slice(notes.length), valueBuffer({ value }).toString());
  for await (const stored of valuesBelow(store, from)) {
    const name = stored.key.slice(from.length);
    const origin = String(stored.createRevision);
    if (copied.get(name) === origin) continue;
    let value: Buffer;
    try {
      value = await withKeys(() => store.reveal(CALL.resource, stored.key, valueBuffer(stored)));
    } catch (error) {
      onUnreadable(error);
      continue;
    }
    // If it already exists, another server copied it or it was recreated.
    await store.create(to + name, value, 0, CALL);
    const note = { ...EMPTY_PUT_REQUEST, key: notes + name, value: Buffer.from(origin) };
    await store.kv.put(note, { timeoutMs: STORE_LIMITS.callTimeoutMs });
  }
}

/** Yields the raw stored values, a page at a time. */
async function* valuesBelow({ kv }: ObjectStore, prefix: string): AsyncGenerator<KeyValue> {
  for (let key = prefix; ; ) {
    const request = rangeOf({ key, rangeEnd: prefixEnd(prefix), limit: STORE_LIMITS.pageObjects });
    const { kvs, more } = await kv.range(request, { timeoutMs: STORE_LIMITS.callTimeoutMs });
    for (const bytes of kvs) {
      const found = decodeKeyValue(bytes);
      key = `${found.key}\0`;
      yield found;
    }
    if (!more || kvs.length === 0) return;
  }
}
