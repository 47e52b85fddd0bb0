import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EPISODES, PROCEDURE_NAMES } from '../../chaos/life/procedures.ts';
import { completionOf, drawProcedures } from '../../chaos/life/story.ts';
import { traceHealthyLife } from '../chaos/lives.ts';
import { variants } from '../kit/variants.ts';

/** Faults and interruptions may prevent a procedure. Up to this many further lives then run it alone. */
const MAX_FURTHER_LIVES = 25;

const completed = new Set<string>();

async function play(seed: number, procedures: readonly string[]): Promise<void> {
  const trace = await traceHealthyLife(seed, { procedures });
  for (const name of procedures) if (trace.includes(completionOf(name))) completed.add(name);
}

const EPISODE_NAMES = Object.keys(EPISODES);
const OTHER_NAMES = PROCEDURE_NAMES.filter((name) => !EPISODE_NAMES.includes(name));

for (const [seed, name] of OTHER_NAMES.entries()) {
  const procedures = [name, ...EPISODE_NAMES.slice(seed, seed + 1)];
  test(`a life ends healthy: ${procedures.join(', ')}`, () => play(seed, procedures));
}

for (const [position, name] of PROCEDURE_NAMES.entries())
  test(`a life completes ${name}`, async () => {
    for (let lap = 1; lap <= MAX_FURTHER_LIVES && !completed.has(name); lap++)
      await play(position + lap * PROCEDURE_NAMES.length, [name]);
    assert.ok(completed.has(name), `see: npm run sim -- --seed 1 --profile life --procedures ${name} --trace`);
  });

const SEEDS_OF_ALL_PAIRS = Array.from({ length: PROCEDURE_NAMES.length ** 2 }, (_, i) => i + 1);

for (const seed of variants(SEEDS_OF_ALL_PAIRS, 0))
  test(`the life of seed ${seed} ends healthy: ${drawProcedures(seed).join(', ')}`, async () => {
    await traceHealthyLife(seed);
  });
