import assert from 'node:assert/strict';
import { test } from 'node:test';
import { drawProcedures } from '../../chaos/life/story.ts';
import { runSeed } from '../../chaos/sim/run-seed.ts';

for (const seed of [28, 29, 31])
  test(`the life of seed ${seed} ends healthy: ${drawProcedures(seed).join(', ')}`, { timeout: 300_000 }, async () => {
    assert.deepEqual((await runSeed(seed, { profile: 'life' })).findings, []);
  });
