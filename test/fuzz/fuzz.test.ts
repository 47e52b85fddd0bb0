import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fuzz } from './harness.ts';
import { TARGETS } from './targets.ts';

/** Long enough for a stack overflow, and for quadratic cost to show. */
const QUICK_LENGTH = 32 * 1024;

for (const [name, target] of Object.entries(TARGETS))
  test(`${name}: mutated and pumped input`, () => {
    const counts = { mutated: 0, accepted: 0, pumped: 0 };
    fuzz({ ...target, maxLength: Math.min(target.maxLength, QUICK_LENGTH) }, 1, counts);
    assert.ok(counts.accepted > 0, JSON.stringify(counts));
  });

test('an undocumented error is reported with its seed', () => {
  const target = { samples: ['[1]'], maxLength: 100, errors: [RangeError], run: JSON.parse };
  assert.throws(() => fuzz(target, 7, { mutated: 0, accepted: 0, pumped: 0 }), /seed 7, /);
});
