import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startWholeServer } from '../kit/server.ts';

test('a Scale shows the desired and the current replicas, and its metadata is checked', async () => {
  const server = await startWholeServer();
  const path = '/apis/apps/v1/namespaces/default/deployments';
  const labels = { app: 'web' };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'a', image: 'b' }] } };
  const spec = { replicas: 3, selector: { matchLabels: labels }, template };
  try {
    assert.equal((await server.send('POST', path, { metadata: { name: 'web' }, spec })).code, 201);
    const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io';
    const { body } = await server.send('GET', `${path}/web/scale`, undefined, { accept });
    assert.deepEqual(
      body.columnDefinitions.map(({ name, type }: { name: string; type: string }) => `${name}: ${type}`),
      ['Name: string', 'Desired: integer', 'Available: integer', 'Age: string'],
    );
    assert.deepEqual(body.rows[0].cells.slice(0, 3), ['web', 3, 0]);
    const patch = (metadata: object) =>
      server.send('PATCH', `${path}/web/scale`, { metadata }, { 'content-type': 'application/merge-patch+json' });
    assert.equal((await patch({ uid: 'other' })).code, 409);
    assert.equal((await patch({ finalizers: ['plain'] })).code, 422);
  } finally {
    await server.close();
  }
});
