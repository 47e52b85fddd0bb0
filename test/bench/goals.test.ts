import assert from 'node:assert/strict';
import { test } from 'node:test';
import { goalOf, goalsText } from '../../bench/report/goals.ts';
import { puts, run } from './runs.ts';

test('fresh loads, one put at a time and the other warm loads have goals of their own', () => {
  for (const [workload, clients, goal] of [
    ['fresh-tool-put', 1, 1.3],
    ['tool-put', 1, 2],
    ['put', 100, 3],
    ['range', 1, 3],
  ] as const)
    assert.equal(goalOf({ workload, clients }), goal, workload);
});

test('a load below its goal is shown with what the machine allows', () => {
  const bare = { perSecond: 2500, toEtcd: { min: 2.4, median: 2.5, max: 2.6 }, isDisturbed: true };
  const missed = { ...puts([2000, 2000], [1000, 1000]), bare };
  const text = goalsText([puts([3000, 3000], [1000, 1000]), missed, { ...missed, etcd: [] }], 2);
  assert.match(text, /^1 of 2 loads .* in none\.\n/);
  // Two cores have 666.7 us for each of 3,000 puts a second, and the generator takes 500.
  assert.ok(text.endsWith('| put 10x100 | 3 | 2.00 | 2.50 (2.40–2.60) **disturbed** | 100.0 us | 166.7 us |'), text);
});

test("a 99th percentile above etcd's is named", () => {
  const late = { ...puts([0, 0], [100, 100]), keelson: [run({ p99Ms: 6 })] };
  assert.match(goalsText([late], 2), /^1 of 1 .* in put 10x100 \(1\.50\)\.$/);
});
