/** `npm run compare -- controllers`: see README.md. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { forEachBounded } from '../../../apiserver/controller-api/calls.ts';
import { SKIP } from '../../conformance/kube-components/kit.ts';
import { generate } from './generate.ts';
import { withPair } from './pair.ts';
import { type Outcome, play } from './play.ts';
import { describeDifference } from './report.ts';
import type { Scenario } from './steps.ts';
import { generateUntidy } from './untidy/generate.ts';

function readArguments(): {
  readonly seed: number;
  readonly parallel: number;
  readonly scenarios: readonly Scenario[];
} {
  const {
    values: { untidy, ...values },
    positionals,
  } = parseArgs({
    args: process.argv.slice(3),
    allowPositionals: true,
    options: {
      untidy: { type: 'boolean' },
      seed: { type: 'string', default: '1' },
      count: { type: 'string', default: '300' },
      parallel: { type: 'string', default: '100' },
    },
  });
  for (const [name, value] of Object.entries(values))
    if (!/^[1-9]\d{0,5}$/.test(value)) throw new Error(`--${name} must be a number from 1 to 999999`);
  const seed = Number(values.seed);
  const all = Array.from({ length: Number(values.count) }, (_, i) => (untidy ? generateUntidy : generate)(seed, i));
  const families = [...new Set(all.map(({ family }) => family))];
  const chosen = positionals.flatMap((word) => {
    const found = all.filter(({ family }, number) => word === String(number) || word === family);
    if (found.length > 0) return found;
    throw new Error(`"${word}" selects no scenario: use a number below --count, or ${families.join(', ')}`);
  });
  if (SKIP) throw new Error(SKIP);
  return { seed, parallel: Number(values.parallel), scenarios: chosen.length > 0 ? [...new Set(chosen)] : all };
}

function report({ scenario, checkpoints, difference }: Outcome, name: string): void {
  if (difference === undefined) return;
  const folder = join('.build', 'controllers');
  const file = join(folder, `${name}.json`);
  mkdirSync(folder, { recursive: true });
  writeFileSync(file, JSON.stringify({ scenario, checkpoints }, undefined, 1));
  const writes = JSON.stringify(scenario.steps[difference.step]?.writes).slice(0, 200);
  console.log(`${file}: ${scenario.family}, step ${difference.step} ${writes}`);
  if (scenario.disturbance) console.log(`  before step ${scenario.disturbance.before}: ${scenario.disturbance.name}`);
  for (const line of describeDifference(difference).slice(0, 8)) console.log(`  ${line}`);
}

async function main(): Promise<number> {
  const { seed, parallel, scenarios } = readArguments();
  let [played, agreed, states] = [0, 0, 0];
  await withPair((pair) =>
    forEachBounded(scenarios, parallel, async (scenario) => {
      const outcome = await play(pair, scenario);
      report(outcome, `${seed}-${scenario.namespace}`);
      states += outcome.checkpoints.length;
      if (outcome.difference === undefined) agreed++;
      if (++played % 25 !== 0 && played < scenarios.length) return;
      const share = ((100 * agreed) / played).toFixed(1);
      console.log(`${agreed} of ${played} scenarios agree (${share} %); ${states} states compared`);
    }),
  );
  return agreed === played ? 0 : 1;
}

process.exitCode = await main().catch((error: unknown) => {
  console.error(error instanceof Error ? error.message : error);
  return 2;
});
