import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Index } from '../../base/brand.ts';
import { Inflights, Progress } from '../../raft/progress.ts';
import { SnapshotSender } from '../../raft/snapshot.ts';

const at = (index: number): Index => index as Index;

function progress(state: 'probe' | 'replicate' | 'snapshot', match: number, next: number): Progress {
  const limits = { maxInflightMessages: 4, maxInflightBytes: 100 };
  const made = new Progress(at(next), { ...limits, learner: false, recentActive: true });
  made.match = at(match);
  if (state === 'replicate') made.becomeReplicate();
  if (state === 'snapshot') made.becomeSnapshot(new SnapshotSender({ chunkBytes: 10, timeoutTicks: 5 }));
  made.next = at(next);
  return made;
}

test('a rejection moves next back, unless it is stale', () => {
  // state, match, next, rejected, hint, is not stale, resulting next
  const table: ['probe' | 'replicate' | 'snapshot', number, number, number, number, boolean, number][] = [
    ['replicate', 5, 10, 4, 4, false, 10], // older than the match index
    ['replicate', 5, 10, 5, 5, false, 10],
    ['replicate', 5, 10, 9, 9, true, 6], // the pipeline restarts after match
    ['probe', 0, 10, 5, 5, false, 10], // responds to an earlier probe
    ['probe', 0, 10, 9, 8, true, 9],
    ['probe', 0, 10, 9, 2, true, 3],
    ['probe', 0, 10, 9, 99, true, 9], // never forward
    ['probe', 5, 10, 9, 2, true, 6], // never back to the match index
    ['probe', 0, 2, 1, 0, true, 1],
    ['snapshot', 5, 10, 9, 2, false, 10],
  ];
  for (const [state, match, next, refused, hint, isNews, after] of table) {
    const subject = progress(state, match, next);
    assert.equal(subject.backtrack(at(refused), at(hint)), isNews, `${state} ${match} ${next} refused ${refused}`);
    assert.equal(subject.next, after, `${state} ${match} ${next} refused ${refused}`);
  }
});

test('an acknowledgement moves match and next forward only', () => {
  // match, next, acknowledged, is not stale, resulting match, resulting next
  const table: [number, number, number, boolean, number, number][] = [
    [3, 5, 2, false, 3, 5],
    [3, 5, 3, false, 3, 5],
    [3, 5, 4, true, 4, 5],
    [3, 5, 9, true, 9, 10],
  ];
  for (const [match, next, index, isNews, matchAfter, nextAfter] of table) {
    const subject = progress('probe', match, next);
    assert.equal(subject.advanceTo(at(index)), isNews);
    assert.deepEqual([subject.match, subject.next], [matchAfter, nextAfter]);
  }
});

test('each state starts clean', () => {
  const subject = progress('replicate', 5, 20);
  subject.inflights.add(at(19), 50);
  subject.sentCommit = at(18);
  subject.becomeProbe();
  assert.deepEqual([subject.state, subject.next, subject.inflights.count, subject.sentCommit], ['probe', 6, 0, 5]);
  subject.probeSent = true;
  subject.becomeReplicate();
  assert.deepEqual(
    [subject.state, subject.next, subject.probeSent, subject.sender],
    ['replicate', 6, false, undefined],
  );
});

test('appends in flight are bounded by count and by bytes', () => {
  const inflights = new Inflights(3, 100);
  for (const last of [10, 12, 15]) inflights.add(at(last), 10);
  assert(inflights.full);
  inflights.freeUpTo(at(9));
  assert(inflights.full);
  inflights.freeUpTo(at(12)); // frees 10 as well
  assert.deepEqual([inflights.full, inflights.count], [false, 1]);
  inflights.add(at(20), 95); // over the byte limit, once
  assert(inflights.full);
  inflights.freeUpTo(at(15));
  assert.deepEqual([inflights.full, inflights.count], [false, 1]);
  for (const last of [21, 22]) inflights.add(at(last), 1); // wraps around the ring
  inflights.freeUpTo(at(21));
  assert.equal(inflights.count, 1);
  inflights.freeUpTo(at(22));
  assert.equal(inflights.count, 0);
});

test('a snapshot is sent in a window that acknowledgements advance', () => {
  const meta = { index: at(9), term: 2 as never, conf: {} as never };
  const sender = new SnapshotSender({ chunkBytes: 10, timeoutTicks: 3 });
  const chunk = (offset: number, length: number, done = false) => ({
    meta,
    offset,
    data: new Uint8Array(length),
    done,
  });
  const offsets = () => sender.takeReads().map(({ offset }) => offset);

  assert.deepEqual(offsets(), [0], 'the first read alone tells which snapshot it is');
  assert.deepEqual(offsets(), [], 'a read is asked once');
  assert(sender.provide(chunk(0, 10)));
  assert.deepEqual(offsets(), [10, 20, 30, 40, 50, 60, 70]);
  assert(!sender.provide(chunk(20, 10)), 'chunks go out in order');
  assert(sender.provide(chunk(10, 10)));
  assert(sender.provide(chunk(20, 10)));
  sender.acknowledge(10);
  assert.deepEqual(offsets(), [80]);
  assert(sender.provide(chunk(30, 10)));
  assert(sender.provide(chunk(40, 5, true)), 'the last one is shorter');
  sender.acknowledge(30);
  assert.deepEqual(offsets(), [], 'nothing lies beyond the last one');

  sender.refuse(20);
  assert.deepEqual(offsets(), [20, 30, 40, 50, 60, 70, 80, 90], 'a refusal rewinds');
  sender.refuse(20);
  assert.deepEqual(offsets(), [], 'once');

  for (let i = 0; i < 100; i++) sender.tick();
  assert.deepEqual(offsets(), [], 'no answer is due while it is being read');
  for (const offset of [20, 30]) assert(sender.provide(chunk(offset, 10)));
  assert(sender.provide(chunk(40, 5, true)));
  for (let i = 0; i < 3; i++) sender.tick();
  assert.deepEqual(offsets(), [20, 30, 40, 50, 60, 70, 80, 90], 'silence rewinds too');

  sender.unavailable();
  assert.deepEqual(offsets(), [], 'after a read that failed it waits');
  for (let i = 0; i < 3; i++) sender.tick();
  assert.equal(sender.meta, undefined);
  assert.deepEqual(offsets(), [0], 'and goes on with the newest');
  assert(sender.provide(chunk(0, 10)));
  sender.outdated();
  assert.deepEqual(offsets(), [0], 'one that the log has left behind is replaced at once');
  sender.outdated();
  assert.deepEqual(offsets(), [], 'but not again and again');
});

test('a follower may install a snapshot for as long as it takes', () => {
  const sender = new SnapshotSender({ chunkBytes: 10, timeoutTicks: 3 });
  const meta = { index: at(7), term: 2 as never, conf: {} as never };
  sender.takeReads();
  assert.ok(sender.provide({ meta, offset: 0, data: new Uint8Array(10), done: false }));
  assert.ok(sender.provide({ meta, offset: 10, data: new Uint8Array(5), done: true }));
  sender.acknowledge(10); // the last chunk is acknowledged once the whole snapshot is verified
  for (let i = 0; i < 1000; i++) sender.tick();
  assert.equal(sender.meta, meta);
  sender.refuse(0);
  assert.equal(sender.takeReads()[0]?.offset, 0, 'one that has lost them is sent all');
});
