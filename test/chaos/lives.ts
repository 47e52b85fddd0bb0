import assert from 'node:assert/strict';
import { adviseOnLife } from '../../chaos/seeds/lives.ts';
import type { PlanOptions } from '../../chaos/sim/plan.ts';
import { runSeed } from '../../chaos/sim/run-seed.ts';

/** Simulates a life, asserts that it ends healthy, and returns its trace. */
export async function traceHealthyLife(seed: number, steps: PlanOptions = {}): Promise<string> {
  const lines: string[] = [];
  const { plan, findings } = await runSeed(seed, {
    ...steps,
    profile: 'life',
    onLine: ({ atMs, text }) => lines.push(`${atMs} ${text}`),
  });
  if (findings.length > 0) assert.fail([...findings.map(({ text }) => text), adviseOnLife(plan)].join('\n'));
  return lines.join('\n');
}
