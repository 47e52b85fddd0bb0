import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { MemoryKv } from '../kit/memory-kv.ts';
import { startWholeServer, type WholeServer } from '../kit/server.ts';

const kv = new MemoryKv();
let server: WholeServer;
before(async () => {
  server = await startWholeServer({ kv });
});
after(() => server.close());

const codes = (...paths: string[]): Promise<number[]> =>
  Promise.all(paths.map(async (path) => (await server.send('GET', path)).code));

test('each check has a path with the name that kube-apiserver gives it', async () => {
  const known = ['livez/etcd', 'healthz/log', 'readyz/ping', 'readyz/etcd-readiness', 'readyz/informer-sync'];
  for (const path of [...known, 'readyz/shutdown', 'healthz/poststarthook/rbac/bootstrap-roles'])
    assert.equal((await server.send('GET', `/${path}`)).body, 'ok', path);
  assert.deepEqual(await codes('/livez/shutdown', '/readyz/other'), [404, 404]);
});

test('without the store, the etcd checks fail unless they are excluded, and the indicators show it', async (t) => {
  kv.down = true;
  t.after(() => {
    kv.down = false;
  });
  assert.deepEqual(
    await codes('/livez', '/healthz', '/readyz', '/readyz/etcd', '/livez/ping', '/livez?exclude=etcd'),
    [500, 500, 500, 500, 200, 200],
  );
  assert.match(
    (await server.send('GET', '/livez')).body,
    /^\[-\]etcd failed: reason withheld\n.*livez check failed\n$/ms,
  );
  const verbose = await server.send('GET', '/readyz?verbose&exclude=etcd&exclude=etcd-readiness&exclude=b&exclude=a');
  assert.match(verbose.body, /^\[\+\]etcd excluded: ok\n.*no matches for "a","b"\nreadyz check passed\n$/ms);
  const { body } = await server.send('GET', '/metrics/slis');
  assert.match(body, /^kubernetes_healthcheck\{name="etcd",type="livez"\} 0$/m);
  assert.match(body, /^kubernetes_healthcheck\{name="ping",type="readyz"\} 1$/m);
  assert.match(body, /^kubernetes_healthchecks_total\{name="etcd",status="error",type="livez"\} 2$/m);
});
