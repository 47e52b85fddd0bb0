import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startWholeServer } from '../../kit/server.ts';

const PODS = '/api/v1/namespaces/default/pods';

test('a pending Pod is evicted although its status changes at the same time', async () => {
  const server = await startWholeServer();
  try {
    const metadata = { name: 'busy', finalizers: ['example.com/hold'] };
    await server.send('POST', PODS, { metadata, spec: { containers: [{ name: 'web', image: 'nginx' }] } });
    const report = (message: string) =>
      server.send(
        'PATCH',
        `${PODS}/busy/status`,
        { status: { message } },
        { 'content-type': 'application/merge-patch+json' },
      );
    const evict = () =>
      server.send('POST', `${PODS}/busy/eviction`, { apiVersion: 'policy/v1', kind: 'Eviction', metadata });
    const answers = await Promise.all([report('a'), report('b'), evict(), report('c'), report('d')]);
    assert.deepEqual(
      answers.map(({ code }) => code),
      [200, 200, 201, 200, 200],
    );
  } finally {
    await server.close();
  }
});
