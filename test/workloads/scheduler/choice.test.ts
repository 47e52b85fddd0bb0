import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Node } from '../../../apiserver/api/core/node.ts';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import { pod as podShape } from '../../../apiserver/api/core/pod.ts';
import type { Service } from '../../../apiserver/api/core/service.ts';
import type { Informers } from '../../../apiserver/controller-api/informer.ts';
import { BASELINE_FEATURES, featuresOf } from '../../../apiserver/scheme/features.ts';
import { ClusterView } from '../../../workloads/scheduler/cluster-view.ts';
import { filterNodes, type PodRequirements, requirementsOf } from '../../../workloads/scheduler/filters.ts';
import { leastEviction } from '../../../workloads/scheduler/preemption.ts';
import { bestOf } from '../../../workloads/scheduler/scores.ts';
import { attempt, claim, clusterOf, inventoryOf, slice } from './devices/kit.ts';

const [HOST, ZONE] = ['kubernetes.io/hostname', 'topology.kubernetes.io/zone'];
const allocatable = { cpu: '10', memory: '10Gi', pods: '9' };

/** `labels`: one letter for each label. */
function pod(labels: string, spec: object = {}, more: object = {}): Pod {
  const metadata = { namespace: 'default', labels: Object.fromEntries([...labels].map((one) => [one, 'yes'])) };
  const containers = [{ name: 'main', image: 'app', resources: {} }];
  return { metadata: { ...metadata, generation: 2 }, spec: { containers, ...spec }, status: more } as unknown as Pod;
}
const asking = (requests: object): object => ({ containers: [{ name: 'main', resources: { requests } }] });
const term = (label: string): object => ({ topologyKey: HOST, labelSelector: { matchLabels: { [label]: 'yes' } } });
const prefers = (weights: Record<string, number>): object => ({
  preferredDuringSchedulingIgnoredDuringExecution: Object.entries(weights).map(([label, weight]) => ({
    weight,
    podAffinityTerm: term(label),
  })),
});
const needs = (...labels: string[]): object => ({ requiredDuringSchedulingIgnoredDuringExecution: labels.map(term) });

/** Returns a node in the zone that its first letter names. `b` has the large image `big`. */
function node(name: string, zone = name[0]): Node {
  const status = { allocatable, ...(name === 'b' ? { images: [{ names: ['big:latest'], sizeBytes: 2 ** 30 }] } : {}) };
  return { metadata: { name, labels: { [HOST]: name, [ZONE]: zone } }, spec: {}, status } as unknown as Node;
}

type Layout = Readonly<Record<string, readonly Pod[]>>;

function viewOf(on: Layout): ClusterView {
  const pods = Object.entries(on).flatMap(([nodeName, all]) =>
    all.map((one, i) => ({
      ...one,
      metadata: { ...one.metadata, uid: `${nodeName}/${i}` },
      spec: { ...one.spec, nodeName },
    })),
  );
  const view = new ClusterView();
  view.load(
    Object.keys(on).map((name) => node(name)),
    pods,
  );
  return view;
}

const labelsOf = (): undefined => undefined;
const volumes = { bound: [], delayed: [], exclusive: [] };

/** Returns the best nodes for a Pod, given the Pods on each. */
function choose(
  incoming: Pod,
  on: Layout | ClusterView,
  { features = BASELINE_FEATURES, devices = undefined as PodRequirements['devices'] } = {},
): string {
  const view = on instanceof ClusterView ? on : viewOf(on);
  const requirements = requirementsOf(view, incoming, { labelsOf, volumes, devices });
  const services = (): Service[] => [{ spec: { selector: { s: 'yes' } } } as unknown as Service];
  const best = bestOf(filterNodes(view, requirements).free, requirements, { view, labelsOf, services, features });
  return String(best.map(({ name }) => name).sort());
}

test('the scheduler weighs preferences as kube-scheduler does', () => {
  const [cpuHeavy, memoryHeavy] = [asking({ cpu: '4', memory: '1Gi' }), asking({ cpu: '1', memory: '4Gi' })];
  const shunning = { affinity: { podAntiAffinity: prefers({ n: 1 }) } };
  for (const [why, incoming, a, b, expected] of [
    ['no preference', pod(''), [], [], 'a,b'],
    [
      'weights of terms',
      pod('', { affinity: { podAffinity: prefers({ x: 1, y: 1, z: 9 }) } }),
      [pod('xy')],
      [pod('z')],
      'b',
    ],
    ["another Pod's preferred anti-affinity", pod('n'), [pod('', shunning)], [pod(''), pod('')], 'b'],
    ["another Pod's required affinity", pod('n'), [], [pod('', { affinity: { podAffinity: needs('n') } })], 'b'],
    ['the Pods of a Service', pod('s'), [pod('s')], [pod(''), pod('')], 'b'],
    ['balanced resources', pod('', cpuHeavy), [pod('', cpuHeavy)], [pod('', memoryHeavy)], 'b'],
    ['a large image', pod('', { containers: [{ image: 'big', resources: {} }] }), [], [pod('')], 'b'],
  ] as const)
    assert.equal(choose(incoming, { a, b }), expected, why);
});

test('each release scores as its kube-scheduler does', () => {
  const slices = [slice('a', [{}], { nodeName: 'a' }), slice('b', [{}, {}], { nodeName: 'b' })];
  const cluster = clusterOf({ slices, claims: [claim('c', [[{ count: 2 }, { count: 1 }]])] });
  const claiming = pod('', { resourceClaims: [{ name: 'c', resourceClaimName: 'c' }] });
  const devices = attempt(cluster, BASELINE_FEATURES, inventoryOf(cluster));
  const using = (cpu: number, memory: number): Pod => pod('', asking({ cpu: `${cpu}`, memory: `${memory}Gi` }));
  for (const [why, incoming, on, expected] of [
    ['the first alternative', claiming, { a: [], b: [pod('')] }, 'a b b'],
    ['an image volume', pod('', { volumes: [{ image: { reference: 'big' } }] }), { a: [], b: [pod('')] }, 'a a b'],
    ['the change of balance', using(1, 0), { a: [using(3, 3)], b: [using(0, 6)] }, 'a a b'],
  ] as const) {
    const chosen = (['1.34', '1.35', '1.36'] as const).map((release) =>
      choose(incoming, on, { features: featuresOf(release), ...(incoming === claiming && { devices }) }),
    );
    assert.equal(chosen.join(' '), expected, why);
  }
});

test("a workload's Pods count in their zone, also on nodes that cannot take another", () => {
  const ownerReferences = [{ kind: 'ReplicaSet', uid: 'set', controller: true }];
  const plain = pod('x', { affinity: { podAntiAffinity: needs('x') } });
  const replica = { ...plain, metadata: { ...plain.metadata, ownerReferences } } as unknown as Pod;
  const view = viewOf({ a1: [replica], a2: [], b1: [], b2: [], c1: [] });
  assert.equal(choose(replica, view), 'b1,b2,c1');
  view.place(replica, 'b1');
  assert.equal(choose(replica, view), 'c1');
  view.load([node('a1', 'c')], []);
  assert.equal(choose(replica, view), 'a2');
});

test('every search in a large cluster compares nodes of all zones', () => {
  const names = Object.entries({ a: 1200, b: 600, c: 10 }).flatMap(([zone, count]) =>
    Array.from({ length: count }, (_, i) => zone + i),
  );
  const view = viewOf(Object.fromEntries(names.map((name) => [name, []])));
  const preference = { matchExpressions: [{ key: ZONE, operator: 'In', values: ['c'] }] };
  const nodeAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference }] };
  for (let i = 0; i < 5; i++) assert.match(choose(pod('', { affinity: { nodeAffinity } }), view), /^c\d(,c\d){1,2}$/);
});

test('preemption takes the Pods that started last, as their kubelets report after the binding', () => {
  const half = (priority: number): Pod => pod('', { ...asking({ cpu: '5' }), priority });
  const view = viewOf({ a: [half(1), half(0)], b: [half(1), half(0)], c: [half(1), half(0)] });
  let report = (_: { now: Pod; before: Pod }): void => undefined;
  const of = (shape: unknown): object => ({
    listen: (listener: typeof report) => shape === podShape && (report = listener),
  });
  view.follow({ of } as Informers, () => undefined);
  const years = [2020, 2024, 2022, 2010, 2021, 2024];
  for (const { pod: before } of view.nodes
    .toSorted((a, b) => a.name.localeCompare(b.name))
    .flatMap(({ pods }) => [...pods.values()]))
    report({ before, now: { ...before, status: { startTime: `${years.shift()}-01-01T00:00:00Z` } } });
  const urgent = pod('', { ...asking({ cpu: '10' }), priority: 9 });
  const requirements = requirementsOf(view, urgent, { labelsOf, volumes });
  assert.equal(
    leastEviction(view, requirements, {
      ...filterNodes(view, requirements),
      budgets: { all: [], features: BASELINE_FEATURES },
    })?.nodeInfo.name,
    'b',
  );
});

test('one Pod must match all terms of a required affinity', () => {
  const incoming = pod('', { affinity: { podAffinity: needs('x', 'y') } });
  assert.equal(choose(incoming, { a: [pod('x'), pod('y')], b: [] }), '');
  assert.equal(choose(incoming, { a: [pod('x'), pod('y')], b: [pod('xy')] }), 'b');
});

test('a Pod holds its old requests until a resize is done, and never those of an infeasible one', () => {
  const running = (cpu: string): object => ({
    containerStatuses: [{ name: 'main', resources: { requests: { cpu } } }],
  });
  const shrinking = pod('', asking({ cpu: '1' }), running('9'));
  const conditions = [{ type: 'PodResizePending', status: 'True', reason: 'Infeasible' }];
  const infeasible = pod('', asking({ cpu: '99' }), { ...running('1'), conditions });
  assert.equal(choose(pod('', asking({ cpu: '5' })), { a: [shrinking], b: [infeasible] }), 'b');
});

test('a resize that moves CPU between containers holds it once', () => {
  const sized = (...cpus: string[]): object[] =>
    cpus.map((cpu, i) => ({ name: `c${i}`, resources: { requests: { cpu } } }));
  const moving = pod('', { containers: sized('1', '4') }, { containerStatuses: sized('4', '1') });
  assert.equal(choose(pod('', asking({ cpu: '5' })), { a: [moving] }), 'a');
});
