import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startCluster } from '../../embed/start-cluster.ts';
import { temporaryFolder } from '../kit/cluster.ts';
import { ask } from './ask.ts';

test('emulatedVersion chooses the version, the kinds and the nodes', { timeout: 120_000 }, async (t) => {
  const cluster = await startCluster({ emulatedVersion: '1.34' });
  t.after(() => cluster.stop());
  const get = (path: string) => ask(cluster.kubeconfig, 'GET', path);
  const { minor, emulationMinor, gitVersion } = (await get('/version')).body;
  assert.deepEqual([minor, emulationMinor, gitVersion], ['34', '34', 'v1.34.0+keelson']);
  assert.equal((await get('/apis/admissionregistration.k8s.io/v1/mutatingadmissionpolicies')).status, 404);
  assert.match(JSON.stringify((await get('/apis/resource.k8s.io/v1')).body), /"storageVersionHash":"weQRMT6DeYM="/);
  const node = JSON.stringify((await get('/api/v1/nodes/node-1')).body);
  assert.match(node, /"kubeletVersion":"v1.34.0\+keelson"/);
  assert.doesNotMatch(node, /declaredFeatures/);
});

test('emulatedVersion must be a release', () =>
  assert.rejects(startCluster({ emulatedVersion: '1.33' }), /emulatedVersion must be one of the strings 1.34, /));

test('a new cluster serves the default release, and a dataDir keeps its own', { timeout: 120_000 }, async (t) => {
  const { path: dataDir, remove } = await temporaryFolder();
  t.after(remove);
  const served = [];
  for (const options of [{}, { emulatedVersion: '1.35' }, {}]) {
    const cluster = await startCluster({ dataDir, nodes: 0, ...options });
    try {
      served.push((await ask(cluster.kubeconfig, 'GET', '/version')).body['minor']);
    } finally {
      await cluster.stop();
    }
  }
  assert.deepEqual(served, ['37', '35', '35']);
});
