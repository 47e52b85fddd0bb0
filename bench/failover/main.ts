import { join } from 'node:path';
import { temporaryFolder } from '../../test/kit/cluster.ts';
import { type Store, startKeelson, startRealEtcd } from '../../test/kit/etcd.ts';
import { installClients } from '../clients.ts';
import { oneOf, parseFlags, positive } from '../flags.ts';
import { machineText, thisMachine } from '../report/machine.ts';
import { median } from '../report.ts';
import { ControlPlane } from './control-plane.ts';
import { type Loss, measureLoss, measureRestart, prepare, type Restart, WATCHERS } from './masters.ts';
import { measureOutage, type Outage } from './writes.ts';

export const FAILOVER_HELP = `keelson bench failover: what clients see when one of three fails or restarts

  npm run bench -- failover [--rounds N (1)] [--only stores|masters]

  stores    how long writes stop when the leader is killed, frozen or stopped, beside etcd; 35 s a round
  masters   writes and scheduling when a master is killed or stopped, and a rolling restart under load, beside etcd,
            kube-apiserver, kube-controller-manager and kube-scheduler; 3 minutes a round
`;

const FAULTS = [
  ['killed', 'SIGKILL'],
  ['frozen', 'SIGSTOP'],
  ['stopped', 'SIGTERM'],
] as const;

const print = (line: string): void => void process.stdout.write(`${line}\n`);

/** Runs the failover benchmark and returns the exit code. `args` is the command line from `failover` on. */
export async function benchFailover(args: readonly string[]): Promise<number> {
  const flags = { rounds: positive(1), only: oneOf('both', 'stores', 'masters') };
  const { rounds, only } = parseFlags(args.slice(1), flags).values;
  installClients();
  const folder = await temporaryFolder();
  try {
    print(`${machineText(thisMachine())}\n`);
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
    for (const [name, signal] of FAULTS) {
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
    sides.push(await ControlPlane.use(name, join(folder, `masters-${name}`), measure));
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
