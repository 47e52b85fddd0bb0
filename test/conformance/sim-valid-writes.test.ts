import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSeed } from '../../chaos/sim/run-seed.ts';
import { variants } from '../kit/variants.ts';

const SEEDS = [2, 4, 6, 7, 8, 9];

for (const [profile, guarantee] of [
  ['stale-containers', 'no object outlives its CRD or namespace'],
  ['stale-schemas', 'no acknowledged field is lost'],
  ['stale-quotas', 'no quota is exceeded'],
  ['stale-status', 'a status update repeats no call of a webhook'],
] as const)
  test(`on lagging API servers, ${guarantee}`, async () => {
    for (const seed of variants(SEEDS)) {
      const { findings, revision } = await runSeed(seed, { profile });
      assert.deepEqual(findings, [], `replay: npm run sim -- --seed ${seed} --profile ${profile} --trace`);
      assert.ok(revision > 300, `seed ${seed} wrote little: revision ${revision}`);
    }
  });

test('the same seed gives the same run on lagging API servers', async () => {
  const brief = { profile: 'stale-quotas', durationMs: 5_000, hashed: true } as const;
  assert.equal((await runSeed(1, brief)).trace, (await runSeed(1, brief)).trace);
});
