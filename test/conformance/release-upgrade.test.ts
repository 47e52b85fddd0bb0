import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { KEELSON, temporaryFolder } from '../kit/cluster.ts';
import { LOOPBACK } from '../kit/hosts.ts';
import { Machine, startBalancer, WAIT } from '../kit/masters.ts';
import { output, type Running, start } from '../kit/process.ts';
import { LATEST_RELEASE } from '../kit/releases.ts';
import { eventually } from '../kit/wait.ts';
import { assertAsShown, readManual, stepsOf } from './doc-steps.ts';
import { WITHOUT_WORKLOADS } from './lean-masters.ts';
import { releaseProgram } from './old-version.ts';

/** Three masters go from Kubernetes 1.36 to 1.37 and back, under load. The tests build on each other. */

const PAGE = 'operating/upgrading.md';
const SETS = '/apis/apps/v1/namespaces/default/statefulsets';
const RULES = '/apis/resource.k8s.io/v1/devicetaintrules';

const folder = await temporaryFolder();
const at = (name: string): string => join(folder.path, name);
const machines = await Promise.all(
  ['m1', 'm2', 'm3'].map((name) =>
    Machine.onLoopback(at(name), { flags: [`--name=${name}`, '--shutdown-delay-duration=2s'] }),
  ),
);
const [first, second, third] = machines as [Machine, Machine, Machine];
const masters = [first, second, third];
const clients: Running[] = [];
let apisBefore: readonly string[] = [];
const stopAll = () =>
  Promise.all([...clients, ...machines.map(({ server }) => server)].map((one) => one?.stop('SIGKILL')));
after(() => stopAll().then(folder.remove));

const keelson = (...args: readonly string[]) => first.keelson(...args, `--data-dir=${first.dataDir}`);
const minors = (all = masters): Promise<readonly string[]> =>
  Promise.all(all.map(async (master) => (await master.send('GET', '/version')).body.minor));

async function send(method: string, path: string, body?: object, master = first) {
  const reply = await master.send(method, path, body);
  assert.ok(reply.code < 300, `${method} ${path}: ${JSON.stringify(reply.body)}`);
  return reply.body;
}

async function follow(heading: string): Promise<void> {
  for (const step of stepsOf(readManual(`${PAGE}#${heading}`))) {
    const { code, stdout, stderr } = await keelson(...step.command.split(' ').slice(2));
    const isBlocked = step.shown.some((line) => line.startsWith('blocker: '));
    assertAsShown(step, stdout + stderr, code === Number(isBlocked) ? 0 : 1);
  }
}

async function progress(): Promise<void> {
  const load = clients.at(-1) ?? assert.fail('no load');
  const count = (): number => load.output().split('\n').length;
  const wanted = count() + 8;
  await eventually('more writes', () => count() >= wanted || load.errors() || undefined, WAIT);
  assert.equal(load.errors(), '');
}

/** Waits until kubeadm's ConfigMap and kube-proxy name a release. */
async function expectPublished(release: string): Promise<void> {
  const { data } = await send('GET', '/api/v1/namespaces/kube-system/configmaps/kubeadm-config');
  assert.ok(data.ClusterConfiguration.includes(`kubernetesVersion: v${release}.`), data.ClusterConfiguration);
  const hasImage = async (): Promise<boolean> => {
    const { body } = await first.send('GET', '/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy');
    return body.spec?.template.spec.containers[0].image.includes(`:v${release}.`);
  };
  await eventually(`kube-proxy ${release}`, hasImage, WAIT);
}

async function reportKubelet(nodeInfo: object): Promise<void> {
  await send('PUT', '/api/v1/nodes/n1/status', { metadata: { name: 'n1' }, status: { nodeInfo } });
}

/** Returns the groups in discovery, and the registered versions. */
async function listApis(master: Machine): Promise<readonly string[]> {
  const { groups } = await send('GET', '/apis', undefined, master);
  const { items } = await send('GET', '/apis/apiregistration.k8s.io/v1/apiservices', undefined, master);
  return [...groups, ...items].map(({ name, metadata }) => name ?? metadata.name);
}

const statefulSet = (name: string, rollingUpdate: object): object => ({
  metadata: { name },
  spec: {
    replicas: 0,
    selector: { matchLabels: { name } },
    template: { metadata: { labels: { name } }, spec: { containers: [{ name, image: 'db' }] } },
    updateStrategy: { type: 'RollingUpdate', rollingUpdate },
  },
});

test('a flag or a setting that names 1.37 does not change the API', async () => {
  await first.start([...first.argsWith(first), '--cluster-cidr=10.244.0.0/16', '--emulated-version=1.36']);
  await second.start([...second.argsWith(first), '--emulated-version=1.37']);
  await third.start(third.argsWith(first));
  const balancer = await startBalancer(
    LOOPBACK,
    masters.map(({ url }) => url),
  );
  const load = [join(import.meta.dirname, 'masters-upgrade-load.js'), join(first.dataDir, 'pki'), balancer.url];
  clients.push(balancer, LOOPBACK.start(process.execPath, load));
  await progress();
  apisBefore = await listApis(first);
  assert.match(
    second.server?.errors() ?? '',
    /--emulated-version=1\.37 has no effect: the cluster serves Kubernetes 1\.36/,
  );
  assert.match((await keelson('config', 'set', 'emulated-version=1.37')).stderr, /run keelson upgrade --to/);
  assert.deepEqual(await minors(), ['36', '36', '36']);
  await expectPublished('1.36');
});

test('the cluster goes to 1.37 once its kubelets are recent enough', async () => {
  await send('POST', '/api/v1/nodes', { metadata: { name: 'n1' } });
  await reportKubelet({ kubeletVersion: 'v1.33.4' });
  await follow('Find blockers');
  await reportKubelet({ kubeletVersion: 'v1.34.3' });
  await follow('Raise the release');
  assert.deepEqual(await minors(), ['37', '37', '37']);
  await expectPublished('1.37');
  await progress();
  await output(keelson('snapshot', 'save', at('1.37.db')));
});

test('a master that is down blocks a change, and its flag does not override the release', async () => {
  await third.server?.stop('SIGTERM', WAIT.timeoutMs);
  assert.match((await keelson('upgrade', '--to=1.36')).stdout, /^blocker: master m3: it does not respond/);
  await third.start([...third.argsWith(first), '--emulated-version=1.36']);
  assert.deepEqual(await minors([third]), ['37']);
  await progress();
});

test('the way back names the objects that need 1.37, and can be repeated after an interruption', async () => {
  await send('POST', SETS, statefulSet('plain', {}));
  await send('POST', SETS, statefulSet('fast', { maxUnavailable: 3 }));
  await send('POST', RULES, { metadata: { name: 'broken' }, spec: { taint: { key: 'a', effect: 'NoSchedule' } } });
  await reportKubelet({ kubeletVersion: 'v1.36.1', runningInUserNamespace: true });
  await follow('Lower the release');
  for (const path of [`${SETS}/fast`, `${RULES}/broken`]) await send('DELETE', path);
  const command = start(process.execPath, [KEELSON, 'upgrade', '--to=1.36', `--data-dir=${first.dataDir}`]);
  await command.waitFor(/waiting for/, WAIT.timeoutMs).finally(() => command.stop('SIGKILL'));
  assert.match((await keelson('status')).stdout, /Kubernetes: 1\.37, changing to 1\.36\.|1\.37 to 1\.36 is unfinished/);
  assert.match(await output(keelson('upgrade', '--to=1.36')), /is deleted\n.*The cluster serves Kubernetes 1\.36\./s);
  assert.deepEqual(await minors(), ['36', '36', '36']);
  await expectPublished('1.36');
  assert.match(await output(keelson('status')), /Kubernetes: 1\.36\.\n/);
});

test('1.36 can then serve and update every object, and no request has failed', async (t) => {
  for (const master of [first, third]) assert.deepEqual(await listApis(master), apisBefore);
  assert.deepEqual(JSON.parse((await keelson('check-store', '-o', 'json')).stdout).findings, []);
  const set = await send('GET', `${SETS}/plain`, undefined, third);
  assert.deepEqual(set.spec.updateStrategy.rollingUpdate, { partition: 0 });
  await send('PUT', `${SETS}/plain`, { ...set, spec: { ...set.spec, minReadySeconds: 1 } }, third);
  const load = clients.at(-1) ?? assert.fail('no load');
  load.child.stdin?.end();
  assert.equal(await load.exited, 0, load.errors());
  t.diagnostic(`${3 * (load.output().split('\n').length - 1)} requests`);
});

test('a snapshot of 1.37 is restored as 1.37, also with newer keys and another flag', async () => {
  await stopAll();
  const restored = await Machine.onLoopback(at('restored'));
  machines.push(restored);
  const places = [`--pki=${join(first.dataDir, 'pki')}`, `--data-dir=${restored.dataDir}`];
  await output(first.keelson('snapshot', 'restore', at('1.37.db'), ...places));
  await restored.start(['server', '--init', '--emulated-version=1.35']);
  assert.deepEqual(await minors([restored]), ['37']);
});

test("a master that joins one of the previous Keelson gets the founder's release", async () => {
  await stopAll();
  const [founder, joiner] = [await Machine.onLoopback(at('founder')), await Machine.onLoopback(at('joiner'))];
  machines.push(founder, joiner);
  founder.program = await releaseProgram(LATEST_RELEASE);
  await founder.start(['server', '--init', '--emulated-version=1.35', '--secrets-encryption', WITHOUT_WORKLOADS]);
  // Only 1.35 and 1.36 have this gate.
  await joiner.start([...joiner.argsWith(founder), '--emulated-version=1.37', '--feature-gates=GangScheduling=false']);
  assert.deepEqual(await minors([founder, joiner]), ['35', '35']);
});

test('keelson up names the objects of a newer release than it gets', async () => {
  const up = async (...flags: readonly string[]): Promise<Running> => {
    await stopAll();
    const own = ['--members=1', '--port=0', '--console=false', `--data-dir=${at('up')}`];
    const cluster = start(process.execPath, [KEELSON, 'up', ...own, ...flags]);
    clients.push(cluster);
    await cluster.waitFor(/Ctrl-C stops it\./, WAIT.timeoutMs);
    return cluster;
  };
  const newer = await up('--emulated-version=1.37');
  const input = JSON.stringify({
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    ...statefulSet('db', { maxUnavailable: 3 }),
  });
  await output(first.kubectl('create -f -', { kubeconfig: at('up/kubeconfig'), input }));
  await newer.stop('SIGTERM', WAIT.timeoutMs);
  assert.match(
    (await up('--emulated-version=1.36')).errors(),
    /warning: statefulsets\.apps default\/db: .*\n.*need --emulated-version 1\.37: 1;/,
  );
});
