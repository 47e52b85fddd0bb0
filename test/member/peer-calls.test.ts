import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PeerCalls } from '../../member/peers/calls.ts';
import { HandClock } from './hand-clock.ts';

test('a new leader ends the wait for a forwarded renewal, but not for a proposal', async () => {
  const calls = new PeerCalls(new HandClock());
  const renewal = calls.start({ case: 'leaseRenewals', leaseRenewals: { leases: [] } }, 7000, () => true);
  const proposal = calls.start({ case: 'proposeAll', proposeAll: { proposals: [], term: 1 } }, 7000, () => true);
  calls.failLeaderCalls();
  await assert.rejects(renewal, { code: 'LEADER_CHANGED' });
  const result = { case: 'proposeAll', proposeAll: { index: 1, term: 1, taken: 0 } } as const;
  calls.answer({ id: 2, result });
  assert.equal(await proposal, result);
});
