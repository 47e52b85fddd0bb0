import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { Entry } from '../../../apiserver/cache/entry.ts';
import { OlderEvents } from '../../../apiserver/cache/older-events.ts';
import type { CacheEvent } from '../../../apiserver/cache/types.ts';
import { StoreError } from '../../../base/store-error.ts';
import { ManualClock } from '../kit/manual-clock.ts';

const object = new Entry({ namespace: '', name: 'x' }, 1, Buffer.from('{}'));
const event = (resourceVersion: number): CacheEvent => ({
  type: 'ADDED',
  object,
  previous: undefined,
  resourceVersion,
});

/** A store with one event for each revision after `compacted`. */
function newStore(compacted: number) {
  const reads: string[] = [];
  const older = new OlderEvents(async (after, upTo) => {
    reads.push(`${after}-${upTo}`);
    await turn();
    return after < compacted ? undefined : Array.from({ length: upTo - after }, (_, i) => event(after + i + 1));
  }, new ManualClock(0));
  /** Returns the revisions that a watcher would replay. */
  const replay = async (after: number, upTo: number): Promise<number[] | undefined> =>
    (await older.between(after, upTo))?.map(({ resourceVersion }) => resourceVersion).filter((one) => one > after);
  return { reads, replay };
}

it('watchers that resume together share their reads of the store', async () => {
  const { reads, replay } = newStore(0);
  const results = await Promise.all([7, 8, 6, 5, 4].map((after) => replay(after, 9)));
  assert.deepEqual(
    results.map((revisions) => revisions?.join('')),
    ['89', '9', '789', '6789', '56789'],
  );
  assert.deepEqual(reads, ['7-9', '4-7']);
});

const ascending = Array.from({ length: 1000 }, (_, i) => i + 1);
const orders = { ascending, descending: ascending.toReversed(), mixed: ascending.map((i) => ((i * 387) % 1000) + 1) };
for (const [name, starts] of Object.entries(orders))
  it(`a thousand watchers in ${name} order, some of them too old, need few reads`, async () => {
    const { reads, replay } = newStore(700);
    const results = await Promise.all(starts.map((after) => replay(after, 1001)));
    assert.deepEqual(
      results.map((revisions) => revisions?.length),
      starts.map((after) => (after < 700 ? undefined : 1001 - after)),
    );
    assert.ok(reads.length <= 12, reads.join(' '));
  });

it('each watcher gets the events up to its own end while the history moves on', async () => {
  const { replay } = newStore(2);
  const results = await Promise.all([replay(1, 5), replay(3, 6), replay(2, 5), replay(4, 7), replay(2, 6)]);
  assert.deepEqual(
    results.map((revisions) => revisions?.join('')),
    [undefined, '456', '345', '567', '3456'],
  );
});

it('a read of older events does not delay a watcher that needs only the kept ones', async () => {
  const never = new Promise<undefined>(() => undefined);
  const older = new OlderEvents(async (after) => (after < 5 ? never : []), new ManualClock(0));
  await older.between(5, 9);
  void older.between(1, 9);
  assert.deepEqual(await Promise.race([older.between(6, 9), turn('still waiting')]), []);
});

it('a watcher whose read timed out must list again, so that the others can resume', async () => {
  const read = async (after: number): Promise<CacheEvent[]> => {
    if (after < 5) throw new StoreError('DEADLINE_EXCEEDED');
    return [event(9)];
  };
  const older = new OlderEvents(read, new ManualClock(0));
  const resume = () => [1, 8].map((after) => older.between(after, 9));
  await Promise.all(resume().map((one) => assert.rejects(one, { code: 'DEADLINE_EXCEEDED' })));
  assert.deepEqual(await Promise.all(resume()), [undefined, [event(9)]]);
});
