import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import type { PersistentVolumeClaim } from '../../apiserver/api/core/persistent-volume-claim.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { Cluster } from '../../embed/keelson.d.ts';
import { startCluster } from '../../embed/start-cluster.ts';
import { ask, patch } from './ask.ts';

let cluster: Cluster;
before(async () => {
  cluster = await startCluster({ seed: 9 });
});
after(() => cluster.stop());

const PODS = '/api/v1/namespaces/default/pods';
const get = async <T>(path: string): Promise<T> => (await ask(cluster.kubeconfig, 'GET', path)).body as T;
const statusOf = async (name: string): Promise<Pod['status']> => (await get<Pod>(`${PODS}/${name}`)).status;
const requesting = (requests: object): object => ({ resources: { requests } });

async function run(name: string, container: object, spec: object = {}, annotations: object = {}): Promise<void> {
  const containers = [{ name: 'main', image: 'app', ...container }];
  const metadata = { name, annotations };
  await cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata, spec: { nodeName: 'node-1', containers, ...spec } });
  await cluster.advance(1_000);
}

async function remove(name: string): Promise<void> {
  await ask(cluster.kubeconfig, 'DELETE', `${PODS}/${name}`);
  await cluster.advance(1_000);
}

async function eventsOf(name: string): Promise<string> {
  const path = `/api/v1/namespaces/default/events?fieldSelector=involvedObject.name=${name}`;
  const { items } = await get<{ items: { reason: string; message: string }[] }>(path);
  return items.map(({ reason, message }) => `${reason}: ${message}`).join('\n');
}

test('a node rejects a Pod that does not fit', async () => {
  const ports = [{ containerPort: 80, hostPort: 80 }];
  const cards = (count: number): object => ({ resources: { limits: { 'example.com/card': count } } });
  await patch(cluster.kubeconfig, '/api/v1/nodes/node-1/status', { status: { capacity: { 'example.com/card': '1' } } });
  await run('first', { ports, ...requesting({ cpu: '10' }) });
  for (const [name, container, spec, reason] of [
    ['cpu', requesting({ cpu: '7' }), {}, 'OutOfcpu'],
    ['memory', requesting({ memory: '65Gi' }), {}, 'OutOfmemory'],
    ['cards', cards(2), {}, 'OutOfexample.com/card'],
    ['card', cards(1), {}, undefined],
    ['unknown', { resources: { limits: { 'example.com/other': 1 } } }, {}, undefined],
    ['port', { ports }, {}, 'NodePorts'],
    ['selector', {}, { nodeSelector: { disk: 'ssd' } }, 'NodeAffinity'],
    ['windows', {}, { os: { name: 'windows' } }, 'PodOSNotSupported'],
  ] as const) {
    await run(name, container, spec);
    const status = await statusOf(name);
    assert.deepEqual([status.phase, status.reason], [reason === undefined ? 'Running' : 'Failed', reason], name);
  }
  assert.equal(
    (await statusOf('cpu')).message,
    "Pod was rejected: Node didn't have enough resource: cpu, requested: 7000, used: 10000, capacity: 16000",
  );
  await remove('first');
  await run('successor', { ports });
  assert.equal((await statusOf('successor')).phase, 'Running');
});

test('a resize waits until it fits, also after another server has taken over', async () => {
  await run('large', requesting({ cpu: '10' }));
  await run('growing', requesting({ cpu: '1' }));
  await cluster.stopMember(0);
  await cluster.startMember(0);
  const containers = [{ name: 'main', ...requesting({ cpu: '8' }) }];
  await patch(cluster.kubeconfig, `${PODS}/growing/resize`, { spec: { containers } });
  const sizeOf = async (): Promise<readonly unknown[]> => {
    const { conditions = [], containerStatuses: [main] = [] } = await statusOf('growing');
    const pending = conditions.find(({ type }) => type === 'PodResizePending');
    return [main?.resources?.requests?.['cpu'], main?.allocatedResources?.['cpu'], main?.restartCount, pending?.reason];
  };
  await cluster.advance(20_000);
  assert.deepEqual(await sizeOf(), ['1', '1', 0, 'Deferred']);
  await remove('large');
  assert.deepEqual(await sizeOf(), ['8', '8', 0, undefined]);
  assert.match(await eventsOf('growing'), /ResizeDeferred: .*used: 10000.*ResizeCompleted/s);
});

test('max-delay-seconds shortens probes and hooks', async () => {
  const probe = { tcpSocket: { port: 80 }, initialDelaySeconds: 60 };
  const container = { startupProbe: probe, readinessProbe: probe, lifecycle: { preStop: { sleep: { seconds: 20 } } } };
  await run('hasty', container, {}, { 'simulation.keelson/max-delay-seconds': '1' });
  await cluster.advance(2_000);
  assert.equal((await statusOf('hasty')).containerStatuses?.[0]?.ready, true);
  await ask(cluster.kubeconfig, 'DELETE', `${PODS}/hasty`);
  await cluster.advance(3_000);
  assert.equal((await ask(cluster.kubeconfig, 'GET', `${PODS}/hasty`)).status, 404);
});

test('delays have their full length, whatever the fraction of the second', async () => {
  const readinessProbe = { tcpSocket: { port: 80 }, initialDelaySeconds: 1 };
  const isReady = async (): Promise<boolean | undefined> => (await statusOf('brief')).containerStatuses?.[0]?.ready;
  await cluster.advance(1_500 - (cluster.now().getTime() % 1_000));
  await run('brief', { readinessProbe }, {}, { 'simulation.keelson/stop-seconds': '0.8' });
  assert.equal(await isReady(), false);
  await cluster.advance(1_000);
  assert.equal(await isReady(), true);
  await cluster.advance(1_850 - (cluster.now().getTime() % 1_000));
  await ask(cluster.kubeconfig, 'DELETE', `${PODS}/brief`);
  await cluster.advance(400);
  assert.equal((await ask(cluster.kubeconfig, 'GET', `${PODS}/brief`)).status, 200);
  await cluster.advance(1_000);
  assert.equal((await ask(cluster.kubeconfig, 'GET', `${PODS}/brief`)).status, 404);
});

test('only the container that lacks a Secret waits, until its Namespace lets it start', async () => {
  const env = [{ name: 'PASSWORD', valueFrom: { secretKeyRef: { name: 'redis', key: 'auth' } } }];
  await run('needy', { env }, { initContainers: [{ name: 'prepare', image: 'app' }] });
  const { initContainerStatuses: [init] = [], containerStatuses: [main] = [] } = await statusOf('needy');
  assert.deepEqual([init?.state.terminated?.exitCode, main?.state.waiting?.message], [0, 'secret "redis" not found']);
  assert.match(await eventsOf('needy'), /annotate namespace default simulation.keelson\/ignore-missing=true/);
  const annotations = { 'simulation.keelson/ignore-missing': 'true' };
  await patch(cluster.kubeconfig, '/api/v1/namespaces/default', { metadata: { annotations } });
  await cluster.advance(1_000);
  assert.equal((await statusOf('needy')).phase, 'Running');
});

test('a container waits while its subPathExpr leaves the volume', async () => {
  const env = [{ name: 'DIR', valueFrom: { fieldRef: { fieldPath: "metadata.annotations['dir']" } } }];
  const container = { env, volumeMounts: [{ name: 'work', mountPath: '/work', subPathExpr: '$(DIR)' }] };
  for (const [dir, message] of [
    ['/etc', 'error SubPath `/etc` must not be an absolute path'],
    ['a/../..', "unable to provision SubPath `a/../..`: must not contain '..'"],
    ['', 'missing value for DIR'],
    ['logs', undefined],
  ]) {
    await run('paths', container, { volumes: [{ name: 'work', emptyDir: {} }] }, { dir });
    assert.equal((await statusOf('paths')).containerStatuses?.[0]?.state.waiting?.message, message);
  }
});

test('each Pod of a Job is an attempt, and an invalid annotation is reported', async () => {
  await cluster.apply(`
    apiVersion: batch/v1
    kind: Job
    metadata: { name: flaky }
    spec:
      template:
        metadata: { annotations: { simulation.keelson/exit-code: '1,2,0' } }
        spec: { restartPolicy: Never, containers: [{ name: main, image: app }] }
  `);
  await cluster.advance(45_000);
  const { items } = await get<{ items: Pod[] }>(`${PODS}?labelSelector=job-name=flaky`);
  assert.deepEqual(
    items.map(({ status }) => status.containerStatuses?.[0]?.state.terminated?.exitCode).sort(),
    [0, 1, 2],
  );
  await run('mistaken', {}, {}, { 'simulation.keelson/run-seconds': '5m' });
  assert.match(await eventsOf('mistaken'), /InvalidSimulation: run-seconds must be a number of seconds or "forever"/);
});

test('a volume grows with its claim', async () => {
  const claim = async (storage: string): Promise<PersistentVolumeClaim> => {
    const spec = { accessModes: ['ReadWriteOnce'], ...requesting({ storage }) };
    await cluster.apply({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'data' }, spec });
    await cluster.advance(1_000);
    return get('/api/v1/namespaces/default/persistentvolumeclaims/data');
  };
  assert.deepEqual((await claim('1Gi')).status.capacity, { storage: '1Gi' });
  const { spec, status } = await claim('3Gi');
  const volume = await get<{ spec: { capacity: object } }>(`/api/v1/persistentvolumes/${spec.volumeName}`);
  assert.deepEqual([status.capacity, volume.spec.capacity], [{ storage: '3Gi' }, { storage: '3Gi' }]);
});

const RULES = `
- image: web:*-broken
  image-error: not found
- { image: 'web:*', namespace: default, labels: { app: web }, exit-code: 3, run-seconds: 5, logs: hello }
- { exit-code: 4 }
`;

test('a file defines how Pods behave, and their own annotations take precedence', { timeout: 120_000 }, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'keelson-simulation-'));
  t.after(() => rm(folder, { recursive: true }));
  const path = join(folder, 'simulation.yaml');
  await writeFile(path, RULES);
  const own = await startCluster({ seed: 3, flags: { 'simulation-file': path } });
  t.after(() => own.stop());
  const create = (name: string, image: string, annotations: object = {}): Promise<unknown> => {
    const spec = { restartPolicy: 'Never', containers: [{ name: 'main', image }] };
    return own.apply({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name, labels: { app: 'web' }, annotations },
      spec,
    });
  };
  // biome-ignore lint/suspicious/noExplicitAny: answers of the API are read as they are.
  const stateOf = async (name: string): Promise<any> => {
    const { body } = await ask(own.kubeconfig, 'GET', `/api/v1/namespaces/default/pods/${name}`);
    const { phase, containerStatuses } = body['status'] as { phase: string; containerStatuses: { state: unknown }[] };
    return { phase, ...(containerStatuses[0]?.state as object) };
  };
  await create('broken', 'web:2-broken');
  await create('ends', 'web:1');
  await create('own', 'web:1', { 'simulation.keelson/exit-code': '0' });
  await own.advance(1_000);
  const { waiting } = await stateOf('broken');
  assert.deepEqual(waiting, { reason: 'ErrImagePull', message: 'failed to pull image "web:2-broken": not found' });
  await own.advance(10_000);
  const { phase, waiting: paused } = await stateOf('broken');
  assert.deepEqual([phase, paused.reason], ['Pending', 'ImagePullBackOff']);
  assert.equal((await stateOf('ends')).terminated.exitCode, 3);
  assert.equal((await stateOf('own')).terminated.exitCode, 0);
  // The image exists now, according to the annotation from the file.
  await create('broken', 'web:2-broken', { 'simulation.keelson/image-error': '' });
  await own.advance(10_000);
  assert.equal((await stateOf('broken')).terminated.exitCode, 3);

  // Changed rules reach new Pods at once, and existing ones soon. Invalid rules change nothing.
  await create('stuck', 'web:3-broken');
  await create('overridden', 'web:3-broken');
  await own.advance(1_000);
  await create('overridden', 'web:3-broken', { 'simulation.keelson/image-error': 'denied' });
  await writeFile(path, '\uFEFF- { exit-code: 5 }\r\n');
  await create('new', 'web:1');
  await own.advance(5_000);
  assert.equal((await stateOf('new')).terminated.exitCode, 5);
  assert.equal((await stateOf('stuck')).terminated.exitCode, 5);
  assert.match((await stateOf('overridden')).waiting.message, /denied$/);
  await writeFile(path, '- { exit-cod: 6 }');
  await create('after-mistake', 'web:1');
  await own.advance(5_000);
  assert.equal((await stateOf('after-mistake')).terminated.exitCode, 5);
  const events = JSON.stringify((await ask(own.kubeconfig, 'GET', '/api/v1/namespaces/default/events')).body);
  assert.match(events, /rule 1: unknown setting .{1,250}; the previous rules remain in use/);
});

test('a mistake in the file is reported', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'keelson-simulation-'));
  t.after(() => rm(folder, { recursive: true }));
  const path = join(folder, 'simulation.yaml');
  for (const [text, why] of [
    ['image: x', /is not a list of rules/],
    ['- { logs: [3] }', /rule 1: logs is neither a string nor a number/],
    ['- { exit-code: [1, x] }', /rule 1: exit-code must be a whole number, not "x"/],
    ['- { cpu.main: 1 }', /rule 1: cpu cannot name a container/],
    ['- { exit-cod: 3 }', /rule 1: unknown setting "exit-cod"; valid settings are start-seconds, /],
    ['- [x]', /rule 1 is not a map/],
    ['- { image: [a] }', /line 1: rule 1: image is neither a string nor a number/],
    ['- {', /--simulation-file: .*simulation\.yaml: /],
  ] as const) {
    await writeFile(path, text);
    await assert.rejects(
      startCluster({ flags: { 'simulation-file': path } }).then((own) => own.stop()),
      why,
      text,
    );
  }
});
