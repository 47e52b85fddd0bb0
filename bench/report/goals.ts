import { boundText, type Comparison, isPut, MEASURES, markdown, median, nameOf, ratios } from '../report.ts';

/** How many times etcd's rate a load is meant to reach. */
export function goalOf({ workload, clients }: Pick<Comparison, 'workload' | 'clients'>): number {
  if (workload.startsWith('fresh-')) return 1.3;
  return clients === 1 && isPut({ workload }) ? 2 : 3;
}

/** How many loads reach their goals, and a table of the others with the bounds that the machine sets. */
export function goalsText(comparisons: readonly Comparison[], cores: number): string {
  const compared = comparisons.filter(({ etcd }) => etcd.length > 0);
  const missed = compared.filter((c) => ratioOf(c, 'rate') < goalOf(c));
  const late = compared.filter((c) => ratioOf(c, 'p99') > 1);
  const exceptions = late.map((c) => `${nameOf(c)} (${ratioOf(c, 'p99').toFixed(2)})`).join(', ');
  const summary = `${compared.length - missed.length} of ${compared.length} loads reach the goal for their rate. The 99th percentile is above etcd's in ${exceptions || 'none'}.`;
  if (missed.length === 0) return summary;
  const head = ['load below its goal', 'goal', 'Keelson', 'bare members', 'CPU each', 'CPU each that the goal allows'];
  const rows = missed.map((c) => rowOf(c, cores));
  return `${summary}\n\n${markdown(head, rows)}`;
}

function ratioOf(comparison: Comparison, measure: keyof typeof MEASURES): number {
  return ratios(comparison, MEASURES[measure])?.median ?? 0;
}

function rowOf(comparison: Comparison, cores: number): readonly string[] {
  const { keelson, etcd, bare, clients } = comparison;
  const goal = goalOf(comparison);
  const etcdPerSecond = median(etcd.map(MEASURES.rate));
  const generatorSeconds = median(keelson.map((run) => run.generatorCpuSeconds / run.operations));
  const allowedSeconds = Math.max(0, cores / (goal * etcdPerSecond) - generatorSeconds);
  return [
    nameOf(comparison),
    String(goal),
    ratioOf(comparison, 'rate').toFixed(2),
    boundText(bare),
    `${median(keelson.map(MEASURES.cpu)).toFixed(1)} us`,
    // The steps of one client follow each other, so it cannot keep all cores busy.
    clients === 1 ? '' : `${(1e6 * allowedSeconds).toFixed(1)} us`,
  ];
}
