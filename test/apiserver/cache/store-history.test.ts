import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configMaps } from '../../../apiserver/api/core/config-map.ts';
import { ApiError } from '../../../apiserver/errors.ts';
import { startCluster } from '../../../embed/start-cluster.ts';
import { connectKvClient } from '../../../etcd-client/grpc-client.ts';
import { EMPTY_DELETE_RANGE_REQUEST, EMPTY_PUT_REQUEST } from '../../../proto/gen/etcd.ts';
import { makeRegistry } from '../kit/api.ts';

/** A real store, because it still serves the event of its compacted revision, but without the previous value. */

const TYPES = ['ADDED', 'MODIFIED', 'DELETED', 'ADDED', 'MODIFIED', 'MODIFIED', 'DELETED'] as const;
const key = '/registry/configmaps/ns/a';
const value = Buffer.from('{"kind":"ConfigMap","apiVersion":"v1","metadata":{"name":"a","namespace":"ns"}}');

test('a watch from before a cache gets the true events or 410, wherever the store was compacted', async (t) => {
  const cluster = await startCluster({ nodes: 0 });
  const kv = connectKvClient({ endpoints: cluster.etcdEndpoints });
  t.after(() => kv.close().then(() => cluster.stop()));
  const revisions: number[] = [];
  for (const type of TYPES) {
    const { header } = await (type === 'DELETED'
      ? kv.deleteRange({ ...EMPTY_DELETE_RANGE_REQUEST, key })
      : kv.put({ ...EMPTY_PUT_REQUEST, key, value }));
    revisions.push(header?.revision ?? 0);
  }
  const events = TYPES.map((type, i) => `${type} a@${revisions[i]}`);

  async function readAfter(revision: number): Promise<readonly string[] | number> {
    const { registry, caches } = makeRegistry(kv);
    try {
      const cache = registry.cache(configMaps);
      await cache.ready();
      return (await cache.storeHistory(revision)).events
        .filter(({ object }) => object.namespace === 'ns')
        .map(({ type, object }) => {
          const { name, resourceVersion } = JSON.parse(String(object.bytes)).metadata;
          return `${type} ${name}@${resourceVersion}`;
        });
    } catch (error) {
      if (error instanceof ApiError) return error.code;
      throw error;
    } finally {
      caches.close();
    }
  }

  for (const [i, revision] of revisions.entries()) {
    await kv.compact({ revision, physical: true });
    assert.deepEqual(await readAfter(revision - 1), TYPES[i] === 'ADDED' ? events.slice(i) : 410, events[i]);
    assert.deepEqual(await readAfter(revision), events.slice(i + 1), events[i]);
  }
});
