import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chargeOf } from '../../../apiserver/admission/quota-charge.ts';
import { quotaRulesOf } from '../../../apiserver/api/core/quota-usage.ts';
import { badRequest } from '../../../apiserver/errors.ts';

test('a removed limit rejects nothing, but is charged while the status has it', () => {
  const use = { rules: quotaRulesOf('secrets', undefined), object: {}, old: undefined, nowMs: 0, refuse: badRequest };
  const charge = chargeOf(use, { isForced: false, hasController: true });
  const [hard, used] = [{ secrets: '1' }, { secrets: '1' }];
  const quota = { metadata: { name: 'q' }, spec: {}, status: { hard, used } };
  assert.equal(charge.concerns(quota), true);
  assert.deepEqual(charge.addTo(quota), { ...quota, status: { hard, used: { secrets: '2' } } });
  assert.equal(charge.concerns({ ...quota, status: {} }), false);
});
