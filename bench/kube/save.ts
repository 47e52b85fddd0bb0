import { sources } from '../report/format.ts';
import type { Machine, Stamp } from '../report/machine.ts';
import { replaced } from '../report/results.ts';
import { readSaved, writeSaved } from '../report/save.ts';
import { type ApiComparison, isDisturbed, loadTable, type StartRun, startTable } from './report.ts';
import type { SideName } from './servers.ts';

type Starts = Readonly<Record<SideName, readonly StartRun[]>>;

/** The run that a measurement comes from, and the version of kube-apiserver that it was compared with. */
type KubeStamp = Stamp & { readonly kubernetes?: string | undefined };

/** The measurements of the API servers, each with the run that it comes from. */
export interface KubeResults {
  readonly machine: Machine;
  readonly loads: readonly (ApiComparison & KubeStamp)[];
  readonly starts: (KubeStamp & { readonly runs: Starts }) | undefined;
}

/**
 * Merges into kube.json and kube.md in `folder`. A load that was measured again takes the place of its
 * older row, unless only the newer one was disturbed.
 */
export function saveKube(folder: string, newer: KubeResults): void {
  const older = readSaved<KubeResults>(folder, 'kube');
  const results: KubeResults = {
    machine: newer.machine,
    loads: replaced(older?.loads ?? [], newer.loads, { keyOf: ({ workload }) => workload, isDisturbed }),
    starts: newer.starts ?? older?.starts,
  };
  const { machine, loads } = results;
  const starts = results.starts === undefined ? [] : [results.starts];
  const page = [
    ...starts.map(({ runs }) => startTable(runs)),
    loadTable(loads),
    sources(machine, [...starts, ...loads]),
  ];
  writeSaved(folder, 'kube', { results, page });
}
