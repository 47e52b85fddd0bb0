import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LeaseKeeper, type LeaseKeeperOptions } from '../../member/background/lease-keeper.ts';
import { MEMBER_LIMITS } from '../../member/limits.ts';
import type { Applied } from '../../storage/machine/machine.ts';

test('expired leases are revoked as fast as their revokes are applied, one portion at a time', () => {
  const ids = Array.from({ length: 30_000 }, (_, i) => BigInt(i + 1));
  const proposed: bigint[] = [];
  const soon: (() => void)[] = [];
  let nowMs = 0;
  const keeper = new LeaseKeeper({
    clock: { nowMs: () => nowMs },
    machine: () => ({ grantedLeases: new Map(ids.map((id) => [id, { ttlSeconds: 5 }])) }),
    electionMs: 1000,
    isLeader: () => true,
    soon: (run: () => void) => soon.push(run),
    revoke: (id: bigint) => proposed.push(id),
  } as unknown as LeaseKeeperOptions);
  keeper.promote();
  nowMs = 6000;
  keeper.tick();
  let revoked = 0;
  while (proposed.length > 0) {
    assert.equal(proposed.length, MEMBER_LIMITS.maxRevokesAtOnce);
    const leases = proposed.splice(0).map((id) => ({ type: 'revoked', id }));
    keeper.applied({ leases } as unknown as Applied, 1);
    revoked += leases.length;
    soon.pop()?.();
  }
  assert.equal(revoked, ids.length);
});
