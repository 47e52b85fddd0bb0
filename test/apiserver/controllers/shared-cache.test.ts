import assert from 'node:assert/strict';
import { it } from 'node:test';
import { configMaps } from '../../../apiserver/api/core/config-map.ts';
import { SharedCache } from '../../../apiserver/controller-runner/shared-cache.ts';
import { makeRegistry } from '../kit/api.ts';
import { MemoryKv } from '../kit/memory-kv.ts';

/** A stored object that the owner with this uid controls; '': that no owner does. */
function stored(name: string, uid: string, namespace = 'ns'): Buffer {
  const owner = { apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid, controller: true };
  const metadata = { name, namespace, ...(uid !== '' && { ownerReferences: [owner] }) };
  return Buffer.from(JSON.stringify({ kind: 'ConfigMap', apiVersion: 'v1', metadata }));
}

const key = (name: string): string => `/registry/configmaps/ns/${name}`;

it('knows the owners of objects that were there before it, also when its cache was filled later', {
  timeout: 10_000,
}, async () => {
  for (const isFilledFirst of [true, false]) {
    const kv = new MemoryKv();
    kv.put1(key('old'), stored('old', 'u1'));
    kv.put1(key('free'), stored('free', ''));
    const { registry, caches } = makeRegistry(kv);
    const cache = registry.cache(configMaps);
    if (isFilledFirst) await cache.ready();
    const shared = new SharedCache(configMaps, cache);
    const owned = (uid: string): readonly (string | undefined)[] =>
      shared.controlledBy({ metadata: { namespace: 'ns', uid } }).map(({ metadata }) => metadata.name);
    await cache.ready();
    assert.deepEqual(owned('u1'), ['old']);
    assert.equal(shared.orphans('ns').length, 1);
    kv.put1(key('new'), stored('new', 'u1'));
    kv.put1(key('old'), stored('old', 'u2'));
    await cache.waitFresh();
    assert.deepEqual([owned('u1'), owned('u2')], [['new'], ['old']]);
    caches.close();
  }
});

it('keeps the objects of another namespace away from owners, whatever uid they name', async (t) => {
  const kv = new MemoryKv();
  for (const [i, uid] of ['u1', 'ns', 'ns/', 'ns/u1'].entries())
    kv.put1(`/registry/configmaps/other/m${i}`, stored(`m${i}`, uid, 'other'));
  const { registry, caches } = makeRegistry(kv);
  t.after(() => caches.close());
  const shared = new SharedCache(configMaps, registry.cache(configMaps));
  await shared.cache.ready();
  assert.equal(shared.list().length, 4);
  assert.deepEqual([shared.controlledBy({ metadata: { namespace: 'ns', uid: 'u1' } }), shared.orphans('ns')], [[], []]);
});

it('notifies the other listeners when one fails', async (t) => {
  const kv = new MemoryKv();
  const { registry, caches } = makeRegistry(kv);
  t.after(() => caches.close());
  const shared = new SharedCache(configMaps, registry.cache(configMaps));
  await shared.cache.ready();
  const seen: unknown[] = [];
  shared.listen(() => assert.fail('a faulty controller'));
  shared.listen(({ now }) => seen.push(now?.metadata.name));
  for (const name of ['a', 'b']) kv.put1(key(name), stored(name, ''));
  await shared.cache.waitFresh();
  assert.deepEqual(seen, ['a', 'b']);
});

it('reports another object with the same name as a deletion and a creation', async (t) => {
  const kv = new MemoryKv();
  const { registry, caches } = makeRegistry(kv);
  t.after(() => caches.close());
  const shared = new SharedCache(configMaps, registry.cache(configMaps));
  await shared.cache.ready();
  const seen: string[] = [];
  shared.listen(({ before, now }) => seen.push(`${before?.metadata.uid ?? ''}>${now?.metadata.uid ?? ''}`));
  for (const uid of ['u1', 'u1', 'u2']) {
    const metadata = { name: 'a', namespace: 'ns', uid };
    kv.put1(key('a'), Buffer.from(JSON.stringify({ kind: 'ConfigMap', apiVersion: 'v1', metadata })));
  }
  await shared.cache.waitFresh();
  assert.deepEqual(seen, ['>u1', 'u1>u1', 'u1>', '>u2']);
});
