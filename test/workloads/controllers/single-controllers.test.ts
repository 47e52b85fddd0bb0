// Each test runs one controller, and plays the part of all others.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { deployment } from '../../../apiserver/api/apps/deployment.ts';
import { daemonSetController } from '../../../workloads/controllers/apps/daemon-set.ts';
import { deploymentController } from '../../../workloads/controllers/apps/deployment.ts';
import { untilDeadlineMs } from '../../../workloads/controllers/apps/deployment-status.ts';
import { statefulSetController } from '../../../workloads/controllers/apps/stateful-set.ts';
import { propose } from '../../../workloads/controllers/autoscaling/propose.ts';
import { cronJobController } from '../../../workloads/controllers/batch/cron-job.ts';
import { latestTime, scheduleOf } from '../../../workloads/controllers/batch/schedule.ts';
import { claimBindingController } from '../../../workloads/controllers/storage/binding.ts';
import { volumeStateController } from '../../../workloads/controllers/storage/volume-state.ts';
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
  const s = storageCluster(t, () => [denied(cronJobController(), 'create')]);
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
  const s = storageCluster(t, () => [cronJobController()]);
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

test('an edited schedule starts no Job before its next time', async (t) => {
  const s = storageCluster(t, () => [cronJobController()]);
  await s.create('cronJob', 'c', { spec: { schedule: '@every 9h', jobTemplate } });
  await s.lead();
  await s.advance(90 * 60_000);
  await s.change('cronJob', 'c', ({ spec }) => (spec.schedule = '@every 1h'));
  assert.equal(s.list('job').length, 0);
  await s.advance(40 * 60_000);
  assert.equal(s.list('job').length, 1);
});

test('@every keeps its phase after any number of missed times', () => {
  assert.equal(latestTime(scheduleOf('@every 10s'), 3_000, 9_000_000), 8_993_000);
});

test('a stored schedule that validation would reject gets a warning', async () => {
  for (const [spec, expected] of [
    [{ schedule: '@daily', timeZone: 'Mars/Olympus' }, 'UnknownTimeZone'],
    [{ schedule: 'often' }, 'UnparseableSchedule'],
    [{ schedule: 'TZ=UTC @daily' }, 'UnsupportedSchedule'],
  ]) {
    const reasons: string[] = [];
    const tools: Body = {
      get: () => ({ metadata: {}, spec, status: {} }),
      controlledBy: () => [],
      again: () => undefined,
      clock: { wallMs: () => 0 },
      event: (_: unknown, { reason }: Body) => reasons.push(reason),
    };
    await cronJobController().reconcile({ namespace: '', name: '' }, tools);
    assert.deepEqual(reasons, [expected]);
  }
});

test('a CronJob reports a Job that it cannot replace', async (t) => {
  const s = storageCluster(t, () => [denied(cronJobController(), 'remove')]);
  await s.create('cronJob', 'c', { spec: { schedule: '@every 1h', concurrencyPolicy: 'Replace', jobTemplate } });
  for (let i = 0; i < 2; i++)
    await s
      .stop()
      .then(() => s.advance(70 * 60_000))
      .then(s.lead);
  assert.deepEqual([s.list('job').length, s.events.at(-1)], [1, 'c FailedDelete']);
});

test('an owner whose deletion is not in the cache yet does not replace its orphans', async (t) => {
  const record = daemonSetController();
  const lookups = new Set<string>();
  const live = async (_shape: unknown, _namespace: string, name: string): Promise<undefined> => void lookups.add(name);
  const s = storageCluster(t, () => [
    { ...record, reconcile: (key, tools) => record.reconcile(key, Object.assign(tools, { live })) },
  ]);
  await s.create('daemonSet', 'web', workload());
  await s.create('node', 'a', node());
  await s.create('pod', 'orphan', { metadata: { labels }, ...pod([], { nodeName: 'a' }) });
  await s.lead();
  assert.deepEqual([...lookups], ['web'], 'the controller has looked for the owner in the store');
  assert.deepEqual(names(s.list('pod')), ['orphan']);
  assert.equal((await s.get('pod', 'orphan')).metadata.ownerReferences, undefined);
});

test('a DaemonSet merges equal revisions, and keeps their Pods', async (t) => {
  const s = storageCluster(t, () => [daemonSetController()]);
  const hashed = (hash: string) => ({ labels: { ...labels, 'controller-revision-hash': hash } });
  await s.create('daemonSet', 'web', workload());
  await s.create('node', 'a', node());
  const data = { spec: { template: { ...(await s.get('daemonSet', 'web')).spec.template, $patch: 'replace' } } };
  for (const revision of [1, 2])
    await s.create('revision', `r${revision}`, { metadata: hashed(`${revision}`), revision, data });
  await s.create('pod', 'kept', { metadata: hashed('1'), ...pod([], { nodeName: 'a' }) });
  await s.lead();
  assert.deepEqual(names([...s.list('revision'), ...s.list('pod')]), ['r2', 'kept']);
  assert.equal((await s.get('daemonSet', 'web')).status.updatedNumberScheduled, 1);
});

test('another unit for the same amount starts no rollout', async (t) => {
  const { s } = await withDeployment(t, {});
  for (const memory of ['1Ki', '1024'])
    await s.change(
      'deployment',
      'web',
      ({ spec }) => (spec.template.spec.containers[0].resources = { limits: { memory } }),
    );
  assert.equal(s.list('replicaSet').length, 2);
});

test('a Deployment that loses a Pod after its rollout does not poll its deadline', () => {
  const status: Body = { conditions: [{ type: 'Progressing', reason: 'NewReplicaSetAvailable' }] };
  const one: Body = { metadata: {}, spec: { replicas: 1, progressDeadlineSeconds: 1 }, status };
  assert.equal(
    untilDeadlineMs(one, status, () => 9_000),
    undefined,
  );
});

test("a StatefulSet warns that its retention policy ignores another controller's claim", async (t) => {
  const s = await withSet(t, {
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
    volumeClaimTemplates: [
      { ...claim(), metadata: { name: 'data', ownerReferences: [{ ...OTHER, controller: true }] } },
    ],
  });
  await s.lead();
  assert.ok(s.events.includes('web ConflictingController'));
});

test('an autoscaler reports a target without a selector', async () => {
  const reasons: unknown[] = [];
  const record = (...facts: unknown[]) => reasons.push(facts.at(-2));
  const sync: Body = { autoscaler: { metadata: {} }, condition: record, event: record };
  await propose(sync, { status: {} } as Body, {} as Body);
  assert.deepEqual(reasons, ['InvalidSelector', 'SelectorRequired']);
});

test('a pending claim keeps reporting that its Pod has no node', async (t) => {
  const s = storageCluster(t, () => [claimBindingController]);
  await s.create('class', 'late', { provisioner: 'disks.example.com', volumeBindingMode: 'WaitForFirstConsumer' });
  await s.lead();
  await s.create('pvc', 'data', claim({ storageClassName: 'late' }));
  await s.create('pod', 'p', pod(['data'], { schedulingGates: [{ name: 'later' }] }));
  await s.advance(600_000);
  assert.deepEqual(s.events, ['data WaitForFirstConsumer', 'data WaitForPodScheduled', 'data WaitForPodScheduled']);
});

test('a retained volume loses the finalizer of its in-tree plugin', async (t) => {
  const s = storageCluster(t, () => [volumeStateController]);
  await s.create('pv', 'disk', volume(undefined, { finalizers: ['kubernetes.io/pv-controller', ...finalizers] }));
  await s.lead();
  assert.deepEqual((await s.get('pv', 'disk')).metadata.finalizers, finalizers);
});
