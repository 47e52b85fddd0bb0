import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { PROGRESS_BOUNDS_MS } from '../../chaos/checkers/progress.ts';
import { LASTING_FAULTS } from '../../chaos/faults/lasting.ts';
import type { ProfileName } from '../../chaos/profiles/names.ts';
import { replayOf } from '../../chaos/sim/command-line.ts';
import { TIMEOUT_MS } from '../../chaos/sim/degraded/client.ts';
import { caseOf, ROLES } from '../../chaos/sim/degraded/scenario.ts';
import { WITHOUT_REPORT_MS } from '../../chaos/sim/degraded/silent.ts';
import { runSeed } from '../../chaos/sim/run-seed.ts';
import { variants } from '../kit/variants.ts';

/** A typical delay, which an election can exceed. */
const SILENT_MASTER_SECONDS = 2;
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
  assert.equal(Number(/wait for their lease of (\d+) s/.exec(page)?.[1]) * 1000, WITHOUT_REPORT_MS);
});

test('the first seeds have every fault and every role, and all seeds every combination', () => {
  const cases = SEEDS.map(caseOf);
  const first = cases.slice(0, FAULT_COUNT);
  assert.equal(new Set(first.map(({ fault }) => fault)).size, FAULT_COUNT);
  assert.equal(new Set(first.map(({ role }) => role)).size, ROLES.length);
  assert.equal(new Set(SEEDS.map(describeCase)).size, SEEDS.length);
});

for (const seed of variants(SEEDS, FAULT_COUNT))
  test(`clients make progress while a master, ${describeCase(seed)}`, async () => {
    await assertProgress(seed, { profile: 'degraded-master', fault: describeCase(seed) });
  });

test(`clients typically continue about ${SILENT_MASTER_SECONDS} s after a master falls silent`, async (t) => {
  const longestMs: number[] = [];
  for (const [seed, [role]] of variants([...ROLES, ...ROLES], ROLES.length).entries()) {
    const trace = await assertProgress(seed, { profile: 'silent-master', fault: `${role}, freezes` });
    longestMs.push(Math.max(...[...trace.matchAll(/continues after (\d+) ms/g)].map(([, ms]) => Number(ms))));
  }
  t.diagnostic(`the slowest client of each run: ${longestMs.join(', ')} ms`);
  const medianMs = longestMs.toSorted((a, b) => a - b)[longestMs.length >> 1] ?? 0;
  assert.equal(Math.round(medianMs / 1000), SILENT_MASTER_SECONDS);
});

function describeCase(seed: number): string {
  const { fault, role } = caseOf(seed);
  return `${role[0]}, has ${fault[0]}`;
}

/** Asserts that a run has this fault and no findings, and returns its trace. */
async function assertProgress(
  seed: number,
  { profile, fault }: { profile: ProfileName; fault: string },
): Promise<string> {
  const lines: string[] = [];
  const { findings } = await runSeed(seed, { profile, onLine: ({ text }) => lines.push(text) });
  const replay = `replay: ${replayOf(seed, { plan: { profile } })}`;
  assert.deepEqual(findings, [], [...findings.map(({ text }) => text), replay].join('\n'));
  const isInjected = lines.some((line) => line.endsWith(fault));
  assert.ok(isInjected, `the trace lacks "${fault}"; ${replay}`);
  return lines.join('\n');
}
