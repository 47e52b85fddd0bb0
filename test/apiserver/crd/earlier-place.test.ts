import assert from 'node:assert/strict';
import { test } from 'node:test';
import { copyEarlierCrds } from '../../../apiserver/crd/earlier-place.ts';
import { TransformError } from '../../../apiserver/store/encryption/transformer.ts';
import { ObjectStore } from '../../../apiserver/store/object-store.ts';
import { ManualClock } from '../kit/manual-clock.ts';
import { MemoryKv } from '../kit/memory-kv.ts';

const OLD = '/registry/customresourcedefinitions/';
const NEW = '/registry/apiextensions.k8s.io/customresourcedefinitions/';
const CALL = { resource: { group: 'apiextensions.k8s.io', resource: 'customresourcedefinitions' } };
const clock = new ManualClock(0);

async function namesIn(store: ObjectStore): Promise<readonly string[]> {
  return (await store.list(NEW, {}, CALL)).items.map(({ key }) => key.slice(NEW.length));
}

test('CRDs of an earlier version are copied to where Kubernetes has them, each one once', async () => {
  const store = new ObjectStore(new MemoryKv(), { clock });
  const copy = (): Promise<void> => copyEarlierCrds(store, (error) => assert.fail(String(error)));
  await copy();
  assert.deepEqual(await namesIn(store), []);

  for (const name of ['a', 'b']) await store.create(OLD + name, Buffer.from(name), 0, CALL);
  await Promise.all([copy(), copy()]);
  assert.deepEqual(await namesIn(store), ['a', 'b']);
  const { value } = await store.get(`${NEW}a`, CALL);
  assert.equal(String(value?.value), 'a');

  await store.delete(`${NEW}a`, value?.revision ?? 0, CALL);
  await store.create(`${OLD}c`, Buffer.from('c'), 0, CALL); // by a server of the earlier version
  await copy();
  assert.deepEqual(await namesIn(store), ['b', 'c']);
  assert.equal((await store.list(OLD, {}, CALL)).count, 3, 'the earlier version still has its own');
});

test('earlier CRDs that can no longer be decrypted do not prevent a server from starting', async () => {
  const kv = new MemoryKv();
  const store = new ObjectStore(kv, { clock });
  await store.create(`${OLD}a`, Buffer.from('a'), 0, CALL);
  await copyEarlierCrds(store, (error) => assert.fail(String(error)));
  await store.create(`${OLD}b`, Buffer.from('b'), 0, CALL);
  const fromStorage = (): never => {
    throw new TransformError('no matching key was found');
  };
  const withoutKey = new ObjectStore(kv, {
    clock,
    transformerOf: () => ({ toStorage: (value) => value, fromStorage }),
  });
  const reported: string[] = [];
  await copyEarlierCrds(withoutKey, (error) => void reported.push(String(error)));
  assert.equal(reported.length, 1, 'of those that were not copied yet');
  assert.match(reported[0] ?? '', /customresourcedefinitions\/b/);
  assert.deepEqual(await namesIn(store), ['a']);
});
