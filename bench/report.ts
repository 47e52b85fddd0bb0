import type { LoadResult } from './load.ts';
import type { DiskUse } from './metrics.ts';
import { areDisturbed, marked } from './rounds.ts';

/**
 * One run and its total cost to the servers: CPU in seconds, memory in bytes at its end, and the disk I/O of their
 * logs.
 */
export interface MeasuredRun extends LoadResult {
  readonly serverCpuSeconds: number;
  /** CPU time that neither the servers nor the generator used: other processes, and other virtual machines. */
  readonly otherCpuSeconds: number;
  readonly serverBytes: number;
  readonly disk: DiskUse;
}

/** The runs of one workload at one size, in pairs that ran one after the other. */
export interface Comparison {
  readonly workload: string;
  readonly connections: number;
  readonly clients: number;
  readonly keelson: readonly MeasuredRun[];
  readonly etcd: readonly MeasuredRun[];
  /**
   * CPU time per operation in microseconds, for each second before the measured runs. It shows the initial cost of
   * compilation.
   */
  readonly warmUps?: { readonly keelson: readonly number[]; readonly etcd: readonly number[] };
}

/** Returns the median; for an even count, the lower of the two middle values. */
export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.floor((sorted.length - 1) / 2)] ?? 0;
}

/** Minimum, median and maximum. */
export interface Spread {
  readonly min: number;
  readonly median: number;
  readonly max: number;
}

/** The compared measures of a run; ratios are Keelson's to etcd's, pair by pair. */
export const MEASURES = {
  rate: (run: MeasuredRun) => run.perSecond,
  p50: (run: MeasuredRun) => run.p50Ms,
  p99: (run: MeasuredRun) => run.p99Ms,
  /** Microseconds of all servers' CPU for one operation. */
  cpu: (run: MeasuredRun) => (1e6 * run.serverCpuSeconds) / Math.max(1, run.operations),
  /** The generator's share of one core. */
  generator: (run: MeasuredRun) => run.generatorCpuSeconds / run.seconds,
} satisfies Record<string, (run: MeasuredRun) => number>;

/** Above this share of a core, the generator rather than the server is considered the bottleneck. */
export const GENERATOR_BOUND = 0.85;

/** Returns the ratios between the sides, or undefined if there is nothing to compare with. */
export function ratios(comparison: Comparison, measure: (run: MeasuredRun) => number): Spread | undefined {
  return pairRatios(comparison.keelson.map(measure), comparison.etcd.map(measure));
}

/** Returns the spread of ours to theirs, pair by pair; undefined without pairs. */
export function pairRatios(ours: readonly number[], theirs: readonly number[]): Spread | undefined {
  const pairs = ours.flatMap((our, i) => {
    const their = theirs[i];
    return their === undefined || their === 0 ? [] : [our / their];
  });
  return pairs.length === 0 ? undefined : { min: Math.min(...pairs), median: median(pairs), max: Math.max(...pairs) };
}

/** Returns the name of a load: its workload, connections and clients. */
export function nameOf({ workload, connections, clients }: Comparison): string {
  return `${workload} ${connections}x${clients}`;
}

/** Reports whether each operation of the load is a put, alone or in a transaction. */
export function isPut({ workload }: Pick<Comparison, 'workload'>): boolean {
  return workload.endsWith('put');
}

/** Returns a Markdown table: medians, and the ratios with their spread. */
export function table(comparisons: readonly Comparison[]): string {
  return markdown(
    [
      ...['load (connections x clients)', 'Keelson', 'p50', 'p99', 'CPU each', 'etcd', 'p50', 'p99', 'CPU each'],
      ...['rate ratio (min–max)', 'p99 ratio (min–max)', 'CPU ratio (min–max)', 'generator', 'errors'],
    ],
    comparisons.map((c) => [
      marked(nameOf(c), isDisturbed(c)),
      ...sideCells(c.keelson),
      ...sideCells(c.etcd),
      spreadText(ratios(c, MEASURES.rate)),
      spreadText(ratios(c, MEASURES.p99)),
      spreadText(ratios(c, MEASURES.cpu)),
      [c.keelson, c.etcd].map(generatorText).join(' / '),
      `${errorsOf(c.keelson)} / ${errorsOf(c.etcd)}`,
    ]),
  );
}

function sideCells(runs: readonly MeasuredRun[]): readonly string[] {
  if (runs.length === 0) return ['', '', '', ''];
  const of = (measure: (run: MeasuredRun) => number): number => median(runs.map(measure));
  return [
    `${Math.round(of(MEASURES.rate))}/s`,
    `${of(MEASURES.p50).toFixed(2)} ms`,
    `${of(MEASURES.p99).toFixed(1)} ms`,
    `${of(MEASURES.cpu).toFixed(1)} us`,
  ];
}

export function isDisturbed({ keelson, etcd }: Comparison): boolean {
  return areDisturbed([...keelson, ...etcd]);
}

function generatorText(runs: readonly MeasuredRun[]): string {
  if (runs.length === 0) return '–';
  const share = median(runs.map(MEASURES.generator));
  return `${percent(share)}${share > GENERATOR_BOUND ? ' **generator-bound**' : ''}`;
}

function errorsOf(runs: readonly MeasuredRun[]): number {
  return runs.reduce((sum, run) => sum + run.errors, 0);
}

export function spreadText(spread: Spread | undefined): string {
  if (spread === undefined) return '';
  return `${spread.median.toFixed(2)} (${spread.min.toFixed(2)}–${spread.max.toFixed(2)})`;
}

/** Formats a warm-up's cost, from its first second to its cheapest. */
export function warmUpText(costs: readonly number[]): string {
  if (costs.length === 0) return '–';
  return `${(costs[0] ?? 0).toFixed(1)} → ${Math.min(...costs).toFixed(1)} us`;
}

export function percent(share: number): string {
  return `${Math.round(100 * share)} %`;
}

/** Formats a Markdown table. */
export function markdown(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
  return [line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line)].join('\n');
}
