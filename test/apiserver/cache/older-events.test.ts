import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { Entry } from '../../../apiserver/cache/entry.ts';
import { OlderEvents } from '../../../apiserver/cache/older-events.ts';
import type { CacheEvent } from '../../../apiserver/cache/types.ts';
import { ManualClock } from '../kit/manual-clock.ts';

it('watchers that resume together share their reads of the store', async () => {
  const object = new Entry({ namespace: '', name: 'x' }, 1, Buffer.from('{}'));
  const event = (resourceVersion: number): CacheEvent => ({
    type: 'ADDED',
    object,
    previous: undefined,
    resourceVersion,
  });
  const reads: string[] = [];
  const older = new OlderEvents(async (after, upTo) => {
    reads.push(`${after}-${upTo}`);
    return after < 5 ? undefined : Array.from({ length: upTo - after }, (_, i) => event(after + i + 1));
  }, new ManualClock(0));
  const results = await Promise.all([7, 8, 4, 6, 3, 7, 9].map((after) => older.between(after, 9)));
  assert.deepEqual(
    results.map((events) => events?.map(({ resourceVersion }) => resourceVersion).join('')),
    ['89', '89', undefined, '789', undefined, '89', '89'],
  );
  assert.deepEqual(reads, ['7-9', '4-7', '6-7']);
});

it('a read of older events does not delay a watcher that needs only the kept ones', async () => {
  const never = new Promise<undefined>(() => undefined);
  const older = new OlderEvents(async (after) => (after < 5 ? never : []), new ManualClock(0));
  await older.between(5, 9);
  void older.between(1, 9);
  assert.deepEqual(await Promise.race([older.between(6, 9), turn('still waiting')]), []);
});
