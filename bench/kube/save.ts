import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Machine, machineText } from '../report/machine.ts';
import { jsonOf, replaced } from '../report/results.ts';
import { type Bar, chart } from '../report/svg.ts';
import { type KubeStamp, page, type Starts } from './page.ts';
import { type ApiComparison, type ApiRun, isDisturbed, ratioOf, type StartRun } from './report.ts';

/** The measurements of the API servers, each with the run that it comes from. */
export interface KubeResults {
  readonly machine: Machine;
  readonly loads: readonly (ApiComparison & KubeStamp)[];
  readonly starts: (KubeStamp & { readonly runs: Starts }) | undefined;
}

/**
 * Merges into `folder`: kube.json, kube.md for reading, kube.svg. A load that was measured again takes the place of its
 * older row, unless only the newer one was disturbed.
 */
export function saveKube(folder: string, newer: KubeResults): void {
  const path = join(folder, 'kube.json');
  const older = existsSync(path) ? (JSON.parse(readFileSync(path, 'utf8')) as KubeResults) : undefined;
  const results: KubeResults = {
    machine: newer.machine,
    loads: replaced(older?.loads ?? [], newer.loads, { keyOf: ({ workload }) => workload, isDisturbed }),
    starts: newer.starts ?? older?.starts,
  };
  mkdirSync(folder, { recursive: true });
  writeFileSync(path, jsonOf(results));
  writeFileSync(join(folder, 'kube.md'), page(results.machine, results.loads, results.starts));
  writeFileSync(join(folder, 'kube.svg'), picture(results));
}

/** Draws the results. In each panel, further right is better. */
function picture({ machine, loads, starts }: KubeResults): string {
  const bars = (measure: (run: ApiRun) => number, isCost: boolean): Bar[] =>
    loads.flatMap(({ workload, runs }) => {
      const spread = ratioOf(runs, measure);
      if (spread === undefined) return [];
      return [{ label: workload, ...(isCost ? inverse(spread) : spread) }];
    });
  const startBar = (label: string, measure: (run: StartRun) => number): Bar[] => {
    const spread = starts === undefined ? undefined : ratioOf(starts.runs, measure);
    return spread === undefined ? [] : [{ label, ...inverse(spread) }];
  };
  const panels = [
    {
      title: 'Requests, or events, a second',
      bars: bars(({ perSecond }) => perSecond, false),
    },
    {
      title: 'CPU of the API server for each',
      bars: bars((run) => run.apiCpuSeconds / Math.max(1, run.operations), true),
    },
    {
      title: 'Start and memory',
      bars: [
        ...startBar('start to ready', ({ readyMs }) => readyMs),
        ...startBar('memory, idle', ({ idleBytes }) => idleBytes),
      ],
    },
  ];
  return chart({
    title: 'Keelson beside kube-apiserver on etcd: how many times better',
    subtitle: machineText(machine),
    panels: panels.filter((panel) => panel.bars.length > 0),
  });
}

function inverse({ min, median, max }: Omit<Bar, 'label'>): Omit<Bar, 'label'> {
  return { min: 1 / max, median: 1 / median, max: 1 / min };
}
