import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { temporaryFolder } from '../../test/kit/cluster.ts';
import { type Store, startKeelson, startRealEtcd } from '../../test/kit/etcd.ts';
import { installClients } from '../clients.ts';
import { machineText, thisMachine } from '../report/machine.ts';
import { median } from '../report.ts';
import { measureSchedulingOutage } from './scheduling.ts';
import { measureOutage, type Outage } from './writes.ts';

const HELP = `keelson bench failover: how long writes stop when the leader of three members fails, beside etcd, and how long
scheduling stops when an API server fails

  npm run bench -- failover [--rounds N (5)]
`;

const FAULTS = [
  ['killed', 'SIGKILL'],
  ['frozen', 'SIGSTOP'],
  ['stopped', 'SIGTERM'],
] as const;

const print = (line: string): void => void process.stdout.write(`${line}\n`);

/** Runs the failover benchmark and returns the exit code. `args` is the command line from `failover` on. */
export async function benchFailover(args: readonly string[]): Promise<number> {
  const { values, positionals } = parseArgs({
    args: args.slice(1),
    options: { rounds: { type: 'string' } },
    strict: false,
  });
  const { rounds: given = '5', ...others } = values;
  const rounds = Number(given);
  if (Object.keys(others).length > 0 || positionals.length > 0 || !Number.isInteger(rounds) || rounds < 1) {
    process.stdout.write(HELP);
    return values['help'] === true ? 0 : 2;
  }
  installClients();
  const folder = await temporaryFolder();
  try {
    print(`${machineText(thisMachine())}\n`);
    await compareStores(folder.path, rounds);
    print('\n| API server | scheduling stops for |\n|---|--:|');
    for (const [name, signal] of FAULTS.filter(([fault]) => fault !== 'frozen'))
      print(`| ${name} | ${Math.round(await measureSchedulingOutage(join(folder.path, name), signal))} ms |`);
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
