// Each test runs one controller, and plays the part of all others.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { deployment } from '../../../apiserver/api/apps/deployment.ts';
import { daemonSetController } from '../../../workloads/controllers/apps/daemon-set.ts';
import { deploymentController } from '../../../workloads/controllers/apps/deployment.ts';
import { statefulSetController } from '../../../workloads/controllers/apps/stateful-set.ts';
import { cronJobController } from '../../../workloads/controllers/batch/cron-job.ts';
import { schedulerController } from '../../../workloads/scheduler/scheduler.ts';
import { type Body, claim, denied, node, pod, type Storage, storageCluster, volume } from '../storage/kit.ts';

const labels = { app: 'web' };
const finalizers = ['example.com/keep'];
const OTHER = { apiVersion: 'v1', kind: 'ConfigMap', name: 'other', uid: 'other' };
const workload = (spec: object = {}): object => ({
  spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, ...pod([]) }, ...spec },
});
const ownedBy = ({ apiVersion, kind, metadata: { name, uid } }: Body): object => ({
  ownerReferences: [{ apiVersion, kind, name, uid, controller: true }],
});
const names = (all: readonly Body[]): string[] => all.map(({ metadata }) => metadata.name);
const newImage = ({ spec }: Body): string => (spec.template.spec.containers[0].image += 'x');
const report = (s: Storage, name: string, phase: string): Promise<void> =>
  s.change('pod', `${name}/status`, ({ status }) =>
    Object.assign(status, { phase, conditions: [{ type: 'Ready', status: 'True' }] }),
  );

async function withDeployment(t: TestContext, spec: object, controller = deploymentController) {
  const s = storageCluster(t, () => [controller]);
  await s.create('deployment', 'web', workload(spec));
  await s.lead();
  return { s, old: names(s.list('replicaSet')).join() };
}

test("a rolling update keeps maxUnavailable while an old ReplicaSet's status is behind", async (t) => {
  const { s, old } = await withDeployment(t, { replicas: 10, strategy: { rollingUpdate: { maxUnavailable: 3 } } });
  const ready = (name: string, count: number) =>
    s.change(
      'replicaSet',
      `${name}/status`,
      (set) => (set.status = { replicas: count, readyReplicas: count, availableReplicas: count }),
    );
  await ready(old, 10);
  await s.change('deployment', 'web', newImage);
  await ready(names(s.list('replicaSet')).find((name) => name !== old) ?? '', 1);
  assert.equal((await s.get('replicaSet', old)).spec.replicas, 6);
});

test('Recreate continues when the last old Pod ends, also if its ReplicaSet has a second owner', async (t) => {
  const { s, old } = await withDeployment(t, { strategy: { type: 'Recreate' } });
  await s.change('replicaSet', old, ({ metadata }) => metadata.ownerReferences.unshift(OTHER));
  await s.create('pod', 'last', { metadata: ownedBy(await s.get('replicaSet', old)), ...pod([]) });
  await s.change('deployment', 'web', newImage);
  assert.equal(s.list('replicaSet').length, 1);
  await report(s, 'last', 'Failed');
  assert.equal(s.list('replicaSet').length, 2);
});

test('a paused Deployment keeps the revision of a pending rollback', async (t) => {
  const { s, old } = await withDeployment(t, { replicas: 0 });
  await s.change('deployment', 'web', newImage);
  await s.change('replicaSet', `${old}/status`, ({ status }) => (status.observedGeneration = 1));
  await s.change('deployment', 'web', ({ metadata, spec }) => {
    metadata.annotations['deprecated.deployment.rollback.to'] = '1';
    Object.assign(spec, { paused: true, revisionHistoryLimit: 0 });
  });
  assert.equal(s.list('replicaSet').length, 2);
});

test('a Deployment does not report a spec as observed that arrived during a call', async (t) => {
  let isFirst = true;
  const { s } = await withDeployment(
    t,
    {},
    {
      ...deploymentController,
      async reconcile(key, tools) {
        if (!isFirst) return;
        isFirst = false;
        const seen: Body = tools.get(deployment, key.namespace, key.name);
        await tools.update(deployment, seen, newImage);
        tools.get = () => seen;
        await deploymentController.reconcile(key, tools);
      },
    },
  );
  assert.equal((await s.get('deployment', 'web')).status.observedGeneration, 1);
});

async function withSet(t: TestContext, spec: object = {}): Promise<Storage> {
  const s = storageCluster(t, () => [statefulSetController]);
  await s.create('statefulSet', 'web', workload(spec));
  return s;
}

test('a failed Pod that a finalizer keeps is not ready, and does not stop a parallel update', async (t) => {
  const s = await withSet(t, { replicas: 2, podManagementPolicy: 'Parallel' });
  await s.lead();
  await s.change('pod', 'web-0', ({ metadata }) => (metadata.finalizers = finalizers));
  await report(s, 'web-0', 'Failed');
  assert.equal((await s.get('statefulSet', 'web')).status.readyReplicas, undefined);
  await s.change('statefulSet', 'web', newImage);
  assert.equal((await s.get('pod', 'web-1')).spec.containers[0].image, 'xx');
});

test('a StatefulSet with a negative history limit keeps all revisions', async (t) => {
  const s = await withSet(t, { replicas: 0, revisionHistoryLimit: -1 });
  await s.lead();
  for (let i = 0; i < 2; i++) await s.change('statefulSet', 'web', newImage);
  assert.equal(s.list('revision').length, 3);
});

test('a revision that lacks newer defaults starts no update', async (t) => {
  const s = await withSet(t);
  const template = { $patch: 'replace', metadata: { labels, creationTimestamp: null }, ...pod([]) };
  await s.create('revision', 'old', { metadata: { labels }, revision: 1, data: { spec: { template } } });
  await s.lead();
  assert.deepEqual(names(s.list('revision')), ['old']);
});

test("a StatefulSet creates its Pod once another owner's Pod has freed the name", async (t) => {
  const s = await withSet(t);
  await s.create('pod', 'web-0', pod([]));
  await s.lead();
  await s.remove('pod', 'web-0');
  await s.advance(5_000);
  assert.deepEqual(names(s.list('pod')), ['web-0']);
});

test("claims get their template's finalizers and owners, and are reused when an earlier Pod releases them", async (t) => {
  const s = await withSet(t, {
    volumeClaimTemplates: [{ ...claim(), metadata: { name: 'data', finalizers, ownerReferences: [OTHER] } }],
  });
  await s.lead();
  const { metadata } = await s.get('pvc', 'data-web-0');
  assert.deepEqual([metadata.finalizers, metadata.ownerReferences], [finalizers, [OTHER]]);
  await s.change('pvc', 'data-web-0', (one) =>
    one.metadata.ownerReferences.push({ ...OTHER, kind: 'Pod', name: 'web-0', uid: 'earlier' }),
  );
  await s.remove('pod', 'web-0');
  await s.change('pvc', 'data-web-0', (one) => one.metadata.ownerReferences.pop());
  assert.deepEqual(names(s.list('pod')), ['web-0']);
});

test('a DaemonSet deletes only the unbound Pods of a missing node', async (t) => {
  const s = storageCluster(t, () => [daemonSetController()]);
  await s.create('daemonSet', 'web', workload());
  await s.create('node', 'a', node());
  await s.create('pod', 'bound', { metadata: { labels }, ...pod([], { nodeName: 'missing' }) });
  await s.lead();
  await s.remove('node', 'a');
  assert.deepEqual(names(s.list('pod')), ['bound']);
});

test('a daemon Pod that cannot be deleted does not keep other nodes from getting theirs', async (t) => {
  const s = storageCluster(t, () => [denied(daemonSetController(), 'remove')]);
  await s.create('daemonSet', 'web', workload());
  await s.create('node', 'a', node());
  await s.lead();
  await s.remove('node', 'a');
  await s.create('node', 'b', node());
  await s.advance(10_000);
  assert.equal(s.list('pod').length, 2);
});

const jobTemplate = { spec: { template: pod([], { restartPolicy: 'Never' }) } };

test('a CronJob deletes its oldest Jobs although it cannot create the next one', async (t) => {
  const s = storageCluster(t, () => [denied(cronJobController, 'create')]);
  await s.create('cronJob', 'c', { spec: { schedule: '* * * * *', jobTemplate } });
  const conditions = ['FailureTarget', 'Failed'].map((type) => ({ type, status: 'True' }));
  for (const name of ['c-1', 'c-2']) {
    await s.create('job', name, { metadata: ownedBy(await s.get('cronJob', 'c')), ...jobTemplate });
    await s.change('job', `${name}/status`, (job) => (job.status = { startTime: '2026-01-01T00:00:00Z', conditions }));
  }
  await s.advance(600_000);
  await s.lead();
  assert.deepEqual(names(s.list('job')), ['c-2']);
});

test('the interval of @every does not begin again with a new leader', async (t) => {
  const s = storageCluster(t, () => [cronJobController]);
  await s.create('cronJob', 'c', { spec: { schedule: '@every 1h', jobTemplate } });
  await s.advance(50 * 60_000);
  await s.lead();
  await s.advance(20 * 60_000);
  assert.equal(s.list('job').length, 1);
});

test('the scheduler takes a claim as bound by its annotation, and names a missing volume', async (t) => {
  const s = storageCluster(t, (clock) => [schedulerController(clock)]);
  await s.create('node', 'a', node());
  await s.create('pvc', 'data', claim({ volumeName: 'disk' }, { 'pv.kubernetes.io/bind-completed': 'yes' }));
  await s.create('pod', 'p', pod(['data']));
  await s.lead();
  assert.match((await s.get('pod', 'p')).status.conditions[0].message, /persistentvolume "disk" not found/);
  await s.create('pv', 'disk', volume());
  assert.equal((await s.get('pod', 'p')).spec.nodeName, 'a');
});
