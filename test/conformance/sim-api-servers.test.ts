import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSeed } from '../../chaos/sim/run-seed.ts';

const PROFILE = { profile: 'api-servers' } as const;

test('API servers with their controllers run from a seed, and keep their guarantees', async () => {
  const brief = { ...PROFILE, durationMs: 15_000, hashed: true };
  const first = await runSeed(1, brief);
  assert.deepEqual(first.findings, [], 'replay: npm run sim -- --seed 1 --profile api-servers --trace');
  assert.ok(first.revision > 100, 'the clients of the API servers got something done');
  assert.equal((await runSeed(1, brief)).trace, first.trace, 'the same seed gives the same run');
});
