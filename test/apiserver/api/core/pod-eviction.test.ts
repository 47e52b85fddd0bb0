import assert from 'node:assert/strict';
import { test } from 'node:test';
import { objectReply } from '../../../../apiserver/handlers/object-reply.ts';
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

test('the eviction of a Pod with two budgets fails with the HTTP status 500', async (t) => {
  const server = await startWholeServer();
  t.after(() => server.close());
  const metadata = { name: 'web' };
  for (const name of ['a', 'b'])
    await server.send('POST', '/apis/policy/v1/namespaces/default/poddisruptionbudgets', {
      metadata: { name },
      spec: { selector: {} },
    });
  const pod = await server.send('POST', PODS, { metadata, spec: { containers: [{ name: 'web', image: 'nginx' }] } });
  await server.send('PUT', `${PODS}/web/status`, { ...pod.body, status: { ...pod.body.status, phase: 'Running' } });
  const { code, body } = await server.send('POST', `${PODS}/web/eviction`, {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata,
  });
  assert.deepEqual([code, body.code, body.reason], [500, 500, undefined]);
  assert.match(body.message, /more than one PodDisruptionBudget/);
});

test('no handler can send a failed Status as a success', () => {
  const status = { apiVersion: 'v1', kind: 'Status', status: 'Failure', code: 429, message: 'not now' };
  assert.throws(() => objectReply({} as never, 201, status, {} as never), { code: 429, message: 'not now' });
});
