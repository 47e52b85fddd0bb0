import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Answer } from '../../apiserver/kit/server.ts';
import { Workloads } from '../../apiserver/kit/workloads.ts';

type Body = Answer['body'];
const CORE = '/api/v1/namespaces/default';
const APPS = '/apis/apps/v1/namespaces/default';
const JOBS = '/apis/batch/v1/namespaces/default/jobs';
const READY = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };

/** Returns a Pod for a node without a kubelet, so that it changes only when a test says so. */
const podOf = (app: string, spec: object = {}): Body => ({
  metadata: { name: app, labels: { app } },
  spec: { nodeName: 'idle', containers: [{ name: 'main', image: 'one' }], ...spec },
});
const setOf = (app: string, spec: object = {}): object => ({
  metadata: { name: app },
  spec: { selector: { matchLabels: { app } }, template: podOf(app), ...spec },
});

/** One case for each class of differences that `npm run compare -- controllers` has found. */
describe('as in kube-controller-manager', { concurrency: 4 }, () => {
  let cluster: Workloads;
  before(async () => {
    cluster = await Workloads.start(0);
    await cluster.create('/api/v1/nodes', {
      metadata: { name: 'idle', labels: { rack: 'a' } },
      status: { conditions: READY.conditions, capacity: { pods: '110' } },
    });
    await cluster.until(`${CORE}/serviceaccounts/default`, Boolean, 'Pods can be created');
  });
  after(() => cluster.close());

  async function report(pod: string, status: object): Promise<void> {
    await cluster.until(`${CORE}/pods/${pod}`, Boolean, 'the Pod exists');
    await cluster.patch(`${CORE}/pods/${pod}/status`, { status });
  }
  const podsOf = (app: string, count: number): Promise<Body> =>
    cluster.until(`${CORE}/pods?labelSelector=app=${app}`, (list) => list?.items.length === count, 'the Pods exist');

  it('a StatefulSet counts a terminating Pod as available while it is ready', async () => {
    const path = `${APPS}/statefulsets/slow`;
    await cluster.create(`${APPS}/statefulsets`, setOf('slow'));
    await report('slow-0', READY);
    await cluster.until(path, ({ status }) => status.availableReplicas === 1, 'it is available');
    await cluster.remove(`${CORE}/pods/slow-0`);
    const { status } = await cluster.until(path, (set) => !set.status.currentReplicas, 'the deletion is seen');
    assert.equal(status.availableReplicas, 1);
  });

  it('a surplus Pod owns its claim only when the scale-down can begin', async () => {
    const [path, claim] = [`${APPS}/statefulsets/db`, `${CORE}/persistentvolumeclaims/data-db-0`];
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    const storage = {
      persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec }],
    };
    await cluster.create(`${APPS}/statefulsets`, setOf('db', storage));
    await report('db-0', READY);
    await cluster.patch(path, { spec: { ordinals: { start: 1 } } });
    await podsOf('db', 2);
    assert.equal((await cluster.get(claim)).metadata.ownerReferences, undefined);
    await report('db-1', READY);
    await cluster.until(claim, ({ metadata }) => metadata.ownerReferences?.[0].name === 'db-0', 'the Pod owns it');
  });

  it("an old revision that is in use counts toward a DaemonSet's history limit", async () => {
    const path = `${APPS}/daemonsets/agent`;
    const spec = { revisionHistoryLimit: 1, updateStrategy: { type: 'OnDelete' } };
    await cluster.create(`${APPS}/daemonsets`, setOf('agent', spec));
    await podsOf('agent', 1);
    for (const [image, kept] of Object.entries({ two: '1,2', three: '1,3' })) {
      await cluster.patch(path, { spec: { template: { spec: { containers: [{ name: 'main', image }] } } } });
      const isKept = ({ items }: Body): boolean => String(items.map((one: Body) => one.revision).sort()) === kept;
      await cluster.until(`${APPS}/controllerrevisions?labelSelector=app=agent`, isKept, `revisions ${kept}`);
    }
  });

  for (const podReplacementPolicy of ['Failed', 'TerminatingOrFailed'])
    it(`a failing Job counts the Pods that it stops, but not their indexes: ${podReplacementPolicy}`, async () => {
      const name = podReplacementPolicy.toLowerCase();
      const limits = { completions: 2, parallelism: 2, backoffLimitPerIndex: 0, maxFailedIndexes: 0 };
      const template = podOf(name, { restartPolicy: 'Never' });
      const spec = { completionMode: 'Indexed', ...limits, podReplacementPolicy, template };
      await cluster.create(JOBS, { metadata: { name }, spec });
      await report((await podsOf(name, 2)).items[0].metadata.name, { phase: 'Failed' });
      const { status } = await cluster.until(`${JOBS}/${name}`, (job) => job.status.failed === 2, 'both are counted');
      assert.deepEqual([status.failedIndexes, status.terminating], ['0', 1]);
    });

  it('a NoExecute taint removes ended Pods and marks terminating ones', async () => {
    await cluster.create('/api/v1/nodes', { metadata: { name: 'broken' } });
    for (const name of ['ended', 'leaving']) await cluster.create(`${CORE}/pods`, podOf(name, { nodeName: 'broken' }));
    await report('ended', { phase: 'Succeeded' });
    await cluster.remove(`${CORE}/pods/leaving`);
    await cluster.patch('/api/v1/nodes/broken', { spec: { taints: [{ key: 'repair', effect: 'NoExecute' }] } });
    await cluster.until(`${CORE}/pods/ended`, (pod) => pod === undefined, 'it is gone');
    const isMarked = ({ status }: Body): boolean => status.conditions?.[0].reason === 'DeletionByTaintManager';
    await cluster.until(`${CORE}/pods/leaving`, isMarked, 'it is a disruption target');
  });

  it('a ReplicaSet does not release a terminating Pod', async () => {
    const path = `${APPS}/replicasets/web`;
    await cluster.create(`${APPS}/replicasets`, setOf('web'));
    const pod = `${CORE}/pods/${(await podsOf('web', 1)).items[0].metadata.name}`;
    await cluster.remove(pod);
    await cluster.until(path, ({ status }) => status.terminatingReplicas === 1, 'the deletion is seen');
    await cluster.patch(pod, { metadata: { labels: { app: 'other' } } });
    await cluster.until(path, ({ status }) => status.terminatingReplicas === 0, 'the label is seen');
    assert.equal((await cluster.get(pod)).metadata.ownerReferences?.[0].name, 'web');
  });

  it('the scheduler chooses the smallest volume, whatever its other access modes', async () => {
    const late = { provisioner: 'kubernetes.io/no-provisioner', volumeBindingMode: 'WaitForFirstConsumer' };
    await cluster.create('/apis/storage.k8s.io/v1/storageclasses', { metadata: { name: 'late' }, ...late });
    const shared = { storageClassName: 'late', accessModes: ['ReadWriteOnce'] };
    const small = { capacity: { storage: '1Gi' }, accessModes: ['ReadWriteOnce', 'ReadWriteMany'] };
    for (const [name, own] of Object.entries({ small, large: { capacity: { storage: '2Gi' } } })) {
      const spec = { ...shared, ...own, hostPath: { path: '/data' } };
      await cluster.create('/api/v1/persistentvolumes', { metadata: { name }, spec });
      await cluster.until(`/api/v1/persistentvolumes/${name}`, ({ status }) => status.phase === 'Available', 'free');
    }
    const spec = { ...shared, resources: { requests: { storage: '1Gi' } } };
    await cluster.create(`${CORE}/persistentvolumeclaims`, { metadata: { name: 'late' }, spec });
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'late' } }];
    await cluster.create(`${CORE}/pods`, podOf('late', { nodeName: undefined, volumes }));
    const bound = await cluster.until(`${CORE}/persistentvolumeclaims/late`, (one) => one.spec.volumeName, 'bound');
    assert.equal(bound.spec.volumeName, 'small');
  });

  it('without a partition, a Pod that an update has not reached returns with its old revision', async () => {
    const spec = { replicas: 3, podManagementPolicy: 'Parallel', updateStrategy: { type: 'RollingUpdate' } };
    await cluster.create(`${APPS}/statefulsets`, setOf('old', spec));
    await cluster.until(`${APPS}/statefulsets/old`, ({ status }) => status.currentReplicas === 3, 'the Pods exist');
    const template = { spec: { containers: [{ name: 'main', image: 'two' }] } };
    await cluster.patch(`${APPS}/statefulsets/old`, { spec: { template } });
    await cluster.until(`${CORE}/pods/old-2`, ({ metadata }) => metadata.deletionTimestamp, 'the update begins');
    await cluster.remove(`${CORE}/pods/old-0`, { gracePeriodSeconds: 0 });
    assert.equal((await cluster.until(`${CORE}/pods/old-0`, Boolean, 'it returns')).spec.containers[0].image, 'one');
  });

  it('a Pod with affinity to its own group preempts the only other member', async () => {
    const containers = [{ name: 'main', image: 'one', ports: [{ containerPort: 80, hostPort: 80 }] }];
    await cluster.create('/apis/scheduling.k8s.io/v1/priorityclasses', { metadata: { name: 'high' }, value: 1 });
    const { labels } = (await cluster.create(`${CORE}/pods`, podOf('group', { containers }))).metadata;
    const terms = [{ topologyKey: 'rack', labelSelector: { matchLabels: labels } }];
    const affinity = { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } };
    const spec = { containers, affinity, priorityClassName: 'high' };
    await cluster.create(`${CORE}/pods`, { metadata: { name: 'urgent', labels }, spec });
    await cluster.until(`${CORE}/pods/group`, ({ metadata }) => metadata.deletionTimestamp, 'it is preempted');
  });

  it('a quota stops counting a Pod that is stuck terminating', async () => {
    const core = '/api/v1/namespaces/kube-public';
    await cluster.until(`${core}/serviceaccounts/default`, Boolean, 'Pods can be created');
    await cluster.create(`${core}/pods`, podOf('stuck'));
    await cluster.create(`${core}/resourcequotas`, { metadata: { name: 'one' }, spec: { hard: { pods: '1' } } });
    await cluster.until(`${core}/resourcequotas/one`, ({ status }) => status.used?.pods === '1', 'it counts');
    await cluster.remove(`${core}/pods/stuck`, { gracePeriodSeconds: 1 });
    await cluster.until(`${core}/resourcequotas/one`, ({ status }) => status.used.pods === '0', 'it no longer counts');
  });

  it('Endpoints list a port in one subset only', async () => {
    const ports = [
      { name: 'all', port: 80 },
      { name: 'some', port: 81, targetPort: 'admin' },
    ];
    for (const [i, name] of ['admin', 'plain'].entries()) {
      const pod = podOf('mixed', { containers: [{ name, image: 'one', ports: [{ name, containerPort: 81 }] }] });
      await cluster.create(`${CORE}/pods`, { ...pod, metadata: { ...pod.metadata, name } });
      await report(name, { ...READY, podIP: `192.0.2.${i + 1}` });
    }
    await cluster.create(`${CORE}/services`, {
      metadata: { name: 'mixed' },
      spec: { selector: { app: 'mixed' }, ports },
    });
    const { subsets } = await cluster.until(`${CORE}/endpoints/mixed`, (one) => one?.subsets?.length === 2, 'listed');
    const found = subsets.map((one: Body) => `${one.ports.map(({ name }: Body) => name)}: ${one.addresses.length}`);
    assert.deepEqual(found, ['all: 2', 'some: 1']);
  });

  it('a budget names the Pod whose controller is gone', async () => {
    const budgets = '/apis/policy/v1/namespaces/default/poddisruptionbudgets';
    const { metadata, spec } = podOf('lost');
    const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'gone', uid: '1', controller: true }];
    await cluster.create(`${CORE}/pods`, { metadata: { ...metadata, ownerReferences }, spec });
    await cluster.create(budgets, {
      metadata,
      spec: { maxUnavailable: 1, selector: { matchLabels: metadata.labels } },
    });
    const message = 'found no controllers for pod "lost"';
    await cluster.until(`${budgets}/lost`, ({ status }) => status.conditions?.[0].message === message, message);
  });
});
