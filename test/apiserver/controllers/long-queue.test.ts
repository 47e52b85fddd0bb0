import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WorkQueue } from '../../../apiserver/controller-runner/work-queue.ts';
import { ManualClock } from '../kit/manual-clock.ts';

test('a change overtakes the existing keys of a long queue, whose work never waits', async () => {
  const clock = new ManualClock(0);
  const existing = Array.from({ length: 10_000 }, (_, i) => `existing-${i}`);
  const done: string[] = [];
  const queue = new WorkQueue(async (key) => void done.push(key), { clock, concurrency: 1, onFailure: assert.fail });
  const nextTurn = clock.turn();
  queue.addExisting(existing);
  await nextTurn;
  const before = done.length;
  assert.ok(before < existing.length, 'the queue lets other work run');
  queue.add('changed');
  queue.add('existing-9999');
  while (done.length <= existing.length) await clock.turn();
  assert.deepEqual(
    done.slice(before, before + 4).filter((key) => /changed|9999/.test(key)),
    ['changed', 'existing-9999'],
  );
  assert.equal(new Set(done).size, existing.length + 1);
  await queue.close();
});

test('keys that hang in one namespace leave the others their turns', async () => {
  for (const [concurrency, expected] of [
    [2, ['a1', 'a2', 'b1', 'c1', 'b2']],
    [1, ['a1']],
  ] as const) {
    const clock = new ManualClock(0);
    const started: string[] = [];
    const work = (key: string): Promise<void> => {
      started.push(key);
      return new Promise((resolve) => key.startsWith('a') || resolve());
    };
    const queue = new WorkQueue(work, {
      clock,
      concurrency,
      namespaceOf: (key) => key.charAt(0),
      onFailure: assert.fail,
    });
    for (const key of ['a1', 'a2', 'a3', 'b1', 'b2', 'c1']) queue.add(key);
    await clock.turn();
    assert.deepEqual(started, expected);
  }
});

test('a key that changes during every call is slowed down', async () => {
  const clock = new ManualClock(0);
  let calls = 0;
  const work = async (key: string): Promise<void> => {
    calls++;
    queue.add(key);
  };
  const queue: WorkQueue = new WorkQueue(work, { clock, onFailure: assert.fail });
  queue.add('restless');
  for (let turn = 0; turn < 20; turn++) await clock.turn();
  assert.equal(calls, 100);
  await clock.advance(100);
  assert.equal(calls, 101);
  await queue.close();
});
