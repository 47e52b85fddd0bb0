import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { replicaSetController } from '../../../workloads/controllers/apps/replica-set.ts';
import { parseProfile } from '../../../workloads/scheduler/profile.ts';
import { schedulerController } from '../../../workloads/scheduler/scheduler.ts';
import { storageCluster } from '../storage/kit.ts';

const parse = (text: string) =>
  parseProfile(`apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n${text}`);
const plugins = (...all: string[]): string => `profiles: [{pluginConfig: [${all}]}]`;
const fit = (strategy: string): string => `{name: NodeResourcesFit, args: {scoringStrategy: {type: ${strategy}}}}`;
const spread = (constraints = '', type = 'List'): string =>
  `{name: PodTopologySpread, args: {defaultingType: ${type}, defaultConstraints: [${constraints}]}}`;
const racks = (action: string): string => `{topologyKey: rack, maxSkew: 1, whenUnsatisfiable: ${action}}`;
const curve = (points: string): string =>
  fit(`RequestedToCapacityRatio, requestedToCapacityRatio: {shape: [${points}]}`);
const PACK = fit('MostAllocated');

/** Returns the nodes of four replicas. Node `a` has less CPU and memory than `b`, and more GPUs. */
async function placement(t: TestContext, text: string): Promise<string> {
  const s = storageCluster(t, (clock) => [schedulerController(clock, parse(text)), replicaSetController]);
  for (const [name, size, gpus] of [
    ['a', 10, 40],
    ['b', 100, 4],
  ] as const) {
    const capacity = { cpu: `${size}`, memory: `${size}Gi`, pods: '9', 'example.com/gpu': `${gpus}` };
    await s.create('node', name, {
      metadata: { labels: { rack: name, 'kubernetes.io/hostname': name } },
      status: { capacity },
    });
  }
  const [labels, requests] = [{ app: 'web' }, { cpu: '1', memory: '1Gi', 'example.com/gpu': '1' }];
  const containers = [{ name: 'main', image: 'x', resources: { limits: requests } }];
  await s.create('replicaSet', 'web', {
    spec: { replicas: 4, selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } },
  });
  await s.lead();
  return s
    .list('pod')
    .map(({ spec }) => spec.nodeName)
    .sort()
    .join('');
}

test('the scoring strategy and the default constraints decide where Pods go', async (t) => {
  for (const [text, expected] of [
    ['', 'aabb'],
    [plugins(spread()), 'bbbb'],
    [plugins(spread(), fit('LeastAllocated')), 'bbbb'],
    [plugins(spread(), PACK), 'aaaa'],
    [plugins(spread(), fit('MostAllocated, resources: [{name: cpu}, {name: example.com/gpu, weight: 3}]')), 'bbbb'],
    [plugins(spread(), curve('{utilization: 0, score: 0}, {utilization: 30, score: 10}, {utilization: 40}')), 'aaab'],
    [plugins(spread(racks('DoNotSchedule')), PACK), 'aabb'],
    [plugins(spread(racks('ScheduleAnyway')), PACK), 'aabb'],
  ] as const)
    assert.equal(await placement(t, text), expected, text);
});

test('every other setting of kube-scheduler is rejected by name', () => {
  for (const [text, expected] of [
    ['extenders: [{}]\nparallelism: 3', /"extenders".*"parallelism"/],
    ['profiles: [{plugins: {score: {}}}]', /profiles\[0\].plugins/],
    ['profiles: [{schedulerName: other}]', /schedulerName: Unsupported value: "other"/],
    ['profiles: [{}, {}]', /only one profile/],
    [plugins('{name: NodeAffinity, args: {addedAffinity: {}}}'), /"NodeAffinity"/],
    [plugins('{name: NodeResourcesFit, args: {ignoredResources: [a]}}'), /ignoredResources/],
    [plugins('{name: NodeResourcesFit, args: {defaultingType: List}}'), /defaultingType: Forbidden/],
    [plugins(PACK, PACK), /Duplicate/],
    [plugins(fit('Best')), /"Best"/],
    [plugins(fit('MostAllocated, resources: [{name: cpu, weight: 101}]')), /weight/],
    [plugins(curve('')), /shape: Required/],
    [plugins(curve('{utilization: 5}, {utilization: 5}')), /shape\[1\].utilization/],
    [plugins(spread(racks('DoNotSchedule'), 'System')), /defaultingType/],
    [plugins(spread('{labelSelector: {}}')), /maxSkew.*topologyKey.*labelSelector/],
  ] as const)
    assert.throws(() => parse(text), expected, text);
});
