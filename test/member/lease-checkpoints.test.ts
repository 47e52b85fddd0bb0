import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Index } from '../../base/brand.ts';
import { LeaseCheckpoints } from '../../member/background/lease-checkpoints.ts';
import type { CommandBody } from '../../proto/command-rules.ts';
import { Deadlines } from '../../storage/lease/deadlines.ts';
import type { Applied } from '../../storage/machine/machine.ts';

/** A leader that has appended, but not applied, a checkpoint of 40 s for lease 1. */
function leader() {
  const at = { index: 0, term: 1 };
  const log: CommandBody[] = [];
  const apply = (change: Partial<Applied> = {}): void =>
    checkpoints.applied({ index: ++at.index as Index, leases: [], outcome: { type: 'none' }, ...change }, at.term);
  const commit = (): void => {
    for (const body of log.splice(0))
      if (body.case === 'leaseTimes') apply({ outcome: { type: 'leaseTimes', times: body.leaseTimes } });
  };
  const checkpoints = new LeaseCheckpoints({
    exists: () => true,
    append: (body) => log.push(body),
    propose: async (body) => {
      log.push(body);
      commit();
    },
  });
  const deadlines = new Deadlines();
  deadlines.promote(new Map([[1n, { ttlSeconds: 60 }]]), { nowMs: 0, extendMs: 0 });
  apply();
  checkpoints.record(deadlines, 20_500);
  const steps = {
    commit,
    apply,
    renew: () => checkpoints.withdraw([1n]),
    grant: () => apply({ leases: [{ type: 'granted', id: 1n, ttlSeconds: 60 }] }),
    elect: () => at.term++,
    skip: () => at.index++,
  };
  return { steps, inherit: () => checkpoints.inherit(at.index + 1).get(1n) };
}

for (const [name, story, expected] of [
  ['reaches the next leader', ['commit', 'apply'], 40],
  ['ends with a renewal', ['commit', 'renew'], undefined],
  ['ends with a renewal before it is applied', ['renew', 'commit'], undefined],
  ['does not reach the leader after the next', ['commit', 'elect', 'apply'], undefined],
  ['does not apply to a new lease with the same id', ['grant', 'commit'], undefined],
  ['ends with a snapshot, which may skip a withdrawal', ['commit', 'skip'], undefined],
  ['is ignored after a snapshot that may skip a grant', ['skip', 'commit'], undefined],
] as const)
  test(`a checkpoint ${name}`, async () => {
    const { steps, inherit } = leader();
    for (const step of story) await steps[step]();
    assert.equal(inherit(), expected);
  });

test('a renewal is not acknowledged if its withdrawal is applied in a later term', async () => {
  const { steps } = leader();
  steps.commit();
  steps.elect();
  await assert.rejects(steps.renew(), { code: 'NOT_LEADER' });
});
