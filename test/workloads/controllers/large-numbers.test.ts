import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import { timestamp } from '../../../apiserver/controller-api/calls.ts';
import { Prng } from '../../../base/prng.ts';
import { annotationsFor, REVISION } from '../../../workloads/controllers/apps/deployment-revisions.ts';
import { maxReplicas } from '../../../workloads/controllers/apps/deployment-sizes.ts';
import { IndexSet } from '../../../workloads/controllers/batch/index-set.ts';
import { latestTime, scheduleOf } from '../../../workloads/controllers/batch/schedule.ts';
import { pacePods } from '../../../workloads/controllers/core/pod-pace.ts';
import { repackSubsets } from '../../../workloads/controllers/network/repack-subsets.ts';
import { ManualClock } from '../../apiserver/kit/manual-clock.ts';
import { template, Workloads } from '../../apiserver/kit/workloads.ts';

const MAX_INT32 = 2 ** 31 - 1;
const range = (length: number): number[] => Array.from({ length }, (_, i) => i);

test('an IndexSet agrees with a Set, and holds two billion indexes', () => {
  const random = new Prng(1);
  const draw = (): number[] => range(20).filter(() => random.chance(0.6));
  for (let i = 0; i < 100; i++) {
    const [a, b] = [draw(), draw()];
    const set = IndexSet.parse(IndexSet.parse().with(a).toString());
    assert.deepEqual(
      range(30).filter((index) => set.has(index)),
      a,
    );
    assert.deepEqual(
      set.firstMissing(5),
      range(30)
        .filter((index) => !a.includes(index))
        .slice(0, 5),
    );
    assert.equal(set.countCommon(IndexSet.parse(b.join())), a.filter((index) => b.includes(index)).length);
  }
  const large = IndexSet.parse('0,3-2000000000').with([1, -1]).below(2e9);
  assert.deepEqual([String(large), large.size, large.firstMissing(2)], ['0,1,3-1999999999', 2e9 - 1, [2, 2e9]]);
});

test('Pods come in bursts while they get nodes, and slowly once they pile up', () => {
  const clock = new ManualClock(1_000_000);
  const pods = (count: number, phase: string, ageMs = 60_000, nodeName = ''): Pod[] =>
    new Array(count).fill({
      metadata: { creationTimestamp: timestamp(clock.wallMs() - ageMs) },
      spec: { nodeName },
      status: { phase },
    });
  for (const [bytes, existing, count, waits] of [
    [0, [], 500, []],
    [0, pods(5000, 'Running'), 500, []],
    [0, pods(5000, 'Pending', 0, 'node-1'), 500, []],
    [0, pods(1000, 'Failed'), 20, [1000]],
    [0, [...pods(1000, 'Pending'), ...pods(15, 'Pending', 0)], 5, [1000]],
    [1 << 20, [], 8, []],
    [1 << 20, pods(16, 'Running'), 1, [4000]],
    [1 << 20, pods(16, 'Running', 3000), 0, [4000]],
  ] as const) {
    const asked: number[] = [];
    const spec = { template: { spec: { hostname: 'x'.repeat(bytes) } } as never };
    const allowed = pacePods({ clock, again: (ms) => asked.push(ms) }, spec, { missing: MAX_INT32, pods: existing });
    assert.deepEqual([allowed, asked], [count, waits]);
  }
});

test('the latest of millions of missed starts is found in few steps', () => {
  const times = scheduleOf('* * * 1 *', 'Asia/Kathmandu');
  let steps = 0;
  const next = (afterMs: number): number | undefined => {
    steps++;
    return times.next(afterMs);
  };
  const latestMs = latestTime({ next }, Date.parse('1000-01-05T00:00:00Z'), Date.parse('2025-12-01T00:00:00Z'));
  assert.equal(timestamp(latestMs), '2025-01-31T18:14:00Z');
  assert.ok(steps < 64);
});

test('the surge fits an int32, and a long history of revisions is cut between two of them', () => {
  const strategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: `${'9'.repeat(400)}%` } };
  const deployment = (replicas: number) => ({ metadata: {}, spec: { replicas, strategy } }) as never;
  assert.deepEqual([0, MAX_INT32].map(deployment).map(maxReplicas), [0, MAX_INT32]);
  const history = `${REVISION}-history`;
  const annotations = annotationsFor(deployment(1), { [REVISION]: '7', [history]: '12,'.repeat(80_000) }, 8n);
  assert.equal(annotations[history], `${'12,'.repeat(666)}7`);
});

test('Endpoints with many ports and addresses keep their subsets', () => {
  const [ports, addresses] = [range(20_000).map((port) => ({ port })), range(20_000).map((i) => ({ ip: `::${i}` }))];
  assert.deepEqual(
    repackSubsets([{ ports, addresses }]).map((group) => [group.ports.length, group.addresses.length]),
    [[20_000, 20_000]],
  );
});

test('workloads with the largest counts and ordinals get their first Pods', async (t) => {
  const cluster = await Workloads.start(0);
  t.after(() => cluster.close());
  await cluster.create('/apis/apps/v1/namespaces/default/statefulsets', {
    metadata: { name: 'set' },
    spec: {
      replicas: MAX_INT32,
      ordinals: { start: MAX_INT32 },
      selector: { matchLabels: { app: 'a' } },
      template: template('a', 'x'),
    },
  });
  await cluster.create('/apis/batch/v1/namespaces/default/jobs', {
    metadata: { name: 'job' },
    spec: {
      completionMode: 'Indexed',
      completions: MAX_INT32,
      parallelism: 2,
      successPolicy: { rules: [{ succeededIndexes: '0-2000000000' }] },
      template: { spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'x' }] } },
    },
  });
  await cluster.until(
    '/apis/apps/v1/namespaces/default/statefulsets/set',
    ({ status }) => status.replicas === 1,
    'it has a Pod',
  );
  const { items } = await cluster.until(
    '/api/v1/namespaces/default/pods',
    (list) => list.items.length === 3,
    'three Pods',
  );
  assert.deepEqual(
    items.map(({ spec }: Pod) => spec.hostname),
    ['job-0', 'job-1', `set-${MAX_INT32}`],
  );
});
