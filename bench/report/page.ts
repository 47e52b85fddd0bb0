import type { GrowthRow } from '../growth/row.ts';
import {
  type Comparison,
  GENERATOR_BOUND,
  isDisturbed,
  MEASURES,
  type MeasuredRun,
  markdown,
  median,
  pairRatios,
  ratios,
  spreadText,
} from '../report.ts';
import { marked } from '../rounds.ts';
import { figure, loadLabel, sources } from './format.ts';
import type { Results } from './results.ts';

/** The sections of the page, by the prefix of their loads' names. */
const SECTIONS = [
  { prefix: '', title: 'After a warm-up' },
  { prefix: 'fresh-', title: 'In the first ten seconds after a start' },
  { prefix: 'tool-', title: "With etcd's benchmark tool, after a warm-up" },
  { prefix: 'fresh-tool-', title: "With etcd's benchmark tool, in the first ten seconds" },
] as const;

const LOADS: Readonly<Record<string, string>> = {
  range: 'linearizable read',
  'range-serializable': 'serializable read',
  'txn-put': 'put in a transaction',
  'lease-keep-alive': 'lease renewal',
  'watch-fan-out': 'watch events',
};

const GROWTH: Readonly<Record<string, string>> = {
  'event to one of so many watchers of a prefix': 'one event per watcher (the second column counts watchers)',
  'paging by 500, one key': 'reading pages of 500, per key',
  'paging by 10000, one key': 'reading pages of 10,000, per key',
  'memory when idle: pages of files': 'memory when idle: mapped files only',
};

const prefixOf = (workload: string): string => /^(?:fresh-)?(?:tool-)?/.exec(workload)?.[0] ?? '';

/** Returns results.md. It omits the diagnostic columns that the command prints and results.json keeps. */
export function page({ machine, loads, growth }: Results): string {
  const sections = SECTIONS.flatMap(({ prefix, title }) => {
    const rows = loads.filter(({ workload }) => prefixOf(workload) === prefix);
    return rows.length === 0 ? [] : [`## ${title}\n\n${loadTable(rows)}\n\n`];
  });
  return `# The store compared with etcd

Each side has three members on one machine. Keys have 8 bytes and values 256. Figures are medians, and a ratio is
Keelson's value divided by etcd's, with the range of all pairs of runs. CPU time is the sum of all members.
\`npm run bench\` generates this page; see [the method](README.md).

![Keelson compared with etcd](results.svg)

${sections.join('')}## Growth

Each side has one member. Lower is better.

${scaleTable(growth)}

${sources(machine, [...loads, ...growth])}
`;
}

function loadTable(loads: readonly Comparison[]): string {
  const sorted = [...loads].sort((a, b) => a.workload.localeCompare(b.workload, 'en') || a.clients - b.clients);
  const rows = sorted.map((load) => {
    const sides = [load.keelson, load.etcd];
    const both = (measure: (run: MeasuredRun) => number): string[] => sides.map((runs) => figure(runs.map(measure)));
    const name = load.workload.slice(prefixOf(load.workload).length);
    return [
      loadLabel(LOADS[name] ?? name, {
        isDisturbed: isDisturbed(load),
        isGeneratorBound: sides.some((runs) => median(runs.map(MEASURES.generator)) > GENERATOR_BOUND),
        sides,
      }),
      load.clients.toLocaleString('en'),
      ...both(MEASURES.rate),
      spreadText(ratios(load, MEASURES.rate)),
      both(MEASURES.p99).join(' / '),
      both(MEASURES.cpu).join(' / '),
    ];
  });
  const costs = ['p99 in ms, Keelson / etcd', 'CPU per operation in µs, Keelson / etcd'];
  return markdown(['load', 'clients', 'Keelson, per second', 'etcd, per second', 'ratio', ...costs], rows);
}

/** Groups the rows by measure, and omits those that are quotients of other rows. */
function scaleTable(growth: readonly GrowthRow[]): string {
  const names = [...new Set(growth.filter(({ unit }) => unit !== 'x').map(({ name }) => name))];
  const rows = names.flatMap((name) => growth.filter((row) => row.name === name).sort((a, b) => a.keys - b.keys));
  return markdown(
    ['measure', 'keys', 'Keelson', 'etcd'],
    rows.map((row) => [
      marked(GROWTH[row.name] ?? row.name, row.isDisturbed === true),
      row.keys.toLocaleString('en'),
      valueText(row, row.keelson),
      valueText(row, row.etcd),
    ]),
  );
}

export function growthTable(rows: readonly GrowthRow[]): string {
  return markdown(
    ['what', 'keys', 'Keelson', 'growth', 'etcd', 'ratio (min–max)'],
    rows.map((row) => [
      marked(row.name, row.isDisturbed === true),
      row.keys.toLocaleString('en'),
      valueText(row, row.keelson),
      growthText(row, rows),
      valueText(row, row.etcd),
      spreadText(pairRatios(row.keelson, row.etcd)),
    ]),
  );
}

function valueText({ unit }: GrowthRow, values: readonly number[]): string {
  return values.length === 0 ? '' : `${Number(median(values).toPrecision(3))} ${unit}`;
}

function growthText(row: GrowthRow, rows: readonly GrowthRow[]): string {
  const first = rows.filter(({ name }) => name === row.name).sort((a, b) => a.keys - b.keys)[0];
  if (first === undefined || first === row) return '';
  return `${(median(row.keelson) / median(first.keelson)).toFixed(2)}x`;
}
