import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSeed } from '../../chaos/sim/run-seed.ts';
import { IS_RELEASE_RUN } from '../kit/variants.ts';

const [STEPS, MIN_SEQUENCES] = IS_RELEASE_RUN ? [3, 500] : [2, 100];

test(`no sequence of ${STEPS} steps on a chart leaves two clusters, loses a write or has no way back`, async (t) => {
  const lines: string[] = [];
  const { findings } = await runSeed(STEPS, { profile: 'sequences', onLine: ({ text }) => lines.push(text) });
  assert.deepEqual(findings, []);
  const [last = ''] = lines.slice(-1);
  t.diagnostic(last);
  assert.ok(Number(new RegExp(`^length ${STEPS}: (\\d+) sequences`).exec(last)?.[1]) > MIN_SEQUENCES, last);
});
