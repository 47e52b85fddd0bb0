import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { featuresOf } from '../../apiserver/scheme/features.ts';
import type { Answer } from '../apiserver/kit/server.ts';
import { Workloads } from '../apiserver/kit/workloads.ts';

type Body = Answer['body'];
const HOME = '/api/v1/namespaces/default';
const PODS = `${HOME}/pods`;
const SETS = '/apis/apps/v1/namespaces/default/statefulsets';
const HOST = 'kubernetes.io/hostname';
const HOLD = { metadata: { finalizers: ['example.com/hold'] } };
const RELEASE = { metadata: { finalizers: null } };

const specOf = (container: object) => ({
  terminationGracePeriodSeconds: 0,
  containers: [{ name: 'c', image: 'old', ...container }],
});
const sized = (cpu: number) => specOf({ resources: { requests: { cpu: `${cpu}` } } });
const conditionOf = (object: Body, wanted: string): Body =>
  object.status.conditions?.find(({ type }: Body) => type === wanted);

describe('the controllers of Kubernetes 1.38', () => {
  let cluster: Workloads;
  before(async () => {
    cluster = await Workloads.start(2, featuresOf('1.38'));
    await cluster.create('/apis/scheduling.k8s.io/v1/priorityclasses', { metadata: { name: 'high' }, value: 1000 });
  });
  after(() => cluster.close());

  const gone = (name: string): Promise<Body> =>
    cluster.until(`${PODS}/${name}`, (pod) => pod === undefined, `${name} is gone`);
  const reported = (text: string): Promise<Body> =>
    cluster.until(`${HOME}/events`, ({ items }) => items.some(({ message }: Body) => message.includes(text)), text);

  async function startSet(name: string, more: object): Promise<string> {
    const labels = { app: name };
    const spec = {
      replicas: 3,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: specOf({}) },
      ...more,
    };
    await cluster.create(SETS, { metadata: { name }, spec });
    await cluster.until(`${SETS}/${name}`, ({ status }) => status.availableReplicas === 3, 'the set is available');
    return `${SETS}/${name}`;
  }
  const update = (set: string) => cluster.patch(set, { spec: { template: { spec: specOf({ image: 'new' }) } } });

  async function run(name: string, spec: object): Promise<void> {
    await cluster.create(PODS, { metadata: { name }, spec: { automountServiceAccountToken: false, ...spec } });
    await cluster.until(`${PODS}/${name}`, ({ status }) => status.phase === 'Running', `${name} runs`);
  }

  it('recreates a StatefulSet only when its last old Pod is gone', async () => {
    const set = await startSet('db', { updateStrategy: { type: 'Recreate' } });
    assert.equal(conditionOf(await cluster.get(set), 'Progressing'), undefined);
    await cluster.patch(`${PODS}/db-2`, HOLD);
    await update(set);
    const waiting = await cluster.until(set, ({ status }) => status.replicas === 1, 'one Pod is left');
    assert.equal(conditionOf(waiting, 'Progressing').message, 'Deleting old revision pods');
    await gone('db-0');
    await cluster.patch(`${PODS}/db-2`, RELEASE);
    const done = await cluster.until(
      set,
      (one) => conditionOf(one, 'Progressing').reason === 'RecreateCompleted',
      'it is recreated',
    );
    assert.equal(done.status.updatedReplicas, 3);
  });

  it('does not count an unavailable Pod below the partition', async () => {
    const set = await startSet('part', {
      podManagementPolicy: 'Parallel',
      updateStrategy: { rollingUpdate: { partition: 2 } },
    });
    await cluster.patch(`${PODS}/part-0`, HOLD);
    await cluster.remove(`${PODS}/part-0`);
    await update(set);
    await cluster.until(`${PODS}/part-2`, (pod) => pod?.spec.containers[0].image === 'new', 'the last Pod is updated');
  });

  it('deletes a surplus Pod although a missing one cannot be created', async () => {
    const set = await startSet('full', { podManagementPolicy: 'Parallel', updateStrategy: { type: 'OnDelete' } });
    await cluster.patch(set, {
      spec: { ordinals: { start: 1 }, template: { spec: { priorityClassName: 'missing' } } },
    });
    await gone('full-0');
    await cluster.remove(set);
  });

  it('does not adopt a Pod whose number has a leading zero', async () => {
    await cluster.create(PODS, { metadata: { name: 'web-01', labels: { app: 'web' } }, spec: specOf({}) });
    await startSet('web', {});
    assert.equal((await cluster.get(`${PODS}/web-01`)).metadata.ownerReferences, undefined);
  });

  it('preempts for a deferred resize, unless the node forbids it', async () => {
    const nodeName = 'node-1';
    const forbid = (podPreemptionPolicy: object | null) =>
      cluster.patch(`/api/v1/nodes/${nodeName}`, { spec: { podPreemptionPolicy } });
    await forbid({ disableResizePreemption: ['example.com/autoscaler'] });
    await run('small', { ...sized(1), nodeName });
    await run('large', { ...sized(10), nodeName });
    await run('grows', { ...sized(2), nodeName, priorityClassName: 'high' });
    await cluster.patch(`${PODS}/grows/resize`, { spec: sized(8) });
    await reported('has disabled preemption');
    assert.equal((await cluster.get(`${PODS}/large`)).metadata.deletionTimestamp, undefined);
    await forbid(null);
    await gone('large');
    const resized = await cluster.until(
      `${PODS}/grows`,
      ({ status }) => status.containerStatuses[0].resources.requests.cpu === '8',
      'it is resized',
    );
    assert.equal(conditionOf(resized, 'SchedulerEvaluationCompleted'), undefined);
    await cluster.patch(`${PODS}/small/resize`, { spec: sized(9) });
    await reported('preemption cannot free enough');
  });

  it('spares a Pod whose budget has an empty selector', async () => {
    const nodeName = 'node-2';
    const budgets = '/apis/policy/v1/namespaces/kube-public/poddisruptionbudgets';
    await cluster.create('/apis/scheduling.k8s.io/v1/priorityclasses', { metadata: { name: 'middle' }, value: 1 });
    await run('victim', { ...sized(7), nodeName, priorityClassName: 'middle' });
    await cluster.create('/api/v1/namespaces/kube-public/pods', {
      metadata: { name: 'spared' },
      spec: { ...sized(7), nodeName },
    });
    await cluster.create(budgets, { metadata: { name: 'all' }, spec: { selector: {}, minAvailable: 1 } });
    await cluster.until(`${budgets}/all`, ({ status }) => status.currentHealthy === 1, 'the budget has its Pod');
    await run('urgent', { ...sized(7), nodeSelector: { [HOST]: nodeName }, priorityClassName: 'high' });
    await gone('victim');
  });

  it('hands a deferred resize that fits back to the kubelet', async () => {
    const allocatable = { cpu: '4', memory: '1Gi', pods: '10' };
    await cluster.create('/api/v1/nodes', {
      metadata: { name: 'real' },
      spec: { unschedulable: true },
      status: { allocatable },
    });
    await cluster.create(PODS, { metadata: { name: 'fits' }, spec: { ...sized(1), nodeName: 'real' } });
    await cluster.patch(`${PODS}/fits/status`, {
      status: { conditions: [{ type: 'PodResizePending', status: 'True', reason: 'Deferred' }] },
    });
    await cluster.until(
      `${PODS}/fits`,
      (pod) => conditionOf(pod, 'SchedulerEvaluationCompleted')?.reason === 'DeferredPodResize',
      'it is evaluated',
    );
  });

  it('spreads by all Pods of the namespace if the selector is empty', async () => {
    await run('first', { ...specOf({}), nodeName: 'node-2' });
    const constraint = {
      topologyKey: HOST,
      maxSkew: 1,
      minDomains: 2,
      whenUnsatisfiable: 'DoNotSchedule',
      labelSelector: {},
    };
    await cluster.create(PODS, {
      metadata: { name: 'second' },
      spec: { ...specOf({}), nodeSelector: { [HOST]: 'node-2' }, topologySpreadConstraints: [constraint] },
    });
    await reported('topology spread constraints');
  });
});
