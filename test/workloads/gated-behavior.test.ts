// Features of the workloads that test/apiserver/release/gate-behavior.ts lists, and that no larger test covers.
import assert from 'node:assert/strict';
import { after, before, describe, it, test } from 'node:test';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import { podsToDelete } from '../../workloads/controllers/core/deletion-order.ts';
import type { Answer } from '../apiserver/kit/server.ts';
import { template, Workloads } from '../apiserver/kit/workloads.ts';

type Body = Answer['body'];
const PODS = '/api/v1/namespaces/default/pods';
const BATCH = '/apis/batch/v1/namespaces/default';
const DEVICES = '/apis/resource.k8s.io/v1';
const HOST = 'kubernetes.io/hostname';
const containers = [{ name: 'main', image: 'x' }];
const pendingJob = { template: { spec: { containers, restartPolicy: 'Never', nodeSelector: { [HOST]: 'none' } } } };

test('a scale-down goes by cost, and then by the magnitude of the age', () => {
  const podOf = (uid: string, ageSeconds: number, cost = '0'): Pod => {
    const annotations = { 'controller.kubernetes.io/pod-deletion-cost': cost };
    const metadata = { uid, annotations, creationTimestamp: new Date(-1000 * ageSeconds).toISOString() };
    return { metadata, spec: {}, status: {} } as unknown as Pod;
  };
  const pods = [podOf('a', 1, '5'), podOf('b', 1000), podOf('c', 900), podOf('d', 10), podOf('e', 9000, '-5')];
  assert.equal(
    podsToDelete(pods, 4, { related: [], nowMs: 0 })
      .map(({ metadata }) => metadata.uid)
      .join(''),
    'edbc',
  );
});

describe('with the default gates', { concurrency: true }, () => {
  let cluster: Workloads;
  before(async () => {
    cluster = await Workloads.start(2);
    await cluster.until(
      '/api/v1/nodes',
      ({ items }) => items.filter(({ spec }: Body) => !spec.taints).length === 2,
      'two nodes',
    );
  });
  after(() => cluster.close());

  const create = (path: string, name: string, spec: object, labels = {}): Promise<Body> =>
    cluster.create(path, { metadata: { name, labels }, spec });
  const bound = (name: string): Promise<Body> =>
    cluster.until(`${PODS}/${name}`, ({ spec }) => spec.nodeName, 'a node');

  async function places(name: string, spec: object, labels = {}): Promise<void> {
    await create(PODS, name, { containers, ...spec }, labels);
    await bound(name);
  }

  async function waits(name: string, spec: object, reason: RegExp, labels = {}): Promise<void> {
    await create(PODS, name, { containers, ...spec }, labels);
    await cluster.until(`${PODS}/${name}`, ({ status }) => reason.test(status.conditions?.[0].message), String(reason));
  }

  async function publish(name: string, ...slices: readonly object[]): Promise<void> {
    const [driver, pool] = [`${name}.example.com`, { name, generation: 1, resourceSliceCount: slices.length }];
    await create(`${DEVICES}/deviceclasses`, name, {
      selectors: [{ cel: { expression: `device.driver == "${driver}"` } }],
    });
    for (const [i, slice] of slices.entries())
      await create(`${DEVICES}/resourceslices`, `${name}-${i}`, { driver, pool, nodeName: 'node-1', ...slice });
  }

  async function claiming(name: string, exactly: object): Promise<object> {
    await create(`${DEVICES}/namespaces/default/resourceclaims`, name, { devices: { requests: [{ name, exactly }] } });
    return { resourceClaims: [{ name, resourceClaimName: name }] };
  }

  const spreadOnOneNode = (app: string, rule: object): object => ({
    nodeSelector: { [HOST]: 'node-1' },
    topologySpreadConstraints: [
      {
        maxSkew: 1,
        topologyKey: HOST,
        whenUnsatisfiable: 'DoNotSchedule',
        labelSelector: { matchLabels: { app } },
        ...rule,
      },
    ],
  });

  it('an administrator gets a device that is in use', async () => {
    await cluster.patch('/api/v1/namespaces/default', {
      metadata: { labels: { 'resource.kubernetes.io/admin-access': 'true' } },
    });
    await publish('single', { devices: [{ name: 'a' }] });
    await places('user', await claiming('user', { deviceClassName: 'single' }));
    await places('admin', await claiming('admin', { deviceClassName: 'single', adminAccess: true }));
  });

  it('partitions of a device share its counters', async () => {
    const counters = { memory: { value: '1Gi' } };
    const devices = ['a', 'b'].map((name) => ({ name, consumesCounters: [{ counterSet: 'card', counters }] }));
    await publish('split', { sharedCounters: [{ name: 'card', counters }] }, { devices });
    await places('first', await claiming('first', { deviceClassName: 'split' }));
    await waits('second', await claiming('second', { deviceClassName: 'split' }), /cannot allocate all claims/);
  });

  it('spreading counts excluded nodes only on request', async () => {
    for (const name of ['db-1', 'db-2']) await places(name, spreadOnOneNode('db', {}), { app: 'db' });
    await waits('db-3', spreadOnOneNode('db', { nodeAffinityPolicy: 'Ignore' }), /topology spread/, { app: 'db' });
  });

  it('spreading counts only the Pods with the same matchLabelKeys', async () => {
    const spec = spreadOnOneNode('web', { nodeAffinityPolicy: 'Ignore', matchLabelKeys: ['hash'] });
    for (const hash of ['a', 'b']) await places(`web-${hash}`, spec, { app: 'web', hash });
    await waits('web-again', spec, /topology spread/, { app: 'web', hash: 'b' });
    const [{ labelSelector }] = (await bound('web-a')).spec.topologySpreadConstraints;
    assert.deepEqual(labelSelector.matchExpressions, [{ key: 'hash', operator: 'In', values: ['a'] }]);
  });

  it('Pod-level requests count, also after a resize', async () => {
    await waits('large', { resources: { requests: { cpu: '9000' } } }, /Insufficient cpu/);
    await cluster.patch(`${PODS}/large/resize`, { spec: { resources: { requests: { cpu: '1m' } } } });
    await bound('large');
  });

  it('a Pod waits for its scheduling gate', async () => {
    await waits('gated', { schedulingGates: [{ name: 'quota' }] }, /scheduling gates/);
    await places('later', {});
    assert.equal((await cluster.patch(`${PODS}/gated`, { spec: { schedulingGates: null } })).spec.nodeName, undefined);
    await bound('gated');
  });

  it('the Pod of a StatefulSet has its index as a label', async () => {
    const spec = { ordinals: { start: 7 }, selector: { matchLabels: { app: 'set' } }, template: template('set', 'x') };
    await create('/apis/apps/v1/namespaces/default/statefulsets', 'set', spec);
    const { metadata } = await cluster.until(`${PODS}/set-7`, (pod) => pod !== undefined, 'the Pod');
    assert.equal(metadata.labels['apps.kubernetes.io/pod-index'], '7');
  });

  it('a Job of another manager gets no Pod', async () => {
    await create(`${BATCH}/jobs`, 'foreign', { ...pendingJob, managedBy: 'example.com/queue' });
    await create(`${BATCH}/jobs`, 'own', pendingJob);
    await cluster.until(`${BATCH}/jobs/own`, ({ status }) => status.active, 'the later Job runs');
    assert.deepEqual((await cluster.get(`${PODS}?labelSelector=job-name=foreign`)).items, []);
  });

  it('a Job that is suspended again can be moved', async () => {
    const path = `${BATCH}/jobs/moved`;
    await create(`${BATCH}/jobs`, 'moved', pendingJob);
    await cluster.until(path, ({ status }) => status.startTime, 'it starts');
    await cluster.patch(path, { spec: { suspend: true } });
    await cluster.until(path, ({ status }) => !status.startTime && !status.active, 'it stops');
    await cluster.patch(path, { spec: { template: { spec: { nodeSelector: { [HOST]: 'node-1' } } } } });
  });

  it("a CronJob's Job has its scheduled time", async () => {
    const jobTemplate = { metadata: { labels: { app: 'yearly' } }, spec: pendingJob };
    await create(`${BATCH}/cronjobs`, 'yearly', { schedule: '@yearly', timeZone: 'UTC', suspend: true, jobTemplate });
    await cluster.patch(`${BATCH}/cronjobs/yearly/status`, { status: { lastScheduleTime: '2024-01-01T00:00:00Z' } });
    await cluster.patch(`${BATCH}/cronjobs/yearly`, { spec: { suspend: false } });
    const { items } = await cluster.until(`${BATCH}/jobs?labelSelector=app=yearly`, (list) => list.items[0], 'a Job');
    assert.match(items[0].metadata.annotations['batch.kubernetes.io/cronjob-scheduled-timestamp'], /-01-01T00:00:00Z$/);
  });

  it('a namespace loses its Pods first', async () => {
    const path = '/api/v1/namespaces/ordered';
    await create('/api/v1/namespaces', 'ordered', {});
    await cluster.create(`${path}/configmaps`, { metadata: { name: 'a' } });
    const metadata = { name: 'a', finalizers: ['example.com/hold'] };
    await cluster.create(`${path}/pods`, { metadata, spec: pendingJob.template.spec });
    await cluster.remove(path);
    await cluster.until(path, ({ status }) => status.conditions, 'the first attempt');
    await cluster.get(`${path}/configmaps/a`);
    await cluster.patch(`${path}/pods/a`, { metadata: { finalizers: null } });
    await cluster.until(`${path}/configmaps/a`, (map) => map === undefined, 'the rest is deleted');
  });
});
