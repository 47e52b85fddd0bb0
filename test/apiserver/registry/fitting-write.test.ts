import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configMaps } from '../../../apiserver/api/core/config-map.ts';
import { secrets } from '../../../apiserver/api/core/secret.ts';
import { tooLarge } from '../../../apiserver/errors.ts';
import { writeFitting } from '../../../apiserver/registry/fitting-write.ts';
import { objectFromStore } from '../../../apiserver/registry/stored-form.ts';

/** Writes an object whose managedFields exceed the store's limit, and resolves to the stored metadata. */
async function write(isApplied: boolean): Promise<unknown> {
  const object = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'a', managedFields: [{ manager: 'm'.repeat(500) }] },
  };
  const target = {
    definition: configMaps,
    storage: configMaps,
    namespace: 'default',
    name: 'a',
    subresource: '',
    options: { isApplied },
  };
  await writeFitting(target, object, async (bytes) => {
    if (bytes.length > 500) throw tooLarge('too large');
  });
  return object.metadata;
}

test('an object that is too large is stored without managedFields, unless it was applied', async () => {
  assert.deepEqual(await write(false), { name: 'a' });
  await assert.rejects(write(true), { code: 413 });
});

test('an object whose JSON is too large is stored if its protobuf fits', async () => {
  const cases = [
    [configMaps, '"\n'.repeat(200)],
    [configMaps, '\u0001'.repeat(400)],
    [secrets, Buffer.alloc(400).toString('base64')],
  ] as const;
  for (const [definition, value] of cases) {
    const object = { apiVersion: 'v1', kind: definition.kind, metadata: { name: 'a' }, data: { value } };
    const target = { definition, storage: definition, namespace: 'default', name: 'a', subresource: '', options: {} };
    const { result, bytes } = await writeFitting(target, object, async (stored) => {
      if (stored.length > 500) throw tooLarge('too large');
      return stored;
    });
    assert.deepEqual(JSON.parse(bytes.toString()), object);
    assert.deepEqual(objectFromStore(definition, definition, result, 1)['data'], { value });
  }
});

test("above 2 MiB, the rejection has the text of kube-apiserver's etcd client", async () => {
  const target = {
    definition: configMaps,
    storage: configMaps,
    namespace: 'a',
    name: 'a',
    subresource: '',
    options: {},
  };
  const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: {}, data: { a: 'x'.repeat(2 ** 21) } };
  const written = writeFitting(target, object, () => Promise.reject(tooLarge('too large')));
  await assert.rejects(written, { code: 413, message: /trying to send message larger than max/ });
});
