import assert from 'node:assert/strict';
import { stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { startCluster } from '../../embed/start-cluster.ts';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import { sendOnce } from '../../kube-client/connections.ts';
import { EMPTY_RANGE_REQUEST } from '../../proto/gen/etcd.ts';
import { temporaryFolder } from '../kit/cluster.ts';
import { savedFork } from '../kit/saved-fork.ts';
import { ask } from './ask.ts';

const BILLING = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'billing', namespace: 'default' } };

test('only the owner of a fork reaches its data, also after a member is killed', { timeout: 120_000 }, async (t) => {
  const folder = await temporaryFolder();
  t.after(() => folder.remove());
  const fork = join(folder.path, 'saved');
  await writeFile(fork, savedFork([BILLING]));
  const cluster = await startCluster({ fork, faults: true });
  t.after(() => cluster.stop());
  await t.test('its history begins with the copy', async () => {
    const historyOf = async (name: string) =>
      JSON.stringify(
        await ask(cluster.kubeconfig, 'GET', `/keelson/v1/history?resource=configmaps&namespace=default&name=${name}`),
      );
    const begins = `the history begins at revision ${cluster.fork?.copyRevision}; a fork has no history of its source`;
    assert.match(await historyOf('billing'), new RegExp(`"event":"existed".*${begins}`));
    assert.match(await historyOf('deleted'), new RegExp(`not found; ${begins}`));
  });
  const endpoints = [...cluster.etcdEndpoints, ...(await cluster.faults.etcdEndpointsOf('app'))];
  await (await cluster.faults.kill('leader')).heal();
  await cluster.faults.ready();

  for (const endpoint of endpoints) {
    const path = /^unix:\/\/(.+)/.exec(endpoint)?.[1] ?? assert.fail(endpoint);
    assert.equal((await stat(dirname(path))).mode & 0o077, 0);
    const kv = connectKvClient({ endpoints: [endpoint] });
    t.after(() => kv.close());
    const found = await kv.range({ ...EMPTY_RANGE_REQUEST, key: '/registry/configmaps/default/billing' });
    assert.equal(found.count, 1);
  }
  assert.equal((await sendOnce({ ca: cluster.ca }, { url: `${cluster.url}/version`, timeoutMs: 30_000 })).status, 401);
});
