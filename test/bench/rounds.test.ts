import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inRounds, type RoundPlan } from '../../bench/rounds.ts';

/** Runs sides a and b, where `taken` has the cores that something else takes in a run, such as `{ b2: 0.5 }`. */
async function rounds(
  plan: RoundPlan,
  taken: Readonly<Record<string, number>>,
): Promise<{ ran: string; kept: string }> {
  const ran: string[] = [];
  const runs = await inRounds(['a', 'b'], plan, async (side, round) => {
    const name = `${side}${round}`;
    ran.push(name);
    return { name, seconds: 2, otherCpuSeconds: 2 * (taken[name] ?? 0) };
  });
  const kept = [...runs.values()].flat().map(({ name }) => name);
  return { ran: ran.join(' '), kept: kept.join(' ') };
}

for (const [rule, extraRounds, taken, ran, kept] of [
  ['each round turns the order round', 5, { a1: 0.1 }, 'a1 b1 b2 a2', 'a1 a2 b1 b2'],
  ['one disturbed run drops its whole round', 5, { b1: 0.2 }, 'a1 b1 b2 a2 a3 b3', 'a2 a3 b2 b3'],
  [
    'extra rounds end, and the least disturbed count',
    1,
    { a1: 0.3, b2: 1, a3: 0.2 },
    'a1 b1 b2 a2 a3 b3',
    'a1 a3 b1 b3',
  ],
  ['without extra rounds all count', 0, { a1: 1 }, 'a1 b1 b2 a2', 'a1 a2 b1 b2'],
] as const)
  test(rule, async () => {
    assert.deepEqual(await rounds({ rounds: 2, extraRounds }, taken), { ran, kept });
  });
