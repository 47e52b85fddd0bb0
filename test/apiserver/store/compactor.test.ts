import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keepCompacting } from '../../../apiserver/store/compactor.ts';
import { ManualClock } from '../kit/manual-clock.ts';
import { MemoryKv } from '../kit/memory-kv.ts';

const intervalMs = 300_000;
const onFailure = (what: string, error: unknown): void => assert.fail(`${what}: ${error}`);

test('several API servers on one store compact it once per interval, and keep one interval of history', async (t) => {
  const [kv, clock, stop] = [new MemoryKv(), new ManualClock(0), new AbortController()];
  const compact = t.mock.method(kv, 'compact');
  let written = kv.put1('/registry/x', Buffer.of(0));
  const running = [1, 2, 3].map(() => keepCompacting({ kv, clock, intervalMs, signal: stop.signal, onFailure }));
  await clock.advance(1);
  for (let round = 1; round <= 5; round++) {
    const older = written;
    written = kv.put1('/registry/x', Buffer.of(round));
    await clock.advance(intervalMs);
    assert.equal(compact.mock.callCount(), round);
    assert.ok(older <= kv.compacted && kv.compacted < written, `${older} <= ${kv.compacted} < ${written}`);
    assert.equal(Number(kv.value('compact_rev_key')), kv.compacted);
  }
  stop.abort();
  await Promise.all(running);
});

test('a failure is reported and the next round still runs', async () => {
  const [kv, clock, stop] = [new MemoryKv(), new ManualClock(0), new AbortController()];
  const revision = kv.put1('/registry/x', Buffer.of(1));
  let failures = 0;
  kv.down = true;
  const running = keepCompacting({ kv, clock, intervalMs, signal: stop.signal, onFailure: () => failures++ });
  await clock.advance(intervalMs);
  kv.down = false;
  await clock.advance(2 * intervalMs);
  stop.abort();
  await running;
  assert.equal(failures, 1);
  assert.ok(kv.compacted >= revision);
});

test('servers that each live for little more than one interval still compact', async () => {
  const [kv, clock] = [new MemoryKv(), new ManualClock(0)];
  for (let life = 0; life < 3; life++) {
    const revision = kv.put1('/registry/x', Buffer.of(life));
    const stop = new AbortController();
    const running = keepCompacting({ kv, clock, intervalMs, signal: stop.signal, onFailure });
    await clock.advance(1_000);
    kv.put1('/registry/y', Buffer.of(life));
    await clock.advance(359_000);
    stop.abort();
    await running;
    assert.equal(kv.compacted, revision);
  }
});
