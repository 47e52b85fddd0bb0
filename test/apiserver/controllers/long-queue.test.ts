import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WorkQueue } from '../../../apiserver/controllers/work-queue.ts';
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
