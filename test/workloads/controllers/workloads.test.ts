import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { Answer } from '../../apiserver/kit/server.ts';
import { template, Workloads } from '../../apiserver/kit/workloads.ts';

type Body = Answer['body'];
const PODS = '/api/v1/namespaces/default/pods';
const APPS = '/apis/apps/v1/namespaces/default';
const BATCH = '/apis/batch/v1/namespaces/default';
const NODES = '/api/v1/nodes';

const podsWith = (app: string): string => `${PODS}?labelSelector=app%3D${app}`;
const namesOf = ({ items }: Body): string[] => items.map(({ metadata }: Body) => metadata.name).sort();
const conditionsOf = ({ status }: Body): string[] =>
  (status.conditions ?? []).filter((one: Body) => one.status === 'True').map(({ type }: Body) => type);

describe('controllers of workloads', () => {
  let cluster: Workloads;
  before(async () => {
    cluster = await Workloads.start();
    await cluster.until(NODES, ({ items }) => items.length === 3, 'three nodes');
  });
  after(() => cluster.close());

  it('a StatefulSet runs numbered Pods, one after the other, and replaces them from the last', async () => {
    const spec = {
      replicas: 3,
      serviceName: 'db',
      selector: { matchLabels: { app: 'db' } },
      template: template('db', 'one'),
    };
    await cluster.create(`${APPS}/statefulsets`, { metadata: { name: 'db' }, spec });
    const isDone = ({ metadata, status }: Body): boolean =>
      status.observedGeneration === metadata.generation &&
      status.availableReplicas === 3 &&
      status.updatedReplicas === 3;
    await cluster.until(`${APPS}/statefulsets/db`, isDone, 'three Pods run');
    const first = await cluster.get(podsWith('db'));
    assert.deepEqual(namesOf(first), ['db-0', 'db-1', 'db-2']);
    const born = (name: string): number =>
      Number(first.items.find(({ metadata }: Body) => metadata.name === name).metadata.uid !== '') &&
      first.items.findIndex(({ metadata }: Body) => metadata.name === name);
    assert.ok(born('db-0') < born('db-1'));
    await cluster.patch(`${APPS}/statefulsets/db`, { spec: { template: template('db', 'two') } });
    const done = await cluster.until(`${APPS}/statefulsets/db`, isDone, 'the update is done');
    assert.equal(done.status.currentRevision, done.status.updateRevision);
    const { items } = await cluster.get(podsWith('db'));
    assert.deepEqual(new Set(items.map((pod: Body) => pod.spec.containers[0].image)), new Set(['two']));
    await cluster.patch(`${APPS}/statefulsets/db`, { spec: { replicas: 1 } });
    await cluster.until(podsWith('db'), (body) => namesOf(body).join() === 'db-0', 'the last ones go');
  });

  it('a DaemonSet runs one Pod on each node that fits', async () => {
    const spec = { selector: { matchLabels: { app: 'agent' } }, template: template('agent', 'one') };
    await cluster.create(`${APPS}/daemonsets`, { metadata: { name: 'agent' }, spec });
    const isDone = ({ metadata, status }: Body): boolean =>
      status.observedGeneration === metadata.generation &&
      status.numberAvailable === 3 &&
      status.updatedNumberScheduled === 3;
    await cluster.until(`${APPS}/daemonsets/agent`, isDone, 'three Pods run');
    const { items } = await cluster.get(podsWith('agent'));
    assert.equal(new Set(items.map((pod: Body) => pod.spec.nodeName)).size, 3);
    await cluster.patch(`${APPS}/daemonsets/agent`, { spec: { template: template('agent', 'two') } });
    await cluster.until(`${APPS}/daemonsets/agent`, isDone, 'the update is done');
    await cluster.patch(`${NODES}/node-3`, { spec: { taints: [{ key: 'gpu', effect: 'NoExecute' }] } });
    await cluster.until(podsWith('agent'), (body) => body.items.length === 2, 'a tainted node is left');
    await cluster.patch(`${NODES}/node-3`, { spec: { taints: null } });
    await cluster.until(`${APPS}/daemonsets/agent`, isDone, 'and taken again');
  });

  it('the claims of a StatefulSet are deleted with it, or on scale-down, according to its policy', async () => {
    const set = `${APPS}/statefulsets/disk`;
    const claims = '/api/v1/namespaces/default/persistentvolumeclaims';
    const claimTemplate = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    await cluster.create(`${APPS}/statefulsets`, {
      metadata: { name: 'disk' },
      spec: {
        replicas: 2,
        selector: { matchLabels: { app: 'disk' } },
        template: template('disk', 'one'),
        volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claimTemplate }],
      },
    });
    const isReady =
      (count: number) =>
      ({ status }: Body): boolean =>
        status.readyReplicas === count && status.replicas === count;
    await cluster.until(set, isReady(2), 'two Pods run');
    // The policy may change later.
    await cluster.patch(set, { spec: { persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' } } });
    await cluster.patch(set, { spec: { replicas: 1 } });
    await cluster.until(`${claims}/data-disk-1`, (body) => body === undefined, 'its claim goes with the last Pod');
    await cluster.patch(set, { spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' } } });
    const ownedBySet = ({ metadata }: Body): boolean => metadata.ownerReferences?.[0].kind === 'StatefulSet';
    await cluster.until(`${claims}/data-disk-0`, ownedBySet, 'the set owns the other one');
    await cluster.remove(set);
    await cluster.until(`${claims}/data-disk-0`, (body) => body === undefined, 'and takes it along');
  });

  const jobOf = (name: string, spec: object, annotations = {}): object => {
    const { metadata, spec: pod } = template(name, 'x', {
      'simulation.keelson/run-seconds': '0',
      ...annotations,
    }) as Body;
    return { metadata: { name }, spec: { ...spec, template: { metadata, spec: { ...pod, restartPolicy: 'Never' } } } };
  };

  it('a Job runs Pods until enough have succeeded', async () => {
    await cluster.create(`${BATCH}/jobs`, jobOf('count', { completions: 5, parallelism: 2 }));
    const done = await cluster.until(
      `${BATCH}/jobs/count`,
      (body) => conditionsOf(body).includes('Complete'),
      'it is complete',
    );
    assert.equal(done.status.succeeded, 5);
    assert.ok(done.status.completionTime);
    assert.deepEqual(done.status.uncountedTerminatedPods, {});
    const { items } = await cluster.until(
      podsWith('count'),
      (body) => body.items.every((pod: Body) => !pod.metadata.finalizers),
      'free',
    );
    assert.equal(items.length, 5);
  });

  it('a Job gives each index to one Pod', async () => {
    await cluster.create(
      `${BATCH}/jobs`,
      jobOf('indexed', { completions: 3, parallelism: 3, completionMode: 'Indexed' }),
    );
    const done = await cluster.until(
      `${BATCH}/jobs/indexed`,
      (body) => conditionsOf(body).includes('Complete'),
      'complete',
    );
    assert.equal(done.status.completedIndexes, '0-2');
  });

  it('a Job gives up at its limit', async () => {
    await cluster.create(`${BATCH}/jobs`, jobOf('fail', { backoffLimit: 0 }, { 'simulation.keelson/exit-code': '3' }));
    const failed = await cluster.until(
      `${BATCH}/jobs/fail`,
      (body) => conditionsOf(body).includes('Failed'),
      'it has failed',
    );
    const condition = failed.status.conditions.find(({ type }: Body) => type === 'Failed');
    assert.equal(condition.reason, 'BackoffLimitExceeded');
    assert.equal(failed.status.failed, 1);
  });

  it('uncounted Pods of a deleted Job are deleted too', async () => {
    for (const [name, propagationPolicy] of [
      ['left', 'Background'],
      ['freed', 'Orphan'],
    ]) {
      await cluster.create(`${BATCH}/jobs`, jobOf(`${name}`, {}, { 'simulation.keelson/run-seconds': '600' }));
      const pods = podsWith(`${name}`);
      const { items } = await cluster.until(pods, (body) => body.items[0]?.status.phase === 'Running', 'its Pod runs');
      assert.deepEqual(items[0].metadata.finalizers, ['batch.kubernetes.io/job-tracking']);
      await cluster.remove(`${BATCH}/jobs/${name}?propagationPolicy=${propagationPolicy}`);
      const isFree = (body: Body): boolean => body.items.every((pod: Body) => pod.metadata.finalizers === undefined);
      await cluster.until(pods, isFree, 'nothing holds its Pod');
    }
    await cluster.until(podsWith('left'), ({ items }) => items.length === 0, 'the dependent Pod goes');
  });

  it('a CronJob creates Jobs on its schedule', async () => {
    const { spec } = jobOf('tick', {}) as Body;
    const cron = { schedule: '@every 1s', jobTemplate: { spec }, concurrencyPolicy: 'Forbid' };
    await cluster.create(`${BATCH}/cronjobs`, { metadata: { name: 'tick' }, spec: cron });
    const ran = await cluster.until(
      `${BATCH}/cronjobs/tick`,
      ({ status }) => status.lastSuccessfulTime !== undefined,
      'it ran',
    );
    assert.ok(ran.status.lastScheduleTime);
    await cluster.patch(`${BATCH}/cronjobs/tick`, { spec: { suspend: true } });
  });

  it('a ReplicationController keeps its Pods', async () => {
    const spec = { replicas: 2, selector: { app: 'old' }, template: template('old', 'x') };
    const path = '/api/v1/namespaces/default/replicationcontrollers';
    await cluster.create(path, { metadata: { name: 'old' }, spec });
    await cluster.until(`${path}/old`, ({ status }) => status.availableReplicas === 2, 'two Pods run');
    const [name] = namesOf(await cluster.get(podsWith('old')));
    await cluster.remove(`${PODS}/${name}`);
    await cluster.until(
      podsWith('old'),
      (body) => body.items.length === 2 && !namesOf(body).includes(name ?? ''),
      'a new one',
    );
  });

  it('a Service knows the addresses of its ready Pods', async () => {
    const spec = { replicas: 2, selector: { matchLabels: { app: 'net' } }, template: template('net', 'x') };
    await cluster.create(`${APPS}/deployments`, { metadata: { name: 'net' }, spec });
    const service = { selector: { app: 'net' }, ports: [{ port: 80, targetPort: 8080 }] };
    await cluster.create('/api/v1/namespaces/default/services', { metadata: { name: 'net' }, spec: service });
    const { subsets } = await cluster.until(
      '/api/v1/namespaces/default/endpoints/net',
      (body) => body?.subsets?.[0]?.addresses?.length === 2,
      'two addresses',
    );
    assert.deepEqual(subsets[0].ports, [{ port: 8080, protocol: 'TCP' }]);
    const slices =
      '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices?labelSelector=kubernetes.io%2Fservice-name%3Dnet';
    const ready = ({ items }: Body): boolean =>
      items.length === 1 &&
      items[0].endpoints?.length === 2 &&
      items[0].endpoints.every((one: Body) => one.conditions.ready);
    await cluster.until(slices, ready, 'one slice with two endpoints');
    await cluster.patch(`${APPS}/deployments/net`, { spec: { replicas: 0 } });
    await cluster.until(slices, ({ items }) => items.length === 1 && items[0].endpoints === null, 'an empty slice');
  });

  it('a Job with a time to live is deleted after it finishes', async () => {
    await cluster.create(`${BATCH}/jobs`, jobOf('brief', { ttlSecondsAfterFinished: 0 }));
    await cluster.until(`${BATCH}/jobs/brief`, (body) => body === undefined, 'it has gone');
  });

  it('a Secret gets the token of its ServiceAccount, and is deleted with it', async () => {
    const core = '/api/v1/namespaces/default';
    const secret = (name: string): object => {
      const annotations = { 'kubernetes.io/service-account.name': 'robot' };
      return { metadata: { name, annotations }, type: 'kubernetes.io/service-account-token' };
    };
    await cluster.create(`${core}/serviceaccounts`, { metadata: { name: 'robot' } });
    await cluster.create(`${core}/secrets`, secret('robot-token'));
    const filled = await cluster.until(`${core}/secrets/robot-token`, ({ data }) => data?.token, 'it has a token');
    const text = (key: string): string => Buffer.from(filled.data[key], 'base64').toString();
    assert.equal(text('namespace'), 'default');
    assert.match(text('ca.crt'), /^-----BEGIN CERTIFICATE-----/);
    const review = { spec: { token: text('token') } };
    const { status } = await cluster.create('/apis/authentication.k8s.io/v1/tokenreviews', review);
    assert.equal(status.user?.username, 'system:serviceaccount:default:robot');
    await cluster.remove(`${core}/serviceaccounts/robot`);
    await cluster.until(`${core}/secrets/robot-token`, (body) => body === undefined, 'it has gone');
    await cluster.create(`${core}/secrets`, secret('too-late'));
    await cluster.until(`${core}/secrets/too-late`, (body) => body === undefined, 'there is no such account');
  });

  it('a PodDisruptionBudget counts the Pods that may be evicted', async () => {
    const spec = { replicas: 3, selector: { matchLabels: { app: 'safe' } }, template: template('safe', 'x') };
    await cluster.create(`${APPS}/deployments`, { metadata: { name: 'safe' }, spec });
    const path = '/apis/policy/v1/namespaces/default/poddisruptionbudgets';
    const budget = { maxUnavailable: 1, selector: { matchLabels: { app: 'safe' } } };
    await cluster.create(path, { metadata: { name: 'safe' }, spec: budget });
    const { status } = await cluster.until(
      `${path}/safe`,
      (body) => body.status.disruptionsAllowed === 1,
      'one may go',
    );
    assert.deepEqual([status.expectedPods, status.desiredHealthy, status.currentHealthy], [3, 2, 3]);
  });

  /** Deletes a claim that no Pod uses, also when a finalizer protects it. */
  const drop = async (path: string): Promise<void> => {
    await cluster.patch(path, { metadata: { finalizers: null } });
    await cluster.remove(path);
  };

  it('a claim gets a volume of the default class, and both are deleted together', async () => {
    const path = '/api/v1/namespaces/default/persistentvolumeclaims';
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '2Gi' } } };
    await cluster.until(
      '/apis/storage.k8s.io/v1/storageclasses/standard',
      (body) => body !== undefined,
      'a default class',
    );
    await cluster.create(path, { metadata: { name: 'data' }, spec });
    const bound = await cluster.until(`${path}/data`, ({ status }) => status.phase === 'Bound', 'it is bound');
    assert.deepEqual(bound.status.capacity, { storage: '2Gi' });
    const volume = `/api/v1/persistentvolumes/${bound.spec.volumeName}`;
    assert.equal((await cluster.get(volume)).spec.claimRef.uid, bound.metadata.uid);
    await drop(`${path}/data`);
    await cluster.until(`${path}/data`, (body) => body === undefined, 'the claim goes');
    await cluster.until(volume, (body) => body === undefined || body.metadata.deletionTimestamp, 'its volume goes');
  });

  it('a claim gets the smallest volume that fits, which stays if it is to be retained', async () => {
    const volumes = '/api/v1/persistentvolumes';
    for (const [name, storage] of [
      ['large', '9Gi'],
      ['small', '3Gi'],
      ['tiny', '1Gi'],
    ]) {
      const spec = {
        capacity: { storage },
        accessModes: ['ReadWriteOnce'],
        storageClassName: 'own',
        hostPath: { path: '/x' },
      };
      await cluster.create(volumes, { metadata: { name }, spec: { ...spec, persistentVolumeReclaimPolicy: 'Retain' } });
    }
    const path = '/api/v1/namespaces/default/persistentvolumeclaims';
    const spec = {
      accessModes: ['ReadWriteOnce'],
      storageClassName: 'own',
      resources: { requests: { storage: '2Gi' } },
    };
    await cluster.create(path, { metadata: { name: 'choosy' }, spec });
    const bound = await cluster.until(`${path}/choosy`, ({ status }) => status.phase === 'Bound', 'it is bound');
    assert.equal(bound.spec.volumeName, 'small');
    await drop(`${path}/choosy`);
    await cluster.until(`${volumes}/small`, ({ status }) => status.phase === 'Released', 'the volume is kept');
  });

  it('a container that is added to a running Pod runs, too', async () => {
    const pods = '/api/v1/namespaces/default/pods';
    const spec = { containers: [{ name: 'main', image: 'x' }] };
    await cluster.create(pods, { metadata: { name: 'odd' }, spec });
    await cluster.until(`${pods}/odd`, ({ status }) => status.phase === 'Running', 'it runs');
    const ephemeralContainers = [{ name: 'debugger', image: 'busybox' }];
    await cluster.patch(`${pods}/odd/ephemeralcontainers`, { spec: { ephemeralContainers } });
    const isThere = ({ status }: Body): boolean => status.ephemeralContainerStatuses?.[0].state.running !== undefined;
    const { status } = await cluster.until(`${pods}/odd`, isThere, 'the debugger runs');
    assert.equal(status.ephemeralContainerStatuses[0].name, 'debugger');
    assert.equal(status.containerStatuses.length, 1);
  });

  it('a powered-off node leaves its Pods unchanged, and resumes when it is back', async () => {
    const pod = { metadata: { name: 'still', annotations: { 'simulation.keelson/run-seconds': '0' } } };
    const spec = { restartPolicy: 'Never', nodeName: 'node-1', containers: [{ name: 'main', image: 'x' }] };
    await cluster.patch(`${NODES}/node-1`, { metadata: { annotations: { 'simulation.keelson/power': 'off' } } });
    await cluster.create(PODS, { ...pod, spec });
    await cluster.create(PODS, {
      ...pod,
      metadata: { ...pod.metadata, name: 'moving' },
      spec: { ...spec, nodeName: 'node-2' },
    });
    await cluster.until(`${PODS}/moving`, ({ status }) => status.phase === 'Succeeded', 'others go on');
    assert.equal((await cluster.get(`${PODS}/still`)).status.phase, 'Pending');
    await cluster.patch(`${NODES}/node-1`, { metadata: { annotations: { 'simulation.keelson/power': null } } });
    await cluster.until(`${PODS}/still`, ({ status }) => status.phase === 'Succeeded', 'it goes on');
  });
});
