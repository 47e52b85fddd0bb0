import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JOIN_INTERRUPTIONS } from '../../chaos/life/interrupted-joins.ts';
import { MISTAKES } from '../../chaos/life/mistaken-recoveries.ts';
import type { ScriptName } from '../../chaos/life/scripts.ts';
import { completionOf } from '../../chaos/life/story.ts';
import { traceHealthyLife } from '../chaos/lives.ts';
import { variants } from '../kit/variants.ts';

/** The lines that show that a script has reached its cases. */
const EXPECTED: Readonly<Record<Exclude<ScriptName, 'recovery-pairs'>, readonly string[]>> = {
  'interrupted-joins': JOIN_INTERRUPTIONS.map(({ name }) => completionOf(name)),
  'joins-in-rotation': [1, 2, 3].map((count) => `continues its join after ${count} masters`),
  'power-cuts-in-rotation': ['m1', 'm2', 'm3'].map((name) => `${name} loses power while it switches its keys`),
  'reinstalled-masters': ['m1', 'm2', 'm3'].map((name) => `${name} is reinstalled`),
  'mistaken-recoveries': Object.keys(MISTAKES),
};

for (const [script, lines] of Object.entries(EXPECTED))
  for (const seed of variants([1, 2, 3, 4, 5]))
    test(`the script ${script} ends healthy with seed ${seed}`, async () => {
      const trace = await traceHealthyLife(seed, { script });
      assert.deepEqual(
        lines.filter((line) => !trace.includes(line)),
        [],
      );
    });
