import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parseXml } from '@rgrove/parse-xml';
import { choosePanels, describePanels, drawChart } from '../../bench/headline/chart.ts';
import { formatPage, formatRow, separateRunsOf } from '../../bench/headline/page.ts';
import { checkPublishable } from '../../bench/headline/peers.ts';
import { updateReadme } from '../../bench/headline/readme.ts';
import { type Headline, joinSamples, type Sample } from '../../bench/headline/results.ts';

const RATE: Sample = { name: 'rate', unit: '/s', ours: [3000, 1000, 2000], theirs: [500] };
const COST: Sample = { name: 'cost', unit: 'ms', ours: [20], theirs: [5] };
const SETTING = { date: '2026-01-01', commit: 'abc', machine: 'm', versions: 'v', scale: 0.5, commands: ['c'] };
const read = (path: string): string => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');
const PUBLISHED: Headline = JSON.parse(read('docs/benchmarks/results.json'));

test('a ratio above 1 favours Keelson, for rates and for costs', () => {
  assert.deepEqual(formatRow(RATE), ['rate', '2,000/s (1,000–3,000)', '500/s', '4.0']);
  assert.deepEqual(formatRow(COST), ['cost', '20 ms', '5 ms', '**0.25**']);
  assert.deepEqual(formatRow({ ...COST, ours: [null] }), ['cost', 'no recovery', '5 ms', '**0.00**']);
  assert.deepEqual(formatRow({ ...COST, theirs: [null] }), ['cost', '20 ms', 'no recovery', '–']);
  assert.deepEqual(formatRow({ name: 'alone', unit: 'MB', ours: [1] }), ['alone', '1 MB', '–', '–']);
});

test('results are published only beside the newest peers', () => {
  checkPublishable({ etcd: '3.7.0', kubernetes: '1.37.0-rc.1' });
  checkPublishable({ etcd: '3.10.1', kubernetes: '1.100.0' });
  assert.throws(() => checkPublishable({ etcd: '3.5.16', kubernetes: '1.37.4' }), /not 3\.5\.16 and .*--peers/);
  assert.throws(() => checkPublishable({ etcd: '3.7.5', kubernetes: '1.34.3' }), /and 1\.34\.3/);
});

test('a row has the figures of all rounds of both sides', () => {
  const rounds = [{ ours: [90] }, { theirs: [40] }, { ours: [10] }, { theirs: [30] }, { ours: [20] }, { theirs: [50] }];
  const samples = rounds.map((figures): Sample => ({ name: 'cost', unit: 'ms', ...figures }));
  assert.deepEqual(formatRow(samples.reduce(joinSamples)), ['cost', '20 ms (10–90)', '40 ms (30–50)', '2.0']);
});

test('the page shows the weakest row, failures, missing sections and a reduced scale', () => {
  const page = formatPage({
    ...SETTING,
    sections: { store: { samples: [RATE, COST], failures: ['memory: too slow'], seconds: 120 } },
  }).join('\n');
  assert.match(page, /^\| The store: cost \| \*\*0\.25\*\* \| The store: rate \| 4\.0 \|$/m);
  assert.match(page, /\*\*Failed\.\*\* memory: too slow\n\| measure \| Keelson \| etcd \| ratio \|/);
  assert.match(page, /## A restore\n\*\*Not measured/);
  assert.match(page, /scale 0\.5\. These figures are not results/);
});

test('the page and the README derive the cores and the cost of a second Node from the CPU time', () => {
  const write = (name: string, ours: number): Sample => ({
    name: `${name}: CPU time per write`,
    unit: 'µs',
    ours: [ours],
    theirs: [1200],
    busiestThread: [ours / 2],
    memberThread: [ours / 10],
  });
  const result = (...samples: readonly Sample[]) => ({ samples, failures: [], seconds: 1 });
  const measured = result(write('create Pods', 300), write('create Secrets', 800));
  const results: Headline = {
    ...SETTING,
    sections: { ordinary: measured, sustained: measured },
    secondNode: { ...result(write('create Pods', 450), write('create Secrets', 1600)), version: '20.1.0' },
  };
  const [page, readme] = [formatPage(results).join('\n'), updateReadme(read('README.md'), results)];
  assert.match(page, /^\| create Pods \| 30 µs \| 150 µs \| 1,200 µs \| 8\.0 \| 6,700\/s \|$/m);
  assert.match(readme, /Kubernetes needs an estimated \[3 to 8 cores\]/);
  assert.match(
    page.replaceAll('\n', ' '),
    /Node 20\.1\.0, a master needs 1\.5 to 2 times .* has 1 of \d+ ratios below 1, instead of 0/,
  );
  assert.equal(updateReadme(readme, PUBLISHED), read('README.md'));
});

test('the published page and the figures of the README are what the results generate', () => {
  const page = read('docs/benchmarks/results.md');
  assert.equal(page, `${[...formatPage(PUBLISHED), ...separateRunsOf(page)].join('\n\n')}\n`);
  assert.equal(read('README.md'), updateReadme(read('README.md'), PUBLISHED), 'run npm run bench -- headline --render');
});

test('the published chart is what the results generate, and lacks no row', () => {
  const panels = choosePanels(PUBLISHED);
  assert.equal(read('docs/benchmarks/results.svg'), drawChart(panels));
  const weakest = { samples: [{ ...COST, ours: [null] }], failures: [], seconds: 1 };
  assert.equal(choosePanels({ ...PUBLISHED, sections: { ...PUBLISHED.sections, restore: weakest } }).length, 8);
});

test('the chart has the frozen leader beside the killed one, and long durations in seconds', () => {
  const samples: readonly Sample[] = [
    { name: 'leader frozen', unit: 'ms', ours: [11_000], theirs: [1400] },
    { name: 'leader killed', unit: 'ms', ours: [55], theirs: [1600] },
  ];
  const panels = choosePanels({ ...SETTING, sections: { leader: { samples, failures: [], seconds: 1 } } });
  assert.match(describePanels(panels), /killed: Keelson 55 ms, etcd 1\.6 s\. .*frozen: Keelson 11 s, etcd 1\.4 s\.$/);
});

test('the chart always has the weakest row, with bars in proportion', () => {
  const draw = (sample: Sample): string =>
    drawChart(choosePanels({ ...SETTING, sections: { store: { samples: [RATE, sample], failures: [], seconds: 1 } } }));
  const chart = draw({ ...COST, name: 'a < b' });
  assert.match(parseXml(chart).text, /A < b \(the store\): Keelson 20 ms, etcd 5 ms\./);
  assert.match(chart, /weakest result.*"ours" [^>]*width="220".*"theirs" [^>]*width="55"/s);
  assert.match(draw({ ...COST, ours: [null] }), /width="220".*no recovery/);
});
