import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { formatPage, formatRow } from '../../bench/headline/page.ts';
import type { Sample } from '../../bench/headline/results.ts';

const RATE: Sample = { name: 'rate', unit: '/s', ours: [3000, 1000, 2000], theirs: [500] };
const COST: Sample = { name: 'cost', unit: 'ms', ours: [20], theirs: [5] };

test('a ratio above 1 favours Keelson, for rates and for costs', () => {
  assert.deepEqual(formatRow(RATE), ['rate', '2,000/s (1,000–3,000)', '500/s', '4.00']);
  assert.deepEqual(formatRow(COST), ['cost', '20 ms', '5 ms', '**0.25**']);
  assert.deepEqual(formatRow({ ...COST, ours: [null] }), ['cost', 'no recovery', '5 ms', '**0.00**']);
  assert.deepEqual(formatRow({ ...COST, theirs: [null] }), ['cost', '20 ms', 'no recovery', '–']);
  assert.deepEqual(formatRow({ name: 'alone', unit: 'MB', ours: [1] }), ['alone', '1 MB', '–', '–']);
});

test('the page shows the weakest row, failures, missing sections and a reduced scale', () => {
  const page = formatPage({
    ...{ date: '2026-01-01', commit: 'abc', machine: 'm', versions: 'v', scale: 0.5, commands: ['c'] },
    sections: { store: { samples: [RATE, COST], failures: ['memory: too slow'], seconds: 120 } },
  }).join('\n');
  assert.match(page, /^\| The store: cost \| \*\*0\.25\*\* \| The store: rate \| 4\.00 \|$/m);
  assert.match(page, /\*\*Failed\.\*\* memory: too slow\n\| measure \| Keelson \| etcd \| ratio \|/);
  assert.match(page, /## A restore\n\*\*Not measured/);
  assert.match(page, /scale 0\.5\. These figures are not results/);
});

test('the published page is what its results generate', () => {
  const read = (name: string): string =>
    readFileSync(new URL(`../../../docs/benchmarks/${name}`, import.meta.url), 'utf8');
  assert.equal(read('results.md'), `${formatPage(JSON.parse(read('results.json'))).join('\n\n')}\n`);
});
