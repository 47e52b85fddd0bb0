import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Leadership } from '../../../apiserver/controller-runner/leadership.ts';
import { CONTROLLER_LIMITS } from '../../../apiserver/controller-runner/limits.ts';
import { SilentServers } from '../../../apiserver/controller-runner/silent-servers.ts';
import { StoreError } from '../../../base/store-error.ts';
import { sleep } from '../../../io/timers.ts';
import { EMPTY_RANGE_REQUEST } from '../../../proto/gen/etcd.ts';
import { ManualClock } from '../kit/manual-clock.ts';
import { MemoryKv } from '../kit/memory-kv.ts';

const keysOf = async (kv: MemoryKv): Promise<number> => (await kv.range({ ...EMPTY_RANGE_REQUEST, key: '/k' })).count;

function oneServer() {
  const [kv, clock] = [new MemoryKv(), new ManualClock(0)];
  const errors: unknown[] = [];
  const onError = (_: string, error: unknown): void => void errors.push(error);
  return { kv, clock, errors, leadership: new Leadership({ kv, clock, key: '/k', identity: 'a', onError }) };
}

test('a leader whose work is slow to start remains the leader, and stops that work', async () => {
  const { kv, clock, errors, leadership } = oneServer();
  let hasBegun = (): void => undefined;
  const begun = new Promise<void>((resolve) => {
    hasBegun = resolve;
  });
  let isOver = false;
  const started = leadership.start(async () => {
    await begun;
    return async () => {
      isOver = true;
    };
  });
  await clock.advance(2 * CONTROLLER_LIMITS.leadershipTtlSeconds * 1000);
  assert.ok(leadership.isLeader);
  assert.ok(kv.renewals >= 5, `${kv.renewals} renewals`);
  hasBegun();
  await started;
  await leadership.close();
  assert.ok(isOver);
  assert.equal(await keysOf(kv), 0);
  assert.deepEqual(errors, []);
});

test('a leader that cannot start releases the leadership, and campaigns again', async () => {
  const { kv, clock, errors, leadership } = oneServer();
  let tries = 0;
  await leadership.start(async () => {
    if (++tries === 1) throw new Error('not yet');
    return async () => undefined;
  });
  assert.equal(leadership.isLeader, false);
  assert.equal(await keysOf(kv), 0);
  assert.equal(errors.length, 1);
  await clock.advance(CONTROLLER_LIMITS.leadershipRenewMs);
  assert.ok(leadership.isLeader);
  assert.equal(tries, 2);
  await leadership.close();
});

test('a leader remains the leader while one member of the store is stalled', async () => {
  const { kv, clock, errors, leadership } = oneServer();
  const renew = kv.leaseKeepAlive.bind(kv);
  // A client fails over to another member only if the call has a timeout.
  kv.leaseKeepAlive = async (id, { timeoutMs = 0, attemptTimeoutMs } = {}) => {
    await sleep(clock, attemptTimeoutMs ?? timeoutMs);
    if (attemptTimeoutMs === undefined || attemptTimeoutMs >= timeoutMs) throw new StoreError('DEADLINE_EXCEEDED');
    return renew(id);
  };
  await leadership.start(async () => async () => undefined);
  await clock.advance(3 * CONTROLLER_LIMITS.leadershipTtlSeconds * 1000);
  assert.ok(leadership.isLeader);
  assert.deepEqual(errors, []);
  await leadership.close();
});

test('a store outage is reported once, and the election is retried until it ends', async () => {
  const { kv, clock, errors, leadership } = oneServer();
  await leadership.start(async () => async () => undefined);
  for (let outage = 1; outage <= 2; outage++) {
    kv.down = true;
    await clock.advance(60_000);
    assert.equal(leadership.isLeader, false);
    assert.equal(errors.length, outage);
    kv.down = false;
    kv.delete1('/k'); // its lease has expired
    await clock.advance(CONTROLLER_LIMITS.leadershipRenewMs);
    assert.ok(leadership.isLeader);
  }
  await leadership.close();
});

test('a standby takes over when the process of the leader exits, and only then', async () => {
  const [kv, clock] = [new MemoryKv(), new ManualClock(0)];
  const watched: { readonly address: string; readonly end: (hasExited: boolean) => void }[] = [];
  const waitForExit = (address: string): Promise<boolean> => new Promise((end) => watched.push({ address, end }));
  const [leader, standby] = ['a', 'b'].map((identity) => {
    const presence = { address: `${identity}:6443`, waitForExit };
    return new Leadership({ kv, clock, key: '/k', identity, presence, onError: (_, error) => assert.ifError(error) });
  }) as [Leadership, Leadership];
  for (const each of [leader, standby]) await each.start(async () => async () => undefined);

  watched[0]?.end(false);
  await clock.advance(2 * CONTROLLER_LIMITS.leadershipAskMs);
  assert.deepEqual([leader.isLeader, standby.isLeader], [true, false]);
  assert.deepEqual(
    watched.map(({ address }) => address),
    ['a:6443', 'a:6443'],
  );

  watched[1]?.end(true);
  await clock.advance(1);
  assert.ok(standby.isLeader);
  // If the evidence was wrong, the former leader resigns at its next renewal.
  await clock.advance(CONTROLLER_LIMITS.leadershipRenewMs);
  assert.deepEqual([leader.isLeader, standby.isLeader], [false, true]);
  await Promise.all([leader.close(), standby.close()]);
});

test('a standby replaces a leader that is reported as silent, without waiting for its next campaign', async () => {
  const [kv, clock, silentServers] = [new MemoryKv(), new ManualClock(0), new SilentServers()];
  const [leader, standby] = ['a', 'b'].map((identity) => {
    const presence = { address: `${identity}:6443`, waitForExit: async () => false };
    const onError = (_: string, error: unknown) => assert.ifError(error);
    return new Leadership({ kv, clock, key: '/k', identity, presence, silentServers, onError });
  }) as [Leadership, Leadership];
  for (const each of [leader, standby]) await each.start(async () => async () => undefined);
  for (const [address, leads] of [
    ['c:6443', false],
    ['a:6443', true],
  ] as const) {
    silentServers.report([address]);
    await clock.advance(1);
    assert.equal(standby.isLeader, leads);
  }
  await Promise.all([leader.close(), standby.close()]);
});

test('a server whose controllers cannot run leads only while no other does', async () => {
  const [kv, clock] = [new MemoryKv(), new ManualClock(0)];
  const shared = { kv, clock, key: '/k', onError: (_: string, error: unknown) => assert.ifError(error) };
  const unfit = new Leadership({ ...shared, identity: 'a', isFit: () => false });
  const fit = new Leadership({ ...shared, identity: 'b' });
  const waitMs = CONTROLLER_LIMITS.unfitVacancies * CONTROLLER_LIMITS.leadershipAskMs;
  for (const each of [unfit, fit]) {
    await each.start(async () => async () => undefined);
    await clock.advance(waitMs);
  }
  assert.deepEqual([unfit.isLeader, fit.isLeader], [true, false]);
  unfit.stepDown();
  await clock.advance(waitMs);
  assert.deepEqual([unfit.isLeader, fit.isLeader], [false, true]);
  await Promise.all([unfit.close(), fit.close()]);
});
