import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keepCompacting } from '../../../apiserver/store/compactor.ts';
import { machineClock } from '../../../master/process/machine.ts';
import { ManualClock } from '../kit/manual-clock.ts';
import { MemoryKv } from '../kit/memory-kv.ts';

const until = async (what: string, is: () => boolean): Promise<void> => {
  for (const endMs = Date.now() + 10_000; !is(); ) {
    assert.ok(Date.now() < endMs, what);
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
};

test('several API servers on one store compact it once per interval, and keep at least one interval of history', {
  timeout: 20_000,
}, async () => {
  const kv = new MemoryKv();
  const compacted: { readonly revision: number; readonly atMs: number }[] = [];
  const compact = kv.compact.bind(kv);
  kv.compact = (request) => {
    compacted.push({ revision: request.revision, atMs: Date.now() });
    return compact(request);
  };
  const revisions: { readonly revision: number; readonly atMs: number }[] = [];
  const stop = new AbortController();
  const intervalMs = 200;
  const running = [1, 2, 3].map(() =>
    keepCompacting({
      kv,
      clock: machineClock,
      intervalMs,
      signal: stop.signal,
      onFailure: (what, error) => assert.fail(`${what}: ${error}`),
    }),
  );
  const writing = setInterval(
    () => revisions.push({ revision: kv.put1('/registry/x', Buffer.of(1)), atMs: Date.now() }),
    5,
  );
  await until('five compactions', () => compacted.length >= 5);
  clearInterval(writing);
  stop.abort();
  await Promise.all(running);
  assert.equal(Number(kv.value('compact_rev_key')), compacted.at(-1)?.revision);
  for (const [i, { revision, atMs }] of compacted.entries()) {
    assert.ok(i === 0 || revision > (compacted[i - 1]?.revision ?? 0), 'each goes further');
    const next = revisions.find((write) => write.revision > revision);
    assert.ok(next === undefined || atMs - next.atMs > intervalMs / 2, 'history is left');
  }
  const lastedMs = (compacted.at(-1)?.atMs ?? 0) - (compacted[0]?.atMs ?? 0);
  assert.ok(compacted.length <= 2 + lastedMs / (intervalMs * 0.9), `${compacted.length} in ${lastedMs} ms`);
});

test('a failure is reported and the next round still runs', { timeout: 20_000 }, async () => {
  const kv = new MemoryKv();
  kv.put1('/registry/x', Buffer.of(1));
  const stop = new AbortController();
  let failures = 0;
  kv.down = true;
  const running = keepCompacting({
    kv,
    clock: machineClock,
    intervalMs: 20,
    signal: stop.signal,
    onFailure: () => failures++,
  });
  await until('a failure', () => failures > 0);
  kv.down = false;
  await until('a compaction', () => kv.compacted > 0);
  stop.abort();
  await running;
});

test('servers that each live for little more than one interval still compact', async () => {
  const [kv, clock] = [new MemoryKv(), new ManualClock(0)];
  const onFailure = (what: string, error: unknown): void => assert.fail(`${what}: ${error}`);
  for (let life = 0; life < 3; life++) {
    const revision = kv.put1('/registry/x', Buffer.of(life));
    const stop = new AbortController();
    const running = keepCompacting({ kv, clock, intervalMs: 300_000, signal: stop.signal, onFailure });
    await clock.advance(1_000);
    kv.put1('/registry/y', Buffer.of(life));
    await clock.advance(359_000);
    stop.abort();
    await running;
    assert.equal(kv.compacted, revision);
  }
});
