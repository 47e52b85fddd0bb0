import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CONDITIONS, countElections, replaceFrozenLeader } from '../../chaos/sim/elections.ts';

const SEEDS = [1, 2, 3];

test('a frozen leader is replaced after one election timeout, in one election', async () => {
  for (const members of [3, 5])
    for (const seed of SEEDS) {
      const { tookMs, terms } = await replaceFrozenLeader({ seed, members });
      assert.ok(tookMs > 800 && tookMs < 1100, `${members} members, seed ${seed}: ${tookMs} ms`);
      assert.equal(terms, 1);
    }
});

for (const [name, most] of [
  ['one stall of the leader, 0.3 to 0.8 s', 0],
  ['a stall of 1 to 1.8 s every 10 s', 2],
  ['busy cores', 1],
] as const)
  test(`elections in a minute with ${name}: at most ${most}`, async () => {
    for (const seed of SEEDS) {
      const elections = await countElections({ seed, members: 3 }, CONDITIONS[name], 60_000);
      assert.ok(elections <= most, `seed ${seed}: ${elections} elections`);
    }
  });
