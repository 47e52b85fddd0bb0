import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { configMaps } from '../../../apiserver/api/core/config-map.ts';
import { CACHE_LIMITS } from '../../../apiserver/cache/limits.ts';
import { connectKvClient } from '../../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../../etcd-client/kv-client.ts';
import { startApi, type TestApi } from '../../apiserver/kit/api.ts';
import { type RealEtcd, startRealEtcd } from '../../kit/etcd.ts';

const MAPS = '/api/v1/namespaces/default/configmaps';
const map = (name: string) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { a: 'b' } });

describe('on a real etcd', { timeout: 180_000 }, () => {
  let folder: string;
  let etcd: RealEtcd;
  let kv: KvClient;
  let api: TestApi;
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'keelson-api-'));
    etcd = await startRealEtcd(folder);
    kv = connectKvClient({ endpoints: etcd.clientUrls });
    api = await startApi(kv);
  });
  after(async () => {
    await api?.close();
    await kv?.close();
    await etcd?.stop();
    await rm(folder, { recursive: true, force: true });
  });

  it('creates, rejects stale updates, lists and deletes', async () => {
    const created = await api.call('POST', MAPS, map('one'));
    assert.equal(created.status, 201, created.text);
    assert.equal((await api.call('POST', MAPS, map('one'))).status, 409);
    const updated = await api.call('PUT', `${MAPS}/one`, { ...created.json, data: { a: 'c' } });
    assert.equal(updated.status, 200);
    assert.equal((await api.call('PUT', `${MAPS}/one`, created.json)).status, 409);
    const list = await api.call('GET', MAPS);
    assert.deepEqual(list.json.items[0].data, { a: 'c' });
    assert.equal((await api.call('DELETE', `${MAPS}/one`)).status, 200);
    assert.equal((await api.call('GET', MAPS)).json.items.length, 0);
  });

  it('reads its own writes from the cache, despite other writers', async () => {
    for (let i = 0; i < 20; i++) {
      await api.call('POST', MAPS, map(`w${i}`));
      // Another resource moves the store's revision on without the cache seeing an event of its own.
      await api.call('POST', '/api/v1/namespaces', {
        apiVersion: 'v1',
        kind: 'Namespace',
        metadata: { name: `n${i}` },
      });
      assert.equal((await api.call('GET', MAPS)).json.items.length, i + 1);
    }
  });

  it('watches, resumes from before this server, and pages', async (t) => {
    const first = await api.call('GET', `${MAPS}?limit=7`);
    assert.equal(first.json.items.length, 7);
    const rest = await api.call('GET', `${MAPS}?continue=${first.json.metadata.continue}`);
    assert.equal(rest.json.items.length, 13);
    const version = first.json.items[0].metadata.resourceVersion;
    const second = await startApi(kv);
    t.after(() => second.close());
    const watch = await second.watch(`${MAPS}?watch=true&resourceVersion=${version}`);
    const seen: number[] = [];
    for (let i = 0; i < 19; i++) seen.push(Number((await watch.next()).object.metadata.resourceVersion));
    assert.deepEqual(
      seen,
      seen.toSorted((a, b) => a - b),
    );
    await second.call('DELETE', `${MAPS}/w0`);
    const deleted = await watch.next();
    assert.equal(deleted.type, 'DELETED');
    assert.deepEqual(deleted.object.data, { a: 'b' });
    watch.close();
  });

  it('serves evicted objects, and resumes a watch by name beside too long a history', async (t) => {
    const { resourceVersion } = (await api.call('POST', MAPS, map('watched'))).json.metadata;
    const changed = await api.call('PUT', `${MAPS}/watched`, { ...map('watched'), data: { a: 'c' } });
    await api.call('POST', MAPS, { ...map('large'), data: { a: '.'.repeat(200_000) } });
    const eviction = { ...CACHE_LIMITS, maxValuesBytes: 0, minEvictedBytes: 0 };
    const small = await startApi(kv, { cacheLimits: { eviction, limitBytes: 2 ** 20 } });
    t.after(() => small.close());
    const watch = await small.watch(
      `${MAPS}?watch=1&fieldSelector=metadata.name%3Dwatched&resourceVersion=${resourceVersion}`,
    );
    assert.deepEqual(await watch.next(), { type: 'MODIFIED', object: changed.json });
    await api.call('DELETE', `${MAPS}/watched`);
    assert.deepEqual((await watch.next()).object.data, { a: 'c' });
    watch.close();
    assert.equal((await small.call('GET', MAPS)).text, (await api.call('GET', MAPS)).text);
    assert.equal(small.registry.cache(configMaps, 'summaries').get('default', 'large')?.isSummary, true);
  });

  it('reports compacted history', async (t) => {
    const list = await api.call('GET', `${MAPS}?limit=2`);
    await api.call('POST', MAPS, map('more'));
    const { header } = await kv.compact({ revision: Number(list.json.metadata.resourceVersion) + 1, physical: true });
    assert.ok(header);
    const expired = await api.call('GET', `${MAPS}?continue=${list.json.metadata.continue}`);
    assert.equal(expired.status, 410, expired.text);
    assert.equal(
      (await api.call('GET', `${MAPS}?limit=2&continue=${expired.json.metadata.continue}`)).json.items.length,
      2,
    );
    const second = await startApi(kv);
    t.after(() => second.close());
    const watch = await second.watch(`${MAPS}?watch=true&resourceVersion=2`);
    assert.equal((await watch.next()).object.reason, 'Expired');
  });
});
