import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSeed } from '../../chaos/sim/run-seed.ts';

test('the workload controllers and the scheduler run from a seed, and converge', async () => {
  const brief = { profile: 'workloads', durationMs: 8_000, hashed: true } as const;
  const first = await runSeed(2, brief);
  assert.deepEqual(first.findings, []);
  assert.ok(first.revision > 250, `the controllers wrote little: revision ${first.revision}`);
  assert.equal((await runSeed(2, brief)).trace, first.trace, 'the same seed gives the same run');
});
