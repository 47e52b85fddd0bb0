import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Node } from '../../../apiserver/api/core/node.ts';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import type { Service } from '../../../apiserver/api/core/service.ts';
import { ClusterView } from '../../../workloads/scheduler/cluster-view.ts';
import { refusalOf, requirementsOf } from '../../../workloads/scheduler/filters.ts';
import { bestOf } from '../../../workloads/scheduler/scores.ts';

const HOST = 'kubernetes.io/hostname';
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

/** Returns the best nodes for a Pod, given the Pods on `a` and `b`. `b` has the large image `big`. */
function choose(incoming: Pod, on: Record<'a' | 'b', readonly Pod[]>): string {
  const images = [{ names: ['big:latest'], sizeBytes: 2 ** 30 }];
  const nodes = ['a', 'b'].map((name) => {
    const status = { allocatable, ...(name === 'b' ? { images } : {}) };
    return { metadata: { name, labels: { [HOST]: name } }, spec: {}, status } as unknown as Node;
  });
  const pods = Object.entries(on).flatMap(([nodeName, all]) =>
    all.map((one, i) => ({
      ...one,
      metadata: { ...one.metadata, uid: nodeName + i },
      spec: { ...one.spec, nodeName },
    })),
  );
  const view = new ClusterView();
  view.load(nodes, pods);
  const labelsOf = (): undefined => undefined;
  const volumes = { bound: [], delayed: [], exclusive: [] };
  const requirements = requirementsOf(view, incoming, { labelsOf, volumes, devices: { claims: [] } as never });
  const free = [...view.nodeInfos.values()].filter((nodeInfo) => refusalOf(requirements, nodeInfo) === undefined);
  const services = (): Service[] => [{ spec: { selector: { s: 'yes' } } } as unknown as Service];
  return String(bestOf(free, requirements, { view, labelsOf, services }).map(({ name }) => name));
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
