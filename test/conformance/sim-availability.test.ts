import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { PROGRESS_BOUNDS_MS } from '../../chaos/checkers/progress.ts';
import { LASTING_FAULTS } from '../../chaos/faults/lasting.ts';
import type { ProfileName } from '../../chaos/profiles/names.ts';
import { replayOf } from '../../chaos/sim/command-line.ts';
import { TIMEOUT_MS } from '../../chaos/sim/degraded/client.ts';
import { caseOf, ROLES } from '../../chaos/sim/degraded/scenario.ts';
import { SILENT_MASTER_SECONDS } from '../../chaos/sim/degraded/silent.ts';
import { runSeed } from '../../chaos/sim/run-seed.ts';
import { variants } from '../kit/variants.ts';

const FAULT_COUNT = Object.keys(LASTING_FAULTS).length;
const SEEDS = Array.from({ length: FAULT_COUNT * ROLES.length }, (_, i) => i + 1);

test('the manual publishes the bounds that the simulator asserts', () => {
  const page = readFileSync(new URL('../../../docs/reference/availability.md', import.meta.url), 'utf8');
  const rows = /\| Client \| Bound \|\n\S+\n(.*?)\n\n/s.exec(page)?.[1]?.split('\n') ?? [];
  const published = rows.map((row) => [
    row.split('|')[1]?.trim(),
    ...[...row.matchAll(/([\d.]+) s\b/g)].map(([, seconds]) => Number(seconds) * 1000),
  ]);
  const { write, read, watch, lease, controller } = PROGRESS_BOUNDS_MS;
  assert.deepEqual([read, lease], [write, write], 'the first row has one figure for all three');
  assert.deepEqual(published, [
    ['writes, linearizable reads and lease renewals', write, TIMEOUT_MS],
    ['watches', watch],
    ['leases', lease, lease],
    ['controllers', controller],
  ]);
  assert.equal(Number(/continue\s+after\s+about\s+([\d.]+)\s+s\b/.exec(page)?.[1]), SILENT_MASTER_SECONDS);
});

test('the first seeds have every fault and every role, and all seeds every combination', () => {
  const cases = SEEDS.map(caseOf);
  const first = cases.slice(0, FAULT_COUNT);
  assert.equal(new Set(first.map(({ fault }) => fault)).size, FAULT_COUNT);
  assert.equal(new Set(first.map(({ role }) => role)).size, ROLES.length);
  assert.equal(new Set(SEEDS.map(describeCase)).size, SEEDS.length);
});

for (const seed of variants(SEEDS, FAULT_COUNT))
  test(`clients make progress while a master, ${describeCase(seed)}`, () =>
    assertProgress(seed, { profile: 'degraded-master', fault: describeCase(seed) }));

for (const [seed, [role]] of ROLES.entries())
  test(`clients continue about ${SILENT_MASTER_SECONDS} s after ${role} falls silent`, () =>
    assertProgress(seed, { profile: 'silent-master', fault: `${role}, freezes` }));

function describeCase(seed: number): string {
  const { fault, role } = caseOf(seed);
  return `${role[0]}, has ${fault[0]}`;
}

async function assertProgress(
  seed: number,
  { profile, fault }: { profile: ProfileName; fault: string },
): Promise<void> {
  const lines: string[] = [];
  const { findings } = await runSeed(seed, { profile, onLine: ({ text }) => lines.push(text) });
  const replay = `replay: ${replayOf(seed, { plan: { profile } })}`;
  assert.deepEqual(findings, [], [...findings.map(({ text }) => text), replay].join('\n'));
  const isInjected = lines.some((line) => line.endsWith(fault));
  assert.ok(isInjected, `the trace lacks "${fault}"; ${replay}`);
}
