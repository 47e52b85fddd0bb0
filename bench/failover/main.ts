import { join } from 'node:path';
import { FAULTS } from '../../chaos/cluster/site/faults.ts';
import { temporaryFolder } from '../../test/kit/cluster.ts';
import { type Store, startKeelson, startRealEtcd } from '../../test/kit/etcd.ts';
import { installClients } from '../clients.ts';
import { compareFaults } from '../faults/compare.ts';
import { anyText, oneOf, parseFlags, positives, UsageError } from '../flags.ts';
import { machineText, thisMachine } from '../report/machine.ts';
import { median } from '../report.ts';
import { ControlPlane } from './control-plane.ts';
import { type Loss, measureLoss, measureRestart, prepare, type Restart, WATCHERS } from './masters.ts';
import { measureOutage, type Outage } from './writes.ts';

export const FAILOVER_HELP = `keelson bench failover: what clients see when one of three fails or restarts

  npm run bench -- failover [FAULT...] [--rounds N (1)]

  How long each fault disturbs the clients of one address, beside etcd and kube-apiserver. Needs root.

${FAULTS.map(({ name, text }) => `  ${name.padEnd(15)}${text}`).join('\n')}

  --seconds S    how long the clients are observed (20)
  --jobs N       faults that are measured at the same time (2)
  --logs FOLDER  keep the servers' logs

  npm run bench -- failover --only stores|masters|both [--rounds N (1)]

  stores    how long writes stop when the leader is killed, frozen or stopped, beside etcd; 35 s a round
  masters   writes and scheduling when a master is killed or stopped, and a rolling restart under load, beside etcd,
            kube-apiserver, kube-controller-manager and kube-scheduler; 3 minutes a round
`;

const SIGNALS = [
  ['killed', 'SIGKILL'],
  ['frozen', 'SIGSTOP'],
  ['stopped', 'SIGTERM'],
] as const;

const print = (line: string): void => void process.stdout.write(`${line}\n`);

/** Runs the failover benchmark and returns the exit code. `args` is the command line from `failover` on. */
export async function benchFailover(args: readonly string[]): Promise<number> {
  const flags = {
    ...positives({ rounds: 1, seconds: 20, jobs: 2 }),
    only: oneOf('faults', 'both', 'stores', 'masters'),
    logs: anyText,
  };
  const { values, positionals } = parseFlags(
    args.slice(1),
    flags,
    FAULTS.map(({ name }) => name),
  );
  const { rounds, only } = values;
  if (only !== 'faults' && positionals.length > 0) throw new UsageError(`--only ${only} takes no names of faults`);
  installClients();
  print(`${machineText(thisMachine())}\n`);
  if (only === 'faults') {
    const chosen = FAULTS.filter(({ name }) => positionals.length === 0 || positionals.includes(name));
    for await (const line of compareFaults(chosen, values)) print(line);
    return 0;
  }
  const folder = await temporaryFolder();
  try {
    if (only !== 'masters') await compareStores(folder.path, rounds);
    if (only !== 'stores') await compareMasters(folder.path, rounds);
    return 0;
  } finally {
    await folder.remove();
  }
}

async function compareStores(folder: string, rounds: number): Promise<void> {
  const stores: Store[] = [];
  try {
    stores.push(await startKeelson(join(folder, 'keelson'), 3));
    stores.push(await startRealEtcd(join(folder, 'etcd'), 3));
    print('| leader | Keelson | etcd | ratio | failed writes: Keelson | etcd |\n|---|--:|--:|--:|--:|--:|');
    for (const [name, signal] of SIGNALS) {
      const outages = stores.map((): Outage[] => []);
      for (let round = 0; round < rounds; round++)
        for (const [side, store] of stores.entries()) outages[side]?.push(await measureOutage(store, signal));
      print(rowOf(name, outages));
    }
  } finally {
    await Promise.all(stores.map((store) => store.stop()));
  }
}

function rowOf(name: string, sides: readonly (readonly Outage[])[]): string {
  const gaps = sides.map((outages) => outages.map(({ gapMs }) => Math.round(gapMs)));
  const [ours = 0, theirs = 0] = gaps.map((each) => median(each));
  const spreads = gaps.map((each) => `${median(each)} ms (${Math.min(...each)} to ${Math.max(...each)})`);
  const failed = sides.map((outages) => outages.reduce((sum, outage) => sum + outage.failed, 0));
  return `| ${[name, ...spreads, (ours / theirs).toFixed(2), ...failed].join(' | ')} |`;
}

interface Round {
  readonly killed: Loss;
  readonly stopped: Loss;
  readonly restart: Restart;
}

/** The sides run one after the other, because twelve Kubernetes processes use CPU even when they are idle. */
async function compareMasters(folder: string, rounds: number): Promise<void> {
  const sides: (readonly Round[])[] = [];
  for (const name of ['keelson', 'kubernetes'] as const) {
    const measure = async (plane: ControlPlane): Promise<readonly Round[]> => {
      await prepare(plane);
      const measured: Round[] = [];
      while (measured.length < rounds) {
        const killed = await measureLoss(plane, 'SIGKILL');
        const stopped = await measureLoss(plane, 'SIGTERM');
        measured.push({ killed, stopped, restart: await measureRestart(plane) });
      }
      return measured;
    };
    sides.push(await ControlPlane.use(name, { folder: join(folder, `masters-${name}`) }, measure));
  }
  const row = (what: string, cell: (side: readonly Round[]) => string): void =>
    print(`| ${[what, ...sides.map(cell)].join(' | ')} |`);
  const time = (of: (round: Round) => number) => (side: readonly Round[]) => `${Math.round(median(side.map(of)))} ms`;
  const sum = (side: readonly Round[], of: (round: Round) => number): number => side.map(of).reduce((a, b) => a + b);
  const failed = (fault: keyof Round) => (side: readonly Round[]) =>
    `${sum(side, (round) => round[fault].failed)} of ${sum(side, (round) => round[fault].sent)}`;
  print('\n| three masters | Keelson | Kubernetes |\n|---|--:|--:|');
  for (const fault of ['killed', 'stopped'] as const) {
    row(
      `one ${fault}: writes stop for`,
      time((round) => round[fault].gapMs),
    );
    row(`one ${fault}: failed writes`, failed(fault));
    row(
      `one ${fault}: a new Pod has a node after`,
      time((round) => round[fault].schedulingMs),
    );
  }
  row(
    'rolling restart: writes stop for',
    time(({ restart }) => restart.gapMs),
  );
  row('rolling restart: failed writes', failed('restart'));
  row(
    `rolling restart: times that ${WATCHERS} watchers listed again`,
    (side) => `${sum(side, ({ restart }) => restart.relists)}`,
  );
}
