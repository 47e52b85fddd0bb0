import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import { at, type Json, type KubeObject } from '../../../apiserver/scheme/json.ts';
import { simulatedMetrics } from '../../../workloads/nodes/metrics.ts';
import { simulationOf } from '../../../workloads/nodes/own-nodes.ts';
import { ManualClock } from '../../apiserver/kit/manual-clock.ts';

const SIMULATED = { 'simulation.keelson/node': 'simulated' };

function pod(name: string, nodeName: string, annotations: Record<string, string>, ready = 'True'): Pod {
  const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web', uid: 'web', controller: true };
  return {
    metadata: { name, namespace: 'default', uid: name, annotations, ownerReferences: [owner] },
    spec: { nodeName, containers: [{ name: 'main', resources: { requests: { cpu: '100m', memory: '64Mi' } } }] },
    status: { phase: 'Running', hostIP: '198.19.0.1', conditions: [{ type: 'Ready', status: ready }] },
  } as unknown as Pod;
}

async function usageOf(plural: string, pods: readonly Pod[]): Promise<Record<string, unknown>> {
  const nodes = ['node-1', 'node-2', 'real'].map((name) => ({ name, labels: SIMULATED }));
  const encoded = pods.map((one) => ({ namespace: 'default', name: '', labels: {}, object: () => one as KubeObject }));
  const measured = {
    ...simulationOf(2),
    pods: async () => encoded,
    nodes: async () => nodes,
    clock: new ManualClock(0),
  };
  const found = simulatedMetrics(measured).find((definition) => definition.plural === plural);
  const objects: readonly KubeObject[] = (await found?.compute?.([])) ?? [];
  const usage = (one: KubeObject): unknown => {
    const [first] = (one['containers'] ?? [one]) as readonly Json[];
    return at(first, 'usage', 'cpu');
  };
  return Object.fromEntries(objects.map((one) => [one.metadata?.name, usage(one)]));
}

test('the usage of a node is that of its Pods, and real nodes are left to their own server', async () => {
  const pods = [pod('a', 'node-1', {}), pod('b', 'node-1', { 'simulation.keelson/cpu': '2' })];
  assert.deepEqual(await usageOf('nodes', pods), { 'node-1': '2050m', 'node-2': '0' });
  assert.deepEqual(await usageOf('pods', [pod('c', 'real', {})]), {});
});

test('a shared load is spread over the ready Pods of an owner', async () => {
  const shared = { 'simulation.keelson/shared-cpu': '1' };
  const pods = [pod('a', 'node-1', shared), pod('b', 'node-2', shared), pod('c', 'node-2', shared, 'False')];
  assert.deepEqual(await usageOf('pods', pods), { a: '500m', b: '500m', c: '0' });
});

test('ten thousand Pods on as many nodes are measured in a moment', async () => {
  const shared = { 'simulation.keelson/shared-cpu': '10k' };
  const pods = Array.from({ length: 10_000 }, (_, i) => pod(`pod-${i}`, `node-${(i % 2) + 1}`, shared));
  // A comparison of each Pod with all others would not end within the time of a test.
  assert.deepEqual(await usageOf('nodes', pods), { 'node-1': '5k', 'node-2': '5k' });
});
