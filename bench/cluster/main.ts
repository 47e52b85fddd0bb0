import { installClients } from '../clients.ts';
import { notNegative, oneOf, parseFlags, positive, saveFolder } from '../flags.ts';
import { machineText, stampOf, thisMachine } from '../report/machine.ts';
import { DEFAULT_SCALE, measure, type Scale, schedule } from './measure.ts';
import {
  type ClusterRow,
  type ClusterRun,
  clusterTable,
  type SchedulingRow,
  saveClusters,
  schedulingTable,
} from './report.ts';
import { SCHEDULING, type SchedulingRun } from './scheduling.ts';
import { clustersOf, ENVTEST } from './sides.ts';

export const CLUSTER_HELP = `keelson bench cluster: how soon a new cluster is ready and runs three Pods, what it uses, and how many Pods a second it gives to nodes

  npm run bench -- cluster                  each kind of cluster of Keelson, and etcd with kube-apiserver as in envtest
  npm run bench -- cluster --against none   Keelson alone

  --nodes N (1000)  --pods N (3000) of each run that measures the scheduler; --pods 0: none
  --rounds N (5)    --save FOLDER    cluster.json and cluster.md there (none)
`;

const FLAGS = {
  rounds: positive(5),
  nodes: positive(DEFAULT_SCALE.nodes),
  pods: notNegative(DEFAULT_SCALE.pods),
  against: oneOf('envtest', 'none'),
  save: saveFolder,
};

/** Runs the cluster benchmark and returns the exit code. `args` starts at `cluster`. */
export async function benchCluster(args: readonly string[]): Promise<number> {
  const { values } = parseFlags(args.slice(1), FLAGS);
  installClients();
  const sides = values.against === 'none' ? clustersOf() : [...clustersOf(), ENVTEST];
  const runs = new Map(sides.map((side) => [side, [] as ClusterRun[]]));
  for (let round = 1; round <= values.rounds; round++) {
    for (const [side, list] of runs) {
      const run = await measure(side);
      list.push(run);
      const { readyMs, cpuSeconds, residentBytes, deployMs } = run;
      const deployed = deployMs === null ? '' : `, 3/3 after ${Math.round(deployMs)} ms`;
      process.stderr.write(
        `round ${round} ${side.name}: ready after ${Math.round(readyMs)} ms, ${cpuSeconds.toFixed(2)} s of CPU, ${Math.round(residentBytes / 1e6)} MB${deployed}\n`,
      );
    }
  }
  const rows: readonly ClusterRow[] = [...runs].map(([{ name, text }, list]) => ({ name, text, runs: list }));
  const scale = { nodes: values.nodes, pods: values.pods };
  const scheduling = scale.pods === 0 ? [] : await measureScheduling(values.rounds, scale);
  const machine = thisMachine();
  process.stdout.write(`${machineText(machine)}\n\n${clusterTable(rows)}\n\n${schedulingTable(scheduling)}\n`);
  if (values.save !== undefined) saveClusters(values.save, machine, { rows, scheduling, scale, stamp: stampOf(args) });
  return 0;
}

/**
 * Measures scheduling. Each run has its own cluster; with one member, the machine's cores are free for the work itself.
 */
async function measureScheduling(rounds: number, scale: Scale): Promise<readonly SchedulingRow[]> {
  const sides = clustersOf().filter(({ name }) => name !== 'up');
  const rows = sides.flatMap((side) => SCHEDULING.map((load) => ({ side, load, runs: [] as SchedulingRun[] })));
  for (let round = 1; round <= rounds; round++) {
    for (const { side, load, runs } of rows) {
      const run = await schedule(side, load, scale);
      runs.push(run);
      process.stderr.write(
        `round ${round} ${side.name} ${load.name}: ${Math.round(run.podsPerSecond)} Pods a second, ${run.cpuMsPerPod.toFixed(2)} ms of CPU each\n`,
      );
    }
  }
  return rows.map(({ side, load, runs }) => ({ cluster: side.text, load: load.text, runs }));
}
