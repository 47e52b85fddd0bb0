import assert from 'node:assert/strict';
import { it } from 'node:test';
import { configMaps } from '../../../apiserver/api/core/config-map.ts';
import { pods } from '../../../apiserver/api/core/pod-kind.ts';
import type { KubeObject } from '../../../apiserver/scheme/json.ts';
import { makeRegistry, startApi } from '../kit/api.ts';
import { MemoryKv } from '../kit/memory-kv.ts';

/** A registry whose cache holds the object `a` with `round: 0`, and another one that writes to the same store. */
async function twoServers() {
  const kv = new MemoryKv();
  const [ours, theirs] = [makeRegistry(kv), makeRegistry(kv)];
  await ours.registry.create(configMaps, 'ns', round(0));
  // From then on it follows the store.
  await ours.registry.cache(configMaps).waitFresh();
  const close = (): void => {
    ours.caches.close();
    theirs.caches.close();
  };
  return { kv, ours: ours.registry, theirs: theirs.registry, close };
}

const round = (n: number): KubeObject => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'a' },
  data: { round: String(n) },
});
const roundOf = (object: KubeObject | undefined): string => String(object?.['data']?.['round' as never]);

it('an update takes the object from the watch cache and does not read the store', async () => {
  const { kv, ours, close } = await twoServers();
  const before = kv.ranges;
  const { object } = await ours.update(configMaps, 'ns', 'a', () => round(1));
  assert.equal(roundOf(object), '1');
  assert.equal(kv.ranges, before);
  close();
});

it('an update is recomputed when the cache is stale, whatever the outcome for the old object', async () => {
  const { kv, ours, theirs, close } = await twoServers();
  kv.stallWatches();
  await theirs.update(configMaps, 'ns', 'a', () => round(1));

  const seen: string[] = [];
  const next = (current: KubeObject | undefined): KubeObject => {
    seen.push(roundOf(current));
    return round(Number(roundOf(current)) + 1);
  };
  assert.equal(roundOf((await ours.update(configMaps, 'ns', 'a', next)).object), '2', 'a write');
  assert.deepEqual(seen, ['0', '1']);

  const { object } = await ours.update(configMaps, 'ns', 'a', () => round(0));
  assert.equal(roundOf(object), '0', 'a change that the old object has already');
  assert.equal(roundOf(await theirs.get(configMaps, 'ns', 'a')), '0');

  await theirs.update(configMaps, 'ns', 'a', () => round(7));
  const refusing = (current: KubeObject | undefined): KubeObject => {
    if (roundOf(current) === '0') throw new RangeError('not yet');
    return round(8);
  };
  assert.equal(roundOf((await ours.update(configMaps, 'ns', 'a', refusing)).object), '8', 'a refusal');

  await theirs.delete(configMaps, 'ns', 'a');
  await assert.rejects(
    ours.update(configMaps, 'ns', 'a', () => round(9)),
    { code: 404 },
  );
  close();
});

it('a rejection and a no-op update are final when the store has the same object', async () => {
  const { ours, close } = await twoServers();
  const before = await ours.get(configMaps, 'ns', 'a');
  const { object } = await ours.update(configMaps, 'ns', 'a', (current) => current as KubeObject);
  assert.equal(object.metadata?.resourceVersion, before.metadata?.resourceVersion);
  let calls = 0;
  const refusing = (): KubeObject => {
    calls++;
    throw new RangeError('never');
  };
  await assert.rejects(ours.update(configMaps, 'ns', 'a', refusing), RangeError);
  assert.equal(calls, 1);
  close();
});

it('a binding does not read the store, and fails if the cached Pod is gone', async (t) => {
  const kv = new MemoryKv();
  const { catalog, registry, call, close } = await startApi(kv);
  t.after(close);
  catalog.replace([], [pods]);
  const path = '/api/v1/namespaces/ns/pods';
  const bind = async (name: string): Promise<number> =>
    (await call('POST', `${path}/${name}/binding`, { metadata: { name }, target: { name: 'node' } })).status;
  for (const name of ['a', 'b'])
    await call('POST', path, { metadata: { name }, spec: { containers: [{ name: 'main', image: 'x' }] } });
  await registry.cache(pods).waitFresh();
  kv.stallWatches();
  const before = kv.ranges;
  assert.equal(await bind('a'), 201);
  assert.equal(kv.ranges, before);
  assert.equal(await bind('a'), 409);
  await call('DELETE', `${path}/b`);
  assert.equal(await bind('b'), 404);
});
