import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import { findPodLosses } from '../../setup/losses.ts';
import type { Facts, Request } from '../../setup/model.ts';
import type { NodeApi } from '../../setup/node-api.ts';
import { checkRisks, findUnacceptedRisks } from '../../setup/risks.ts';
import { withServingRequests } from '../../setup/serving.ts';
import { drain } from '../../setup/update/drain.ts';
import { EMPTY_MACHINE, REQUESTS, setupStateOf } from './kit.ts';

const SCRATCH = { volumes: [{ name: 'a', emptyDir: {} }] };
const podOf = (kind: string | undefined, spec: object, phase = 'Running') =>
  ({
    metadata: { namespace: 'a', name: 'b', uid: '1', ownerReferences: kind && [{ kind, controller: true }] },
    spec,
    status: { phase },
  }) as Pod;

test("a Pod's removal is a loss if its data or its work does not return", () => {
  for (const [pod, expected] of [
    [podOf('ReplicaSet', { volumes: [{ name: 'a', persistentVolumeClaim: {} }] }), /^$/],
    [podOf('ReplicaSet', SCRATCH), /emptyDir volumes: a\/b$/],
    [podOf('StatefulSet', { volumes: [{ name: 'a', ephemeral: {} }] }), /ephemeral volumes: a\/b$/],
    [podOf('Job', {}), /progress of their Jobs/],
    [podOf('Job', SCRATCH, 'Succeeded'), /^$/],
    [podOf(undefined, {}), /no controller/],
    [podOf('DaemonSet', SCRATCH), /emptyDir/],
    [podOf('DaemonSet', { ...SCRATCH, priorityClassName: 'system-node-critical' }), /^$/],
  ] as const) {
    assert.match(findPodLosses([pod]).join(), expected, JSON.stringify(pod));
  }
});

test('a drain evicts a Pod with data only if the user has accepted that Pod, or all', async () => {
  for (const [consent, evicts] of [
    [{ allowsDataLoss: false, acceptedPods: ['another'] }, false],
    [{ allowsDataLoss: false, acceptedPods: ['1'] }, true],
    [{ allowsDataLoss: true }, true],
  ] as const) {
    const items = [podOf('ReplicaSet', SCRATCH)];
    let node = { metadata: {}, spec: { unschedulable: null } };
    const api = {
      read: async (path: string) => (path.includes('/pods') ? { items } : node),
      call: async (_method: string, _path: string, body: typeof node) => (node = body),
      send: async () => ({ status: items.pop() ? 201 : 404 }),
    } as unknown as NodeApi;
    const drained = drain(api, 'n1', { ...consent, print: () => undefined, timeoutMs: 60_000 });
    await (evicts ? drained : assert.rejects(drained, /a\/b\. No Pod was evicted; --allow-data-loss/));
    assert.deepEqual([items.length === 0, node.spec.unschedulable === true], [evicts, evicts]);
  }
});

test('a risk stops a new machine, and fails the status of an existing one until it is accepted', () => {
  const oldRunc = { versions: { ...EMPTY_MACHINE.versions, runc: [1, 1, 15] } } as const;
  const flannel = { isNode: true, podInterfaces: ['cni0', 'flannel.1'] };
  const rows: readonly [string, Partial<Facts>, Partial<Request>, expected: string, unaccepted: string][] = [
    ['10.0.0.1', {}, {}, '', ''],
    ['fd00::1', {}, {}, '', ''],
    ['10.0.0.1', { ...oldRunc, isNode: true }, {}, 'warning ContainerEscape', 'ContainerEscape'],
    ['10.0.0.1', { ...oldRunc, isNode: true }, { ignored: ['containerescape'] }, 'warning ContainerEscape', ''],
    ['203.0.113.1', {}, { address: '203.0.113.1' }, 'error UnencryptedPodTraffic', 'UnencryptedPodTraffic'],
    ['2001:db8::1', flannel, {}, 'warning UnencryptedPodTraffic', 'UnencryptedPodTraffic'],
    ['203.0.113.1', { isNode: true }, {}, '', ''],
    ['203.0.113.1', {}, { clusterSettings: { addons: 'coredns' } }, '', ''],
  ];
  for (const [address, facts, request, ...expected] of rows) {
    const usual = setupStateOf({ ...REQUESTS['the first master'], ...request }, { ...EMPTY_MACHINE, ...facts });
    const state = { ...usual, cluster: { ...usual.cluster, address } };
    const found = checkRisks(state).map(({ level, name }) => `${level} ${name}`);
    assert.deepEqual([found.join(), findUnacceptedRisks(state).join()], expected);
  }
});

test("kubelets request serving certificates, unless the user's configuration decides otherwise", () => {
  assert.equal(withServingRequests('a: 1 # kept\n'), 'a: 1 # kept\nserverTLSBootstrap: true\n');
  for (const kept of ['serverTLSBootstrap: false\n', 'tlsCertFile: /a\n', '{"serverTLSBootstrap":true}', 'a: [', ''])
    assert.equal(withServingRequests(kept), kept);
});
