import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { utf8Bytes, utf8Text } from '../../base/bytes.ts';
import type { Cluster, ClusterOptions } from '../../embed/keelson.d.ts';
import { startCluster } from '../../embed/start-cluster.ts';
import { connectKvClient } from '../../etcd-client/grpc-client.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { decodeKeyValue, EMPTY_PUT_REQUEST, EMPTY_RANGE_REQUEST } from '../../proto/gen/etcd.ts';
import { collect } from '../kit/collect.ts';
import { until } from '../kit/wait.ts';
import { ask } from './ask.ts';

const TIMEOUT = { timeout: 120_000 };
const WAIT = { timeoutMs: TIMEOUT.timeout, everyMs: 25 };

async function started(t: TestContext, options?: ClusterOptions): Promise<Cluster> {
  const cluster = await startCluster(options);
  t.after(() => cluster.stop());
  return cluster;
}

const DEPLOYMENT = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 3
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec: { containers: [{ name: web, image: nginx }] }
`;

test(
  'one call gives a cluster that runs a Deployment and serves both APIs, and leaves nothing behind',
  TIMEOUT,
  async (t) => {
    const cluster = await started(t, { nodes: 25 });
    assert.equal(((await ask(cluster.kubeconfig, 'GET', '/api/v1/nodes')).body['items'] as unknown[]).length, 25);
    await cluster.apply(DEPLOYMENT);
    const path = '/apis/apps/v1/namespaces/default/deployments/web';
    const body = await until(async () => {
      const { body } = await ask(cluster.kubeconfig, 'GET', path);
      return (body['status'] as Record<string, unknown>)['readyReplicas'] === 3 && body;
    }, WAIT);
    assert.equal((body['metadata'] as Record<string, unknown>)['name'], 'web');

    const store = connectKvClient({ endpoints: cluster.etcdEndpoints });
    await store.put({ ...EMPTY_PUT_REQUEST, key: 'mine', value: utf8Bytes('1') });
    const { kvs } = await store.range({ ...EMPTY_RANGE_REQUEST, key: 'mine' });
    assert.deepEqual(
      kvs.map((bytes) => utf8Text(decodeKeyValue(bytes).value)),
      ['1'],
    );
    await store.close();

    await cluster.stop();
    await cluster.stop();
    assert.ok(!existsSync(dirname(cluster.kubeconfig)));
    await assert.rejects(ask(cluster.kubeconfig, 'GET', '/readyz', cluster.url));
    await assert.rejects(cluster.apply(DEPLOYMENT), /the cluster was stopped/);
  },
);

test('a cluster in memory writes no key of its own to a disk', TIMEOUT, async (t) => {
  const cluster = await started(t, { nodes: 0 });
  assert.deepEqual(await readdir(dirname(cluster.kubeconfig)), ['kubeconfig']);
});

test('a program can start and stop clusters indefinitely: a stopped one is garbage collected', TIMEOUT, async () => {
  const stopped = async (): Promise<WeakRef<Cluster>> => {
    const cluster = await startCluster({ nodes: 0 });
    await cluster.stop();
    return new WeakRef(cluster);
  };
  const cluster = await stopped();
  for (let i = 0; i < 100 && cluster.deref() !== undefined; i++) {
    await pause(50);
    collect();
  }
  assert.equal(cluster.deref(), undefined);
});

test('concurrent clusters share nothing', TIMEOUT, async (t) => {
  const [one, two] = await Promise.all([started(t, { nodes: 0 }), started(t, { nodes: 0 })]);
  await one.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'only-here' } });
  assert.equal((await ask(one.kubeconfig, 'GET', '/api/v1/namespaces/only-here')).status, 200);
  assert.equal((await ask(two.kubeconfig, 'GET', '/api/v1/namespaces/only-here')).status, 404);
});

test('one of three members goes down, returns, and has the writes that it missed', TIMEOUT, async (t) => {
  const cluster = await started(t, { members: 3, nodes: 0 });
  assert.equal(new Set(cluster.urls).size, 3);
  await cluster.stopMember(0);
  assert.equal((await ask(cluster.kubeconfig, 'GET', '/api/v1/namespaces')).status, 200);
  await cluster.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'kept' }, data: { a: '1' } });
  await cluster.startMember(0);
  const { status, body } = await ask(
    cluster.kubeconfig,
    'GET',
    '/api/v1/namespaces/default/configmaps/kept',
    cluster.url,
  );
  assert.equal(status, 200);
  assert.deepEqual(body['data'], { a: '1' });
});

test('manifests of a folder are applied in an order that works, however their files were saved', TIMEOUT, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'keelson-manifests-'));
  t.after(() => rm(folder, { recursive: true }));
  const [group, plural] = ['example.com', 'ships'];
  const ship = `apiVersion: ${group}/v1\nkind: Ship\nmetadata: { name: ada, namespace: fleet }\nsize: 3\n`;
  const definition = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}` },
    spec: {
      group,
      names: { plural, kind: 'Ship' },
      scope: 'Namespaced',
      versions: [
        {
          name: 'v1',
          served: true,
          storage: true,
          schema: { openAPIV3Schema: { type: 'object', properties: { size: { type: 'integer' } } } },
        },
      ],
    },
  };
  await writeFile(join(folder, 'a.yml'), `\uFEFF---\n${ship}---\n`.replaceAll('\n', '\r\n'));
  await writeFile(join(folder, 'b.YAML'), 'apiVersion: v1\nkind: Namespace\nmetadata: { name: fleet }\n');
  await writeFile(join(folder, 'c.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [definition] }));
  await writeFile(join(folder, 'notes.txt'), 'no manifest');
  const cluster = await started(t, { nodes: 0, manifests: folder });
  const { body } = await ask(cluster.kubeconfig, 'GET', `/apis/${group}/v1/namespaces/fleet/${plural}/ada`);
  assert.equal(body['size'], 3);
  await assert.rejects(cluster.apply(ship.replace('3', 'large')), /Ship ada: .*\.size: expected numeric/);
  await assert.rejects(cluster.apply('./crd.yaml'), /not a path: .* startCluster's manifests/);
});

test('each kubeconfig of a user is a new file that keeps its identity', TIMEOUT, async (t) => {
  const cluster = await started(t, { nodes: 0 });
  const names = ['ada', 'ada', 'Ada', 'a/b', 'a:b', '/../kubeconfig', 'é'.repeat(60)];
  const files = await Promise.all(names.map((name, i) => cluster.kubeconfigOf({ name, groups: [`crew-${i}`] })));
  await cluster.kubeconfigOf({ name: 'ada', groups: ['system:masters'] });
  assert.equal(new Set([cluster.kubeconfig, ...files].map((file) => file.toLowerCase())).size, names.length + 1);
  for (const [i, file] of files.entries()) {
    const { body } = await ask(file, 'GET', '/api/v1/secrets');
    assert.equal(/User "(.*?)" cannot list/.exec(String(body['message']))?.[1], names[i]);
  }
});

test('a user of a cluster has the permissions that roles grant', TIMEOUT, async (t) => {
  const cluster = await started(t, { nodes: 0 });
  const kubeconfig = await cluster.kubeconfigOf({ name: 'ada', groups: ['crew'] });
  const path = '/api/v1/namespaces/default/configmaps';
  assert.equal((await ask(kubeconfig, 'GET', path)).status, 403);
  await cluster.apply({
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRoleBinding',
    metadata: { name: 'crew' },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'view' },
    subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'Group', name: 'crew' }],
  });
  await until(async () => (await ask(kubeconfig, 'GET', path)).status === 200, WAIT);
});

test('a cluster in a directory survives a restart', TIMEOUT, async (t) => {
  const dataDir = await mkdtemp(join(tmpdir(), 'keelson-kept-'));
  const first = await startCluster({ dataDir, nodes: 0 });
  await first.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'kept' } });
  await first.stop();
  const second = await started(t, { dataDir, nodes: 0 });
  t.after(() => rm(dataDir, { recursive: true })); // runs after the cluster was stopped
  assert.equal((await ask(second.kubeconfig, 'GET', '/api/v1/namespaces/kept')).status, 200);
});

test('invalid cluster options are rejected', async () => {
  await assert.rejects(startCluster({ members: 0 }), /members must be a whole number from 1 to 9, not 0/);
  await assert.rejects(startCluster({ nodes: 10_001 }), /nodes must be a whole number from 0 to 10000, not 10001/);
  await assert.rejects(startCluster({ flags: { 'no-such-flag': 1 } }), /no-such-flag/);
  await assert.rejects(startCluster({ manifests: '/no/such/folder' }), /no\/such\/folder/);
});

test('an hour of a CronJob passes while the test waits', TIMEOUT, async (t) => {
  const cluster = await started(t);
  const everyMs = 20 * 60_000;
  // Well past a scheduled time, so that the last Job of the hour can finish.
  await cluster.advance(everyMs - (cluster.now().getTime() % everyMs) + 60_000);
  await cluster.apply(`
    apiVersion: batch/v1
    kind: CronJob
    metadata: { name: tick }
    spec:
      schedule: '*/20 * * * *'
      successfulJobsHistoryLimit: 10
      jobTemplate:
        spec: { template: { spec: { restartPolicy: Never, containers: [{ name: tick, image: busybox }] } } }
  `);
  const before = cluster.now().getTime();
  await cluster.advance(3_600_000);
  assert.ok(cluster.now().getTime() - before >= 3_600_000);
  const { body } = await ask(cluster.kubeconfig, 'GET', '/apis/batch/v1/namespaces/default/jobs');
  const jobs = body['items'] as readonly { readonly status: { readonly succeeded?: number } }[];
  assert.deepEqual(
    jobs.map(({ status }) => status.succeeded),
    [1, 1, 1],
  );
  await assert.rejects(cluster.advance(-1), RangeError);
});

test('a machine that waits for the others can be stopped', TIMEOUT, async (t) => {
  const cluster = await started(t, { members: 3, nodes: 0 });
  for (const index of [0, 1, 2]) await cluster.stopMember(index);
  const waiting = cluster.startMember(0).catch(() => undefined); // it has no majority
  await cluster.stop();
  await waiting;
});

test('flags take effect or are rejected', TIMEOUT, async (t) => {
  const [port = 0] = await freePorts(1);
  const cluster = await started(t, { nodes: 0, flags: { 'secure-port': port, 'etcd-prefix': '/other' } });
  assert.equal(cluster.url, `https://127.0.0.1:${port}`);
  await cluster.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'a' } });
  const kv = connectKvClient({ endpoints: cluster.etcdEndpoints });
  t.after(() => kv.close());
  assert.equal((await kv.range({ ...EMPTY_RANGE_REQUEST, key: '/other/namespaces/a' })).kvs.length, 1);
  await assert.rejects(startCluster({ flags: { 'secure-port': port } }), /in use/);
  await assert.rejects(startCluster({ flags: { 'bind-address': '127.0.0.2' } }), /must be 127.0.0.1/);
  await assert.rejects(startCluster({ flags: { 'secure-prot': 1 } }), /Did you mean secure-port/);
});
