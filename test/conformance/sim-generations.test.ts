import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSeed } from '../../chaos/sim/run-seed.ts';

const OPTIONS = { profile: 'generations', hashed: true } as const;

test('restores, recoveries and returning masters leave one cluster or a reported conflict', async () => {
  for (let seed = 1; seed <= 10; seed++) assert.deepEqual((await runSeed(seed, OPTIONS)).findings, [], `seed ${seed}`);
});

test('a seed with generations replays', async () => {
  assert.equal((await runSeed(2, OPTIONS)).trace, (await runSeed(2, OPTIONS)).trace);
});
