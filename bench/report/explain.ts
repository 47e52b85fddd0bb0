import { type Comparison, isPut, type MeasuredRun, markdown, median, nameOf, percent, warmUpText } from '../report.ts';

/** The setting of the runs: the number of members on each side, and the cores that all processes shared. */
export interface Setting {
  readonly members: number;
  readonly cores: number;
}

/** Returns a Markdown table of the use of the cores and the disk under each load. */
export function explanations(comparisons: readonly Comparison[], setting: Setting): string {
  const head = [
    'load',
    'machine',
    'first second → warm, CPU each, ours / etcd',
    'log on the disk, ours / etcd',
    'puts per durable write',
  ];
  return markdown(
    head,
    comparisons.map((c) => [
      nameOf(c),
      percent(median(c.keelson.map((run) => machineShare(run, setting)))),
      c.warmUps === undefined ? '' : [c.warmUps.keelson, c.warmUps.etcd].map(warmUpText).join(' / '),
      isPut(c) ? [c.keelson, c.etcd].map((runs) => logShare(runs, setting)).join(' / ') : '',
      isPut(c) ? batchOf(c.keelson, setting).toFixed(1) : '',
    ]),
  );
}

/** Returns the fraction of all cores that the members and the generator used. */
function machineShare({ serverCpuSeconds, generatorCpuSeconds, seconds }: MeasuredRun, { cores }: Setting): number {
  return (serverCpuSeconds + generatorCpuSeconds) / seconds / cores;
}

/** Returns how many operations one durable write of one member carries: every member writes every operation. */
export function batchOf(runs: readonly MeasuredRun[], { members }: Pick<Setting, 'members'>): number {
  const sum = (of: (run: MeasuredRun) => number): number => runs.reduce((total, run) => total + of(run), 0);
  return (sum((run) => run.operations) * members) / sum((run) => run.disk.syncs);
}

/** Returns the fraction of time that a member spent syncing its log. */
function logShare(runs: readonly MeasuredRun[], { members }: Setting): string {
  return runs.length === 0 ? '–' : percent(median(runs.map((run) => run.disk.seconds / members / run.seconds)));
}
