import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkConverged, checkPodHistory, type WorkloadObject } from '../../chaos/checkers/workloads.ts';

type Parts = Partial<Omit<WorkloadObject, 'metadata'>> & { readonly metadata?: Partial<WorkloadObject['metadata']> };

const object = (kind: string, name: string, owner: string | undefined, parts: Parts = {}): WorkloadObject => ({
  kind,
  ...parts,
  metadata: { name, uid: name, ownerReferences: owner === undefined ? [] : [{ uid: owner }], ...parts.metadata },
});
const containers = [{ image: 'a' }];
const ready = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
const pod = (name: string, owner: string, parts: Parts = {}): WorkloadObject =>
  object('Pod', name, owner, { status: ready, ...parts, spec: { nodeName: 'n', containers, ...parts.spec } });
const workload = (kind: string, parts: Parts = {}): WorkloadObject =>
  object(kind, 'w', undefined, {
    spec: { template: { spec: { containers } } },
    status: { readyReplicas: 1 },
    ...parts,
  });
const replicaSet = (name: string): WorkloadObject =>
  object('ReplicaSet', name, 'w', { spec: { template: { spec: { containers } } } });
const nodes = [object('Node', 'n', undefined), object('Node', 'm', undefined)];
const onPort = { spec: { containers: [{ image: 'a', ports: [{ hostPort: 80 }] }] } };
const complete = { succeeded: 1, conditions: [{ type: 'Complete', status: 'True' }] };
const set = workload('StatefulSet');

test('the checks of a cluster at rest report each planted violation', () => {
  const cases: readonly (readonly [readonly WorkloadObject[], string])[] = [
    [[workload('Deployment'), replicaSet('r'), pod('p', 'r')], ''],
    [[workload('Deployment'), replicaSet('r'), replicaSet('s'), pod('p', 'r')], 'two ReplicaSets of one template'],
    [[set, pod('p', 'w'), pod('q', 'w')], 'has 2 Pods, not 1'],
    [[set, pod('p', 'w', { spec: { containers: [{ image: 'old' }] } })], 'has 0 ready Pods of its template'],
    [[workload('StatefulSet', { status: {} }), pod('p', 'w')], 'has 0 ready Pods in its status'],
    [[workload('StatefulSet', { metadata: { generation: 2 } }), pod('p', 'w')], 'observed generation, not 2'],
    [[pod('p', 'gone')], 'Pod p is leaked'],
    [[set, pod('p', 'w', { metadata: { deletionTimestamp: 'then' } })], 'Pod p is never removed'],
    [[set, pod('p', 'w', { metadata: { finalizers: ['tracking'] } })], 'Pod p keeps tracking'],
    [[...nodes, workload('DaemonSet'), pod('p', 'w'), pod('q', 'w')], 'two Pods on one node'],
    [[set, pod('p', 'w', onPort), pod('q', 'w', onPort)], 'two Pods use the host port n:80'],
    [[workload('Job', { status: complete })], ''],
    [[workload('Job')], 'is not complete'],
    [[workload('Job', { status: { ...complete, succeeded: 2 } })], 'has 2 successes in its status, not 1'],
    [[workload('Job', { status: complete }), pod('p', 'w')], 'has 1 unfinished Pods'],
  ];
  for (const [objects, expected] of cases) {
    const found = checkConverged(objects).join('\n');
    assert.ok(expected === '' ? found === '' : found.includes(expected), `wanted "${expected}", got "${found}"`);
  }
});

test('a Pod keeps its node, and stays finished', () => {
  const versions = [object('Pod', 'p', 'w'), pod('p', 'w'), pod('p', 'w', { status: { phase: 'Failed' } })];
  assert.deepEqual(checkPodHistory(versions), []);
  assert.deepEqual(checkPodHistory([...versions, pod('p', 'w', { spec: { nodeName: 'm' } })]), [
    'Pod p was bound to n, then to m',
    'Pod p went from Failed to Running',
  ]);
});
