import { figure, loadLabel, sources } from '../report/format.ts';
import type { Machine, Stamp } from '../report/machine.ts';
import { GENERATOR_BOUND, markdown, median, spreadText } from '../report.ts';
import { type ApiComparison, type ApiRun, isDisturbed, ratioOf, type StartRun, startTable } from './report.ts';
import type { SideName } from './servers.ts';

export type Starts = Readonly<Record<SideName, readonly StartRun[]>>;

/** The run that a measurement comes from, and the version of kube-apiserver that it was compared with. */
export type KubeStamp = Stamp & { readonly kubernetes?: string | undefined };

const LOADS: Readonly<Record<string, string>> = {
  'kube-list': 'list all ConfigMaps, one client',
  'kube-list-4': 'list all ConfigMaps, four clients',
  'kube-list-paged': 'list all ConfigMaps in pages of 500',
  'kube-get': 'get a ConfigMap',
  'kube-get-1': 'get a ConfigMap, one client',
  'kube-create': 'create a ConfigMap',
  'kube-watch': 'watch events of ConfigMaps',
  'kube-update': 'update a ConfigMap',
  'kube-apply': 'apply a ConfigMap on the server',
  'kube-pod-list': 'list all Pods, one client',
  'kube-watch-list': 'streaming list of all Pods',
  'kube-pod-create': 'create a Pod',
  'kube-pod-status': "patch a Pod's status",
  'kube-pod-watch': 'watch events of Pods, in protobuf',
  'kube-nodes': 'node heartbeats',
  'kube-discovery': 'discovery with many CRDs',
};

/** Returns kube.md. It omits the diagnostic columns that the command prints and kube.json keeps. */
export function page(
  machine: Machine,
  loads: readonly (ApiComparison & KubeStamp)[],
  starts: (KubeStamp & { readonly runs: Starts }) | undefined,
): string {
  const stamps = [...loads, ...(starts === undefined ? [] : [starts])];
  const versions = [...new Set(stamps.flatMap(({ kubernetes }) => kubernetes ?? []))].join(', ');
  const head = ['load', 'name', 'Keelson, per second', 'kube-apiserver, per second', 'ratio'];
  return `# The API server compared with kube-apiserver

Keelson's API server runs on Keelson's store, and kube-apiserver ${versions} on etcd. Figures are medians, and a ratio is
Keelson's value divided by kube-apiserver's, with the range of all pairs of runs. \`npm run bench -- kube\` generates this
page; see [the method and the sizes of the loads](README.md#the-api-server).

![Keelson compared with kube-apiserver](kube.svg)

${starts === undefined ? '' : `## Start\n\n${startTable(starts.runs)}\n\n`}## Loads

The last three columns show Keelson / kube-apiserver, without their stores. The loads of one command run in order on the
same servers, so the memory includes the objects of earlier loads.

${markdown([...head, 'p99 in ms', 'CPU per operation in ms', 'memory afterwards in MiB'], loads.map(rowOf))}

${sources(machine, stamps)}
`;
}

function rowOf({ workload, runs }: ApiComparison): readonly string[] {
  const sides = [runs.keelson, runs.kubernetes];
  const both = (measure: (run: ApiRun) => number): string[] => sides.map((side) => figure(side.map(measure)));
  const generatorShare = (run: ApiRun): number => run.generatorCpuSeconds / run.seconds;
  return [
    loadLabel(LOADS[workload] ?? workload, {
      isDisturbed: isDisturbed({ runs }),
      isGeneratorBound: sides.some((side) => median(side.map(generatorShare)) > GENERATOR_BOUND),
      sides,
    }),
    `\`${workload}\``,
    ...both((run) => run.perSecond),
    spreadText(ratioOf(runs, (run) => run.perSecond)),
    both((run) => run.p99Ms).join(' / '),
    both((run) => (1000 * run.apiCpuSeconds) / Math.max(1, run.operations)).join(' / '),
    both((run) => run.afterBytes / 2 ** 20).join(' / '),
  ];
}
