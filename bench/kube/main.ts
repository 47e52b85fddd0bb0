import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf } from '../../base/error-message.ts';
import { temporaryFolder } from '../../test/kit/cluster.ts';
import { anyText, notNegative, oneOf, parseFlags, positives, saveFolder } from '../flags.ts';
import { machineText, stampOf, thisMachine } from '../report/machine.ts';
import { disturbanceText, inRounds, type RoundPlan } from '../rounds.ts';
import { ApiConnection } from './api-connection.ts';
import { DEFAULT_SCALE, measure, measureStart, prepare } from './measure.ts';
import { type ApiComparison, type ApiRun, loadTable, type StartRun, startTable } from './report.ts';
import { saveKube } from './save.ts';
import { Side, type SideName } from './servers.ts';
import { API_WORKLOADS, type ApiWorkload, type Scale } from './workloads.ts';

export const KUBE_HELP = `keelson bench kube: the same loads against Keelson's API server on Keelson and a real kube-apiserver on etcd, in turn on this machine

  npm run bench -- kube                                    every workload
  npm run bench -- kube-list --objects 50000               one of: ${API_WORKLOADS.map(({ name }) => name).join(', ')}, kube-start
  npm run bench -- kube-get --against none                 Keelson alone
  npm run bench -- kube-get --profile profiles             leaves a CPU profile of Keelson's API server in that folder

  --rounds N (5)       --seconds S of each run (4)     --members M of each store (1)     --against kubernetes or none
  --extra-rounds N (5) at most so many more in place of disturbed ones
  --warm-up S (6) of each load on each side, which is not counted; 0: none
  --connections C (8)  --clients C of get and create (64)
  --objects N of lists and gets (10000)                --nodes N that renew leases and report their status (5000)
  --watchers W (1000; half of them for Pods)           --updates U of each run (200)
  --crds N that discovery lists (1000)
  --save FOLDER        merges the rows into kube.json and kube.md there (none)
  --json FILE          writes every run

Both sides: TLS, HTTP/2, a static token of system:masters, --authorization-mode=RBAC, everything else at its defaults.
`;

const FLAGS = {
  ...positives({ ...DEFAULT_SCALE, rounds: 5, members: 1 }),
  'extra-rounds': notNegative(5),
  'warm-up': notNegative(6),
  against: oneOf('kubernetes', 'none'),
  save: saveFolder,
  json: anyText,
  profile: anyText,
};

const START = 'kube-start';

/** Runs the API server benchmark and returns the exit code. `args` starts at the workload. */
export async function benchKube(args: readonly string[]): Promise<number> {
  const known = [...API_WORKLOADS.map(({ name }) => name), START, 'kube'];
  const { values, positionals } = parseFlags(args, FLAGS, known);
  const isChosen = (name: string): boolean => positionals.includes(name) || positionals.includes('kube');
  const { objects, connections, clients, nodes, crds, watchers, updates, seconds } = values;
  const scale: Scale = { objects, connections, clients, nodes, crds, watchers, updates, seconds };
  const plan = { rounds: values.rounds, extraRounds: values['extra-rounds'], warmUpSeconds: values['warm-up'] };
  const folder = await temporaryFolder();
  const sides: Side[] = [];
  try {
    const options = { members: values.members, profileFolder: values.profile };
    const names: readonly SideName[] = values.against === 'kubernetes' ? ['keelson', 'kubernetes'] : ['keelson'];
    for (const name of names) sides.push(await Side.start(name, join(folder.path, name), options));
    // The first start also creates the certificates and default objects, so it is not measured.
    for (const side of sides) await side.startApi();
    const kubernetes = await versionOf(sides.find(({ name }) => name === 'kubernetes'));
    if (kubernetes !== undefined) print(`beside kube-apiserver ${kubernetes}`);
    const starts = isChosen(START) ? await measureStarts(sides, plan.rounds) : undefined;
    const comparisons: ApiComparison[] = [];
    const failed: string[] = [];
    for (const workload of API_WORKLOADS.filter(({ name }) => isChosen(name))) {
      // A server that fails under one load is reported, and still measured under the next ones.
      const comparison = await compare(sides, workload, scale, plan).catch((error: unknown) => {
        failed.push(workload.name);
        print(`${workload.name} failed: ${messageOf(error)}`);
      });
      if (comparison !== undefined) comparisons.push(comparison);
    }
    const machine = thisMachine();
    process.stdout.write(`${machineText(machine)}; ${JSON.stringify({ ...scale, members: options.members })}\n\n`);
    if (starts !== undefined) process.stdout.write(`${startTable(starts)}\n\n`);
    if (comparisons.length > 0) process.stdout.write(`${loadTable(comparisons)}\n`);
    if (values.save !== undefined && values.against === 'kubernetes') {
      const stamp = { ...stampOf(args), kubernetes };
      const loads = comparisons.map((comparison) => ({ ...comparison, ...stamp }));
      saveKube(values.save, { machine, loads, starts: starts && { runs: starts, ...stamp } });
    }
    if (values.json !== undefined) {
      writeFileSync(values.json, `${JSON.stringify({ machine, scale, starts, comparisons }, null, 2)}\n`);
    }
    return failed.length === 0 ? 0 : 1;
  } finally {
    await Promise.all(sides.map((side) => side.stop()));
    await folder.remove();
  }
}

/** Returns the kube-apiserver version. Rows measured against different versions are not comparable. */
async function versionOf(side: Side | undefined): Promise<string | undefined> {
  if (side === undefined) return undefined;
  const connection = await ApiConnection.open(side.target);
  const { body } = await connection.fetch('GET', '/version');
  connection.close();
  return (JSON.parse(body) as { gitVersion: string }).gitVersion;
}

async function measureStarts(sides: readonly Side[], rounds: number): Promise<Record<SideName, StartRun[]>> {
  const runs: Record<SideName, StartRun[]> = { keelson: [], kubernetes: [] };
  for (let round = 1; round <= rounds; round++) {
    for (const side of sides) {
      const { readyMs, cpuSeconds, idleBytes } = await measureStart(side);
      runs[side.name].push({ readyMs, cpuSeconds, idleBytes });
      print(
        `${START} round ${round} ${side.name}: ${Math.round(readyMs)} ms, ${cpuSeconds} s of CPU, ${Math.round(idleBytes / 1024 / 1024)} MiB`,
      );
    }
  }
  return runs;
}

async function compare(
  sides: readonly Side[],
  workload: ApiWorkload,
  scale: Scale,
  { warmUpSeconds, ...plan }: RoundPlan & { readonly warmUpSeconds: number },
): Promise<ApiComparison> {
  for (const side of sides) await prepare(side, workload, { ...scale, seconds: warmUpSeconds });
  const bySide = await inRounds(sides, plan, async (side, round) => {
    const run = await measure(side, workload, scale);
    const cpu = ((1e6 * run.apiCpuSeconds) / Math.max(1, run.operations)).toFixed(1);
    print(
      `${workload.name} round ${round} ${side.name}: ${run.perSecond.toFixed(1)}/s p50 ${run.p50Ms.toFixed(1)} p99 ${run.p99Ms.toFixed(1)} ms, ${cpu} us of the API server's CPU each${disturbanceText(run)}`,
    );
    return run;
  });
  const runs: Record<SideName, readonly ApiRun[]> = { keelson: [], kubernetes: [] };
  for (const [side, ofSide] of bySide) runs[side.name] = ofSide;
  return { workload: workload.name, runs };
}

function print(line: string): void {
  process.stderr.write(`${line}\n`);
}
