import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configMaps } from '../../../apiserver/api/core/config-map.ts';
import { tooLarge } from '../../../apiserver/errors.ts';
import { writeFitting } from '../../../apiserver/registry/fitting-write.ts';

/** Writes an object whose managedFields exceed the store's limit, and resolves to the stored metadata. */
async function write(isApplied: boolean): Promise<unknown> {
  const object = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'a', managedFields: [{ manager: 'm'.repeat(500) }] },
  };
  const target = { definition: configMaps, namespace: 'default', name: 'a', subresource: '', options: { isApplied } };
  await writeFitting(target, object, async (bytes) => {
    if (bytes.length > 500) throw tooLarge('too large');
  });
  return object.metadata;
}

test('an object that is too large is stored without managedFields, unless it was applied', async () => {
  assert.deepEqual(await write(false), { name: 'a' });
  await assert.rejects(write(true), { code: 413 });
});
