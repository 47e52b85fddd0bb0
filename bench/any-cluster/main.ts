import { join } from 'node:path';
import { withArchive } from '../../history/archive/open.ts';
import { freePorts } from '../../io/node/free-ports.ts';
import { temporaryFolder } from '../../test/kit/cluster.ts';
import { untilHealthy } from '../../test/kit/etcd.ts';
import type { Running } from '../../test/kit/process.ts';
import { installClients } from '../clients.ts';
import { anyText, notNegative, parseFlags, positives } from '../flags.ts';
import { machineText, stampOf, thisMachine } from '../report/machine.ts';
import { type Cost, measureCost } from './cost.ts';
import { measureLag } from './lag.ts';
import { growArchive } from './long-history.ts';
import { countObjects, createCrds, deleteNamespace, fillNamespace, namespaceOf } from './objects.ts';
import { PATIENCE, type Site, startSite } from './site.ts';
import { startVelero, type Velero } from './velero.ts';

export const ANY_CLUSTER_HELP = `keelson bench any-cluster: the recording of a real kube-apiserver in MinIO, beside Velero

  npm run bench -- any-cluster [lag] [return] [history] [--velero PATH] [--objects 100000] [--namespace-objects 5000]
      [--crds 0] [--rate 200] [--seconds 60] [--writes 1000000] [--restarts 100] [--etcd-dir DIR] [--profile DIR]

It always measures the first backup of OBJECTS objects.
lag: the time from a write's response to its upload, at RATE writes a second for SECONDS.
return: a deleted namespace with NAMESPACE-OBJECTS objects comes back.
history: one object's versions in an archive of WRITES writes, and again after RESTARTS restarts without a directory.

PATH is Velero's program. The folder plugins beside it must have its plugin for AWS.
--etcd-dir keeps the cluster's objects for the next run. --profile writes CPU profiles of Keelson's commands.
`;

const PARTS = ['lag', 'return', 'history'];
const FLAGS = {
  ...positives({ objects: 100_000, 'namespace-objects': 5000, rate: 200, seconds: 60, writes: 1_000_000 }),
  crds: notNegative(0),
  restarts: notNegative(100),
  velero: anyText,
  'etcd-dir': anyText,
  profile: anyText,
};
type Options = { readonly [Name in keyof typeof FLAGS]: ReturnType<(typeof FLAGS)[Name]> };

const HEAD =
  "| operation | time | CPU | peak memory | servers' CPU | other load | result |\n|---|---|---|---|---|---|---|";
/** The namespace that is deleted, and the object whose history is read. */
const DELETED = namespaceOf(0);
const ASKED = ['configmap/app-0-a', `--namespace=${namespaceOf(1)}`];
const HISTORY_RUNS = 3;

/** Runs the benchmark and returns the exit code. `args` is the command line from `any-cluster` on. */
export async function benchAnyCluster(args: readonly string[]): Promise<number> {
  const { values: options, positionals } = parseFlags(args.slice(1), FLAGS, PARTS);
  const has = (part: string): boolean => positionals.length === 0 || positionals.includes(part);
  installClients({ needsAll: true });
  const { date, commit, command } = stampOf(args);
  process.stdout.write(`${machineText(thisMachine())}\n${date}, commit ${commit}: ${command}\n\n${HEAD}\n`);
  const { path: folder, remove } = await temporaryFolder();
  const processes: Running[] = [];
  try {
    const etcdFolder = options['etcd-dir'] ?? join(folder, 'etcd');
    const site = await startSite({ folder, etcdFolder, profileFolder: options.profile, processes });
    for (let i = 0; i < Math.max(2, options.objects / options['namespace-objects']); i++)
      await fillNamespace(site.api, namespaceOf(i), options['namespace-objects']);
    await createCrds(site.api, options.crds);
    const velero = options.velero === undefined ? undefined : await startVelero(site, options.velero, processes);
    if (velero !== undefined) print('Velero: the first backup', await velero.backUp());
    const recorder = await record(site);
    if (has('lag')) await reportLag(site, recorder, options);
    if (has('return')) await reportReturn(site, velero);
    await Promise.all([recorder.stop(), velero?.server.stop()]);
    await site.stopCluster();
    if (has('history')) await reportHistory(site, options);
    return 0;
  } finally {
    await Promise.all(processes.map((each) => each.stop('SIGKILL')));
    await remove();
  }
}

function print(operation: string, cost: Cost, result = ''): void {
  const [time, cpu, servers] = [cost.seconds, cost.cpuSeconds, cost.serverCpuSeconds].map(secondsText);
  const cells = [time, cpu, `${Math.round(cost.peakBytes / 1e6)} MB`, servers, `${cost.otherCores.toFixed(1)} cores`];
  process.stdout.write(`| ${[operation, ...cells, result].join(' | ')} |\n`);
}

const secondsText = (seconds = 0): string => `${seconds.toFixed(1)} s`;

/** Starts the recorder, and reports its first backup. */
async function record(site: Site): Promise<Running> {
  const url = `http://127.0.0.1:${await freePorts(1)}`;
  const flags = [`--kubeconfig=${site.kubeconfig}`, `--data-dir=${copyOf(site)}`, `--listen-metrics-urls=${url}`];
  const recorder = site.keelson('backup', 'follow', ...flags);
  const cost = await measureCost(site.pids, async (watch) => {
    watch(recorder.pid);
    await recorder.waitFor(/archived a base/, PATIENCE.timeoutMs);
    await untilHealthy(url, recorder);
  });
  const [, resources] = /"resources":(\d+)/.exec(recorder.errors()) ?? [];
  print('Keelson: the first backup', cost, `${resources} resources`);
  return recorder;
}

const copyOf = ({ folder }: Site): string => join(folder, 'copy');

async function reportLag(site: Site, recorder: Running, { rate, seconds }: Options): Promise<void> {
  let result = '';
  const cost = await measureCost(site.pids, async (watch) => {
    watch(recorder.pid);
    const writes = { namespace: 'load', rate, seconds };
    const found = await withArchive(site.archive, (archive) => measureLag(site.api, archive, writes));
    const [median, p99, most] = [0.5, 0.99, 1].map((share) => found.lags[Math.floor(share * (found.lags.length - 1))]);
    const lags = `median ${secondsText(median)}, p99 ${secondsText(p99)}, at most ${secondsText(most)}`;
    result = `${Math.round(found.rate)} writes a second; lag: ${lags}`;
  });
  print('Keelson: recording writes', cost, result);
}

async function reportReturn(site: Site, velero: Velero | undefined): Promise<void> {
  const { api } = site;
  const count = async (): Promise<string> => `${await countObjects(api, DELETED)} objects`;
  await deleteNamespace(api, DELETED);
  // The upload of a later write shows that the archive has the deletion.
  await withArchive(site.archive, (archive) => measureLag(api, archive, { namespace: 'load', rate: 1, seconds: 3 }));
  const { cost } = await runKeelson(
    site,
    'undelete',
    `namespace/${DELETED}`,
    `--kubeconfig=${site.kubeconfig}`,
    '--yes',
  );
  print('Keelson: a namespace returns', cost, await count());
  if (velero === undefined) return;
  await deleteNamespace(api, DELETED);
  print('Velero: a namespace returns', await velero.restore(DELETED), await count());
}

async function reportHistory(site: Site, { rate, writes, restarts }: Options): Promise<void> {
  const stages = [
    { name: `${writes} writes`, writes, restarts: 0 },
    ...(restarts === 0 ? [] : [{ name: `${restarts} restarts`, writes: 0, restarts }]),
  ];
  for (const { name, ...growth } of stages) {
    await growArchive(site.archive, { dataDir: copyOf(site), rate, ...growth });
    for (let i = 0; i < HISTORY_RUNS; i++) {
      const { cost, text } = await runKeelson(site, 'history', ...ASKED);
      print(`Keelson: history after ${name}`, cost, `${text.match(/\b(?:changed|existed)\b/g)?.length} versions`);
    }
  }
}

async function runKeelson(site: Site, ...args: readonly string[]): Promise<{ cost: Cost; text: string }> {
  const command = site.keelson(...args);
  const cost = await measureCost(site.pids, async (watch) => {
    watch(command.pid);
    const timer = setTimeout(() => void command.stop(), PATIENCE.timeoutMs);
    const code = await command.exited.finally(() => clearTimeout(timer));
    if (code !== 0) throw new Error(`keelson ${args[0]} failed\n${command.output().slice(-3000)}${command.errors()}`);
  });
  return { cost, text: command.output() };
}
