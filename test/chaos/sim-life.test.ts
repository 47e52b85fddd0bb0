import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PROCEDURES } from '../../chaos/life/procedures.ts';
import { drawProcedures } from '../../chaos/life/story.ts';
import { runSeed } from '../../chaos/sim/run-seed.ts';

test('consecutive seeds begin with every ordered pair of procedures', () => {
  const length = Object.keys(PROCEDURES).length ** 2;
  for (const first of [1, 77, 123_456]) {
    const pairs = Array.from({ length }, (_, i) =>
      drawProcedures(first + i)
        .slice(0, 2)
        .join(),
    );
    assert.equal(new Set(pairs).size, length);
  }
});

test('a life ends healthy, and its seed replays', { timeout: 240_000 }, async () => {
  const { findings, trace } = await runSeed(4, { profile: 'life', hashed: true });
  assert.deepEqual(findings, []);
  assert.equal((await runSeed(4, { profile: 'life', hashed: true })).trace, trace);
});
