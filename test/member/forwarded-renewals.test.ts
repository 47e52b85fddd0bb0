import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MemberId } from '../../base/brand.ts';
import { StoreError } from '../../base/store-error.ts';
import { ForwardedRenewals, UNDECIDED } from '../../member/background/forwarded-renewals.ts';
import { MEMBER_LIMITS } from '../../member/limits.ts';
import type { PeerQuestion, PeerResult } from '../../member/peers/calls.ts';
import { EMPTY_RESPONSE_HEADER } from '../../proto/gen/etcd.ts';
import { HandClock } from './hand-clock.ts';

const LEADER = 2n as MemberId;

/** An expired lease; when it is renewed alone, the leader waits until it is revoked. */
const RUN_OUT = 7n;

/** Returns renewals with a leader that returns the id as the TTL, and the requests that the leader received. */
function renewals(options: { readonly fails?: boolean } = {}) {
  const asked: PeerQuestion[] = [];
  const timeouts: number[] = [];
  const ask = async (_leader: MemberId, call: PeerQuestion, timeoutMs: number): Promise<PeerResult> => {
    asked.push(call);
    timeouts.push(timeoutMs);
    if (options.fails === true) throw new StoreError('NOT_LEADER');
    if (call.case === 'leaseKeepAlive')
      return {
        case: 'leaseKeepAlive',
        leaseKeepAlive: { header: EMPTY_RESPONSE_HEADER, ID: call.leaseKeepAlive.ID, TTL: 0 },
      };
    assert.ok(call.case === 'leaseRenewals');
    const leases = call.leaseRenewals.leases.map(({ ID }) => ({ TTL: ID === RUN_OUT ? UNDECIDED : Number(ID) }));
    return { case: 'leaseRenewals', leaseRenewals: { leases } };
  };
  const clock = new HandClock();
  const forwarded = new ForwardedRenewals({ clock, ask, soon: setImmediate });
  return {
    renew: (ids: readonly bigint[]) => Promise.all(ids.map((id) => forwarded.renew(id, LEADER, clock.nowMs() + 1000))),
    renewWithin: (leftMs: number) => forwarded.renew(5n, LEADER, clock.nowMs() + leftMs),
    timeouts,
    sizes: () => asked.map((call) => (call.case === 'leaseRenewals' ? call.leaseRenewals.leases.length : 'alone')),
  };
}

test('renewals of one turn go to the leader together, and each gets its own response', async () => {
  const { renew, sizes } = renewals();
  assert.deepEqual(await renew([5n, 3n, 9n]), [5, 3, 9]);
  assert.deepEqual(await renew([4n]), [4]);
  assert.deepEqual(sizes(), [3, 1]);
});

test('an expired lease that still exists is renewed alone, and delays no other', async () => {
  const { renew, sizes } = renewals();
  assert.deepEqual(await renew([5n, RUN_OUT]), [5, 0]);
  assert.deepEqual(sizes(), [2, 'alone']);
});

test('a client with a short deadline does not shorten those of others', async () => {
  const { renewWithin, timeouts } = renewals();
  await Promise.all([renewWithin(5), renewWithin(1000), renewWithin(10)]);
  assert.deepEqual(timeouts, [1000]);
});

test('the number of renewals in a message is bounded', async () => {
  const { renew, sizes } = renewals();
  const ids = Array.from({ length: MEMBER_LIMITS.maxRenewalsPerCall + 1 }, (_, i) => BigInt(i + 100));
  assert.deepEqual(await renew(ids), ids.map(Number));
  assert.deepEqual(sizes(), [MEMBER_LIMITS.maxRenewalsPerCall, 1]);
});

test('renewals that were sent together fail together', async () => {
  const { renew } = renewals({ fails: true });
  const outcomes = await Promise.allSettled([renew([1n]), renew([2n])]);
  assert.deepEqual(
    outcomes.map(({ status }) => status),
    ['rejected', 'rejected'],
  );
});
