import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Index } from '../../base/brand.ts';
import { AppliedIndex } from '../../member/apply/applied-index.ts';
import { LinearizableReads } from '../../member/clients/linearizable-reads.ts';
import { HandClock } from './hand-clock.ts';

function reads() {
  const asked: bigint[] = [];
  const clock = new HandClock();
  const applied = new AppliedIndex(7 as Index);
  const ask = (context: bigint): void => void asked.push(context);
  const lone = { count: 0 };
  const onLoneRead = (): void => void lone.count++;
  const all = new LinearizableReads({ clock, applied, ask, onLoneRead, maxWaiting: 10, firstContext: 0n });
  const barrier = () => all.barrier({ atMs: 1000, signal: undefined, code: 'TIMEOUT' });
  return { all, applied, asked, barrier, clock, lone };
}

test('a read that no leader accepted is retried once, as soon as there is a leader', async () => {
  const { all, asked, barrier, clock } = reads();
  const read = barrier();
  all.dropped(1n);
  assert.deepEqual(asked, [1n]);
  all.leaderChanged();
  assert.deepEqual(asked, [1n, 2n]);
  clock.pass(100);
  assert.deepEqual(asked, [1n, 2n]);
  all.answered(2n, 7 as Index);
  await read;
  all.stop();
  assert.equal(clock.timers, 0);
});

test('a read in flight, and a member without reads, send nothing when the leader changes', async () => {
  const { all, asked, barrier } = reads();
  all.leaderChanged();
  assert.deepEqual(asked, []);
  const read = barrier();
  all.leaderChanged();
  assert.deepEqual(asked, [1n]);
  all.answered(1n, 7 as Index);
  await read;
  all.stop();
});

test('a confirmed read waits until its index is applied, and no longer than its deadline', async () => {
  const { all, applied, barrier, clock } = reads();
  let isServed = false;
  const served = barrier().then(() => (isServed = true));
  all.answered(1n, 8 as Index);
  await new Promise(setImmediate);
  assert.equal(isServed, false);
  applied.advance(8 as Index);
  await served;

  const late = barrier();
  all.answered(2n, 9 as Index);
  clock.pass(1000);
  await assert.rejects(late, { code: 'TIMEOUT_WAIT_APPLIED' });
  all.stop();
  assert.equal(clock.timers, 0);
});

test('a read is alone when it shares no round and none waits behind it', async () => {
  const { all, barrier, lone } = reads();
  const alone = barrier();
  all.answered(1n, 7 as Index);
  assert.equal(lone.count, 2, 'it waited for its round, and its client may send the next');

  const three = [barrier(), barrier(), barrier()];
  assert.equal(lone.count, 3, 'the first one has a round of its own');
  all.answered(2n, 7 as Index);
  all.answered(3n, 7 as Index);
  assert.equal(lone.count, 3);
  await Promise.all([alone, ...three]);
  all.stop();
});
