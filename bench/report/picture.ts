import type { GrowthRow } from '../growth/row.ts';
import { type Comparison, MEASURES, type MeasuredRun, nameOf, pairRatios, ratios, type Spread } from '../report.ts';
import { machineText } from './machine.ts';
import type { Results } from './results.ts';
import { type Bar, chart, type Panel } from './svg.ts';

/** Renders results.svg, with ratios to etcd such that further right is better in each panel. */
export function picture({ machine, loads, growth }: Results): string {
  const panels: Panel[] = [
    {
      title: 'Operations a second',
      bars: loads.flatMap((load) => bar(load, MEASURES.rate)),
    },
    {
      title: 'CPU of the servers for one operation',
      bars: loads.flatMap((load) => bar(load, MEASURES.cpu, inverse)),
    },
    {
      title: 'Latency, 99th percentile',
      bars: loads.flatMap((load) => bar(load, MEASURES.p99, inverse)),
    },
    { title: 'With many keys, one member', bars: growth.flatMap((row) => growthBar(row, growth)) },
  ];
  return chart({
    title: 'Keelson beside etcd: how many times better',
    subtitle: machineText(machine),
    panels: panels.filter(({ bars }) => bars.length > 0),
  });
}

function bar(
  load: Comparison,
  measure: (run: MeasuredRun) => number,
  turn: (ratio: Spread) => Spread = (ratio) => ratio,
): readonly Bar[] {
  const spread = ratios(load, measure);
  return spread === undefined ? [] : [{ label: nameOf(load), ...turn(spread) }];
}

/** Returns a bar only for the largest key count of each measurement, and only if it has both sides. */
function growthBar(row: GrowthRow, rows: readonly GrowthRow[]): readonly Bar[] {
  const spread = pairRatios(row.keelson, row.etcd);
  const isLast = rows.every(({ name, keys }) => name !== row.name || keys <= row.keys);
  if (spread === undefined || !isLast || row.unit === 'x') return [];
  const label = `${row.name}, ${row.keys.toLocaleString('en')} keys`;
  return [{ label, ...inverse(spread) }];
}

function inverse({ min, median, max }: Spread): Spread {
  return { min: 1 / max, median: 1 / median, max: 1 / min };
}
