import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Node } from '../../../apiserver/api/core/node.ts';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import { amountsOfContainers } from '../../../apiserver/api/core/pod-spec/resources.ts';
import { BASELINE_FEATURES } from '../../../apiserver/scheme/features.ts';
import { ClusterView } from '../../../workloads/scheduler/cluster-view.ts';
import { claimedDevices } from '../../../workloads/scheduler/devices/claims.ts';
import { Effort, isTooDemanding } from '../../../workloads/scheduler/effort.ts';
import { clash } from '../../../workloads/scheduler/filters.ts';
import { neighbourhoodsOf } from '../../../workloads/scheduler/neighbours.ts';
import { findToleration } from '../../../workloads/scheduler/node-match.ts';
import { requestsOf } from '../../../workloads/scheduler/requests.ts';
import { inventoryOf, slice } from './devices/kit.ts';

const node = { metadata: { name: 'n', labels: { zone: 'a' } }, spec: {}, status: {} } as unknown as Node;
const pod = (uid: string, spec: object = {}, namespace = 'default'): Pod =>
  ({ metadata: { namespace, uid }, spec, status: {} }) as unknown as Pod;
const terms = new Array(5000).fill({ topologyKey: 'zone', labelSelector: {}, namespaceSelector: {} });
const demanding = { affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } } };
const asking = (cpu: string) => ({ resources: { requests: { cpu } } });

function viewOf(count: number): ClusterView {
  const view = new ClusterView();
  view.load(
    [node],
    Array.from({ length: count }, (_, i) => pod(`p${i}`, { nodeName: 'n' })),
  );
  return view;
}

test('each affinity term is compared once with each Pod, up to a limit', () => {
  let comparisons = 0;
  const { near } = neighbourhoodsOf(viewOf(30), pod('new', demanding), () => void comparisons++);
  assert.deepEqual([comparisons, near.map(({ counts }) => counts.get('a'))], [30 * 5000, [30]]);
  assert.deepEqual(
    [30, 7000].map((count) => isTooDemanding(viewOf(count), pod('new', demanding))),
    [false, true],
  );
});

test('after a long attempt, only the demanding Pods of that namespace wait', async () => {
  let nowMs = 0;
  const seen: unknown[] = [];
  const tools = { clock: { nowMs: () => nowMs } as never, again: (ms: number) => seen.push(ms) };
  const effort = new Effort();
  const pods = [
    pod('a', demanding),
    pod('b', demanding),
    pod('c'),
    pod('d', demanding, 'other'),
    pod('e'),
    pod('f'),
    pod('b', demanding),
  ];
  for (const one of pods)
    await effort.spend(tools, { pod: one, hasDevices: false }, async () => {
      seen.push(one.metadata.uid);
      nowMs += 1000;
    });
  assert.deepEqual(seen, ['a', 3000, 'c', 'd', 'e', 'f', 'b']);
});

test('a Pod whose extended resources are devices is demanding', async () => {
  let nowMs = 0;
  const delays: number[] = [];
  const tools = { clock: { nowMs: () => nowMs } as never, again: (ms: number) => delays.push(ms) };
  const effort = new Effort();
  for (const uid of ['a', 'b'])
    await effort.spend(tools, { pod: pod(uid), hasDevices: true }, async () => {
      nowMs += 1000;
    });
  assert.deepEqual(delays, [3000]);
});

test('the search for devices ends at its deadline', () => {
  let nowMs = 0;
  const selectors = new Array(32).fill({ cel: { expression: 'true' } });
  const claim = { metadata: {}, status: {}, spec: { devices: { requests: [{ name: 'r', exactly: { selectors } }] } } };
  const inventory = inventoryOf({ slices: [slice('p', [{}])], allocated: [] });
  const tools = {
    features: BASELINE_FEATURES,
    clock: { nowMs: () => (nowMs += 100) },
    get: () => claim,
    list: () => [],
  };
  const devices = claimedDevices(
    pod('a', { resourceClaims: [{ name: 'c', resourceClaimName: 'c' }] }),
    tools as never,
    inventory,
  );
  assert.deepEqual(devices.type === 'claimed' && devices.on(node), {
    type: 'exhausted',
    message: 'timed out trying to allocate devices',
  });
});

test("a huge request leaves a node's sums as they were", () => {
  const view = viewOf(0);
  view.place(pod('small', { containers: [asking('2')] }), 'n');
  view.place(pod('huge', { containers: [asking('1e99')] }), 'n');
  view.release(pod('huge'));
  assert.equal(view.nodeInfos.get('n')?.used.cpu, 2000);
});

test('an init container counts with the sidecars before it, however many there are', () => {
  const sidecars = new Array(10_000).fill({ ...asking('1m'), restartPolicy: 'Always' });
  const { spec } = pod('a', { initContainers: [...sidecars, asking('20'), ...sidecars], containers: [asking('1')] });
  assert.equal(requestsOf(spec).get('cpu'), 30_000);
  assert.equal(amountsOfContainers(spec, 'requests').get('cpu')?.nanos, 30_000_000_000n);
});

test('long lists of host ports and tolerations match as short ones do', () => {
  const ports = [...Array.from({ length: 50 }, (_, i) => `TCP/::1/${i}`), 'TCP//80'];
  assert.deepEqual(
    ['TCP/::1/7', 'TCP//7', 'TCP/::2/80', 'TCP/::2/7', 'UDP//7'].map((port) => clash(ports, [port])),
    [true, true, true, false, false],
  );
  const tolerations = Array.from({ length: 50 }, (_, i) => ({ key: i === 20 ? '' : `k${i}`, operator: 'Exists' }));
  assert.deepEqual(
    ['k5', 'k30'].map((key) => findToleration(tolerations, { key, effect: 'NoExecute' })?.key),
    ['k5', ''],
  );
});
