import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import { WORKLOAD_LIMITS } from '../../../workloads/limits.ts';
import { SchedulingQueue } from '../../../workloads/scheduler/queue.ts';
import { ManualClock } from '../../apiserver/kit/manual-clock.ts';

const pod = (name: string, priority = 0): Pod =>
  ({ metadata: { namespace: 'default', name }, spec: { priority } }) as unknown as Pod;
const key = (name: string) => ({ namespace: 'default', name });

function start() {
  const [clock, started] = [new ManualClock(0), [] as string[]];
  return { clock, started, queue: new SchedulingQueue(clock, ({ name }) => started.push(name)) };
}

test('Pods start by priority, then in their order of arrival, and overtake a backlog', () => {
  const { queue, started } = start();
  const backlog = Array.from({ length: WORKLOAD_LIMITS.bindingsAtOnce }, (_, i) => pod(`p${i}`));
  queue.push([pod('low', -1), ...backlog, pod('first', 5), pod('second', 5)]);
  assert.deepEqual(started.splice(0).slice(0, 3), ['first', 'second', 'p0']);
  queue.push([pod('urgent', 9)]);
  for (const name of ['p0', 'p1', 'p2', 'p3']) queue.finish(key(name));
  assert.deepEqual(started, ['urgent', `p${backlog.length - 2}`, `p${backlog.length - 1}`, 'low']);
});

test('a Pod that changes during an attempt gets one more', () => {
  const { queue, started } = start();
  for (let i = 0; i < 3; i++) queue.push([pod('a')]);
  assert.deepEqual(started, ['a']);
  for (let i = 0; i < 3; i++) queue.finish(key('a'));
  assert.deepEqual(started, ['a', 'a']);
});

test('freed capacity is offered to a parked Pod before a new one of lower priority', async () => {
  const { queue, started, clock } = start();
  queue.park(pod('parked', 5));
  queue.wakeSoon({ isFreed: true });
  queue.push([pod('low'), pod('high', 9)]);
  assert.deepEqual(started, ['high']);
  await clock.advance(WORKLOAD_LIMITS.waitingPodsMs);
  assert.deepEqual(started, ['high', 'parked', 'low']);
});
