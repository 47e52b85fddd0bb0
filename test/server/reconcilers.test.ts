import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StoreError } from '../../base/store-error.ts';
import { SimClock } from '../../chaos/sim/clock.ts';
import { EMPTY_MEMBER } from '../../proto/gen/etcd.ts';
import { RECONCILER_LIMITS } from '../../server/master/reconciler/limits.ts';
import { AGAIN, Reconcilers, reconcilerMetrics } from '../../server/master/reconciler/reconciler.ts';
import { commit, deletionOf, put } from '../../server/master/state/store.ts';
import { MemoryKv } from '../apiserver/kit/memory-kv.ts';

const { tickMs, resyncMs, failingMs } = RECONCILER_LIMITS;

function setUp() {
  const [clock, members] = [new SimClock(), [EMPTY_MEMBER]];
  const kv = Object.assign(new MemoryKv(), { memberList: async () => ({ members }) });
  const log: string[] = [];
  const logger = { info: () => log.push('recovered'), warn: ({ err }: { err?: Error }) => log.push(`${err?.message}`) };
  return { clock, kv, members, log, reconcilers: new Reconcilers({ clock, kv, logger }) };
}

test('a reconciler runs at its start, when one of its inputs changes and at its resync, and not otherwise', async () => {
  const { clock, kv, members, reconcilers } = setUp();
  const runs: string[] = [];
  let count = 0;
  const kinds = {
    key: { records: [{ key: '/key' }] },
    prefix: { records: [{ key: '/prefix/' }] },
    members: { members: true },
    local: { local: () => ({ count }) },
    timer: { everyMs: 20 * tickMs },
  } as const;
  const all = Object.entries(kinds).map(([name, inputs]) => ({ name, inputs, reconcile: async () => runs.push(name) }));
  for (const [change, expected] of [
    [() => reconcilers.start(...all), 'key local members prefix timer'],
    [() => commit(kv, [put('/other', '')]), ''],
    [() => commit(kv, [put('/key', '')]), 'key'],
    [() => commit(kv, [put('/prefix/a', '')]), 'prefix'],
    [() => commit(kv, [deletionOf('/prefix/a')]), 'prefix'],
    [() => members.push({ ...EMPTY_MEMBER, isLearner: true }), 'members'],
    [() => members.splice(1, 1, EMPTY_MEMBER), 'members'],
    [() => count++, 'local'],
    [() => clock.run(2 * tickMs), 'timer'],
    [() => clock.run(resyncMs), 'key local members prefix timer'],
    [() => [count++, reconcilers.stop()], ''],
  ] as const) {
    await change();
    await clock.run(2 * tickMs);
    assert.equal(runs.splice(0).sort().join(' '), expected, String(change));
  }
});

test('a changed record starts its reconciler at once, but only once between two ticks', async () => {
  const { clock, kv, reconcilers } = setUp();
  const ticks: number[] = [];
  const reconcile = async () => ticks.push(clock.nowMs() / tickMs);
  await reconcilers.start({ name: 'a', inputs: { records: [{ key: '/key' }] }, reconcile });
  for (const at of [2.25, 2.5, 2.75, 3.25]) clock.after(at * tickMs, () => void commit(kv, [put('/key', '')]));
  await clock.run(10 * tickMs);
  assert.deepEqual(ticks, [0, 2.25, 3, 3.25]);
});

test('records are read only after a change, and no change is missed when their watch ends', async (t) => {
  const { clock, kv, reconcilers } = setUp();
  let runs = 0;
  await reconcilers.start({ name: 'a', inputs: { records: [{ key: '/key' }] }, reconcile: async () => runs++ });
  const { mock: reads } = t.mock.method(kv, 'txn');
  for (const end of [() => undefined, () => kv.breakWatches(), () => kv.breakWatches(new StoreError('COMPACTED'))]) {
    runs = 0;
    end();
    await commit(kv, [put('/key', '')]);
    await clock.run(3 * tickMs);
    reads.resetCalls();
    await clock.run(resyncMs / 2);
    assert.deepEqual({ runs, reads: reads.callCount() }, { runs: 1, reads: 0 }, String(end));
  }
});

test('a change during a run causes another run', async () => {
  const { clock, reconcilers } = setUp();
  let runs = 0;
  await reconcilers.start({ name: 'a', inputs: { local: () => runs > 0 }, reconcile: async () => runs++ });
  await clock.run(5 * tickMs);
  assert.equal(runs, 2);
});

test('exclusive reconcilers take turns and delay no other, and none overlaps itself or begins after a stop', async () => {
  const { clock, reconcilers } = setUp();
  const starts: string[] = [];
  const slow = (name: string) => ({
    name,
    inputs: {},
    reconcile: async () => {
      starts.push(`${clock.nowMs() / tickMs} ${name}`);
      await clock.sleep(2.5 * tickMs);
      return AGAIN;
    },
  });
  void reconcilers.start(slow('free'), { ...slow('a'), isExclusive: true }, { ...slow('b'), isExclusive: true });
  await clock.run(7 * tickMs);
  reconcilers.stop();
  await clock.run(resyncMs);
  assert.deepEqual(starts, ['0 free', '0 a', '2.5 b', '3 free', '5 a', '6 free']);
});

test('the pause after a failure doubles up to its limit, even if the inputs change', async () => {
  const { clock, reconcilers } = setUp();
  const ticks: number[] = [];
  const reconcile = async (): Promise<void> => {
    ticks.push(clock.nowMs() / tickMs);
    throw new Error('EIO');
  };
  await reconcilers.start({ name: 'a', inputs: { local: () => ticks }, maxBackoffMs: 4 * tickMs, reconcile });
  await clock.run(15 * tickMs);
  assert.deepEqual(ticks, [0, 1, 3, 7, 11, 15]);
});

test('a lasting failure is in the status and the metrics, and is logged once for each time that it begins', async () => {
  const { clock, log, reconcilers } = setUp();
  let failure: Error | undefined;
  await reconcilers.start({
    name: 'a',
    inputs: {},
    reconcile: async () => (failure ? Promise.reject(failure) : AGAIN),
  });
  for (const [next, forMs, expected] of [
    [new StoreError('NO_LEADER'), 2 * failingMs, { error: undefined, metrics: [0, 0], logged: [] }],
    [new Error('EIO'), failingMs, { error: undefined, metrics: [8, 0], logged: ['EIO'] }],
    [new Error('EIO'), tickMs, { error: 'EIO', metrics: [9, 1], logged: [] }],
    [undefined, 2 * tickMs, { error: undefined, metrics: [9, 0], logged: ['recovered'] }],
    [new Error('EIO'), tickMs, { error: undefined, metrics: [10, 0], logged: ['EIO'] }],
    [new Error('EROFS'), tickMs, { error: undefined, metrics: [11, 0], logged: ['EROFS'] }],
  ] as const) {
    failure = next;
    await clock.run(forMs);
    const status = reconcilers.status();
    const metrics = reconcilerMetrics(status).map(({ value }) => value);
    assert.deepEqual({ error: status[0]?.error, metrics, logged: log.splice(0) }, expected);
  }
});
