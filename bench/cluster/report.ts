import { sources } from '../report/format.ts';
import type { Machine, Stamp } from '../report/machine.ts';
import { writeSaved } from '../report/save.ts';
import type { SchedulingRun } from './scheduling.ts';

export interface ClusterRun {
  readonly readyMs: number;
  /** The time since the call of `startCluster()`, or null if it was not called. */
  readonly callMs: number | null;
  readonly cpuSeconds: number;
  readonly residentBytes: number;
  /** From `kubectl create deployment` to three ready Pods; null: nothing runs Deployments there. */
  readonly deployMs: number | null;
}

export interface ClusterRow {
  readonly name: string;
  readonly text: string;
  readonly runs: readonly ClusterRun[];
}

export interface SchedulingRow {
  readonly cluster: string;
  readonly load: string;
  readonly runs: readonly SchedulingRun[];
}

/** Figures that other projects publish, each with its source. */
const PUBLISHED = [
  {
    text: 'k3s: a server with a workload',
    memory: '1596 MB',
    source: '[K3s, Resource Profiling](https://docs.k3s.io/reference/resource-profiling)',
  },
  {
    text: 'kind, on WSL 2',
    memory: '8 GB for the machine',
    source: '[kind, Using WSL2](https://kind.sigs.k8s.io/docs/user/using-wsl2/)',
  },
] as const;

export function clusterTable(rows: readonly ClusterRow[]): string {
  const cells = rows.map(({ text, runs }) => {
    const middle = (of: (run: ClusterRun) => number): number => median(runs.map(of));
    const called = runs.flatMap(({ callMs }) => (callMs === null ? [] : [callMs]));
    const deployed = runs.flatMap(({ deployMs }) => (deployMs === null ? [] : [deployMs]));
    return [
      text,
      `${secondsOf(middle(({ readyMs }) => readyMs))}${called.length === 0 ? '' : `, ${secondsOf(median(called))} of it after the call`}`,
      `${middle(({ cpuSeconds }) => cpuSeconds).toFixed(2)} s`,
      `${Math.round(middle(({ residentBytes }) => residentBytes) / 1e6)} MB`,
      deployed.length === 0 ? 'no controllers' : secondsOf(median(deployed)),
      'measured here',
    ];
  });
  const others = PUBLISHED.map(({ text, memory, source }) => [text, '', '', memory, '', source]);
  const head = [
    'cluster',
    'ready after',
    'CPU until then',
    'memory then',
    '`create deployment` to 3/3 ready',
    'source',
  ];
  return tableOf(head, [...cells, ...others]);
}

export function schedulingTable(rows: readonly SchedulingRow[]): string {
  const cells = rows.map(({ cluster, load, runs }) => [
    cluster,
    load,
    String(Math.round(median(runs.map(({ podsPerSecond }) => podsPerSecond)))),
    `${median(runs.map(({ cpuMsPerPod }) => cpuMsPerPod)).toFixed(2)} ms`,
  ]);
  return tableOf(['cluster', 'load', 'Pods per second', 'CPU per Pod'], cells);
}

const secondsOf = (ms: number): string => `${(ms / 1000).toFixed(2)} s`;

const tableOf = (head: readonly string[], rows: readonly (readonly string[])[]): string =>
  [head, head.map(() => '---'), ...rows].map((row) => `| ${row.join(' | ')} |`).join('\n');

export interface SavedClusters {
  readonly rows: readonly ClusterRow[];
  readonly scheduling: readonly SchedulingRow[];
  readonly scale: { readonly nodes: number; readonly pods: number };
  readonly stamp: Stamp;
}

export function saveClusters(
  folder: string,
  machine: Machine,
  { rows, scheduling, scale, stamp }: SavedClusters,
): void {
  const page = [clusterTable(rows), schedulingTable(scheduling), sources(machine, [stamp])];
  writeSaved(folder, 'cluster', { results: { machine, ...stamp, rows, scale, scheduling }, page });
}

function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  return ((sorted[(sorted.length - 1) >> 1] ?? 0) + (sorted[sorted.length >> 1] ?? 0)) / 2;
}
