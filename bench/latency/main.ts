import { join } from 'node:path';
import { temporaryFolder } from '../../test/kit/cluster.ts';
import { installClients } from '../clients.ts';
import { ControlPlane } from '../failover/control-plane.ts';
import { prepare } from '../failover/masters.ts';
import { parseFlags, positive, positives } from '../flags.ts';
import type { SideName } from '../kube/servers.ts';
import { figure } from '../report/format.ts';
import { machineText, thisMachine } from '../report/machine.ts';
import { median } from '../report.ts';
import { orderIn } from '../rounds.ts';
import { withSides } from '../servers.ts';
import { POD_LOADS } from './pod-loads.ts';
import { Relay } from './relay.ts';
import { STORE_LOADS, type TimedLoad } from './store-loads.ts';

const WARM_UP_SECONDS = 4;
const NAMES = [...new Set([...STORE_LOADS, ...POD_LOADS].map(({ name }) => name))];

export const LATENCY_HELP = `keelson bench latency: three members that are far apart, beside etcd and Kubernetes

  npm run bench -- latency [${NAMES.join('] [')}]

  --round-trip MS   the round trip between members (2, then 20)
  --rounds N        counted runs of each side, after one to warm up (3)
  --seconds S       duration of a run of puts or reads (0.5)
`;

interface Plan {
  readonly names: readonly string[];
  readonly rounds: number;
  readonly seconds: number;
  readonly roundTripsMs: readonly number[];
  readonly relay: Relay;
}

const print = (line: string): void => void process.stdout.write(`${line}\n`);

/** Runs the latency benchmark and returns the exit code. `args` is the command line from `latency` on. */
export async function benchLatency(args: readonly string[]): Promise<number> {
  const flags = { ...positives({ rounds: 3, seconds: 0.5 }), 'round-trip': positive(undefined) };
  const { values, positionals } = parseFlags(args.slice(1), flags, NAMES);
  const names = positionals.length > 0 ? positionals : NAMES;
  installClients();
  print(`${machineText(thisMachine())}\n`);
  print('| round trip | operation | Keelson | etcd | ratio of times (range) | in round trips: Keelson | etcd |');
  print('|--:|---|--:|--:|--:|--:|--:|');
  const roundTripsMs = values['round-trip'] === undefined ? [2, 20] : [values['round-trip']];
  for (const compare of [compareStores, comparePods]) {
    const relay = new Relay();
    await compare({ ...values, names, roundTripsMs, relay }).finally(() => relay.close());
  }
  return 0;
}

async function compareStores(plan: Plan): Promise<void> {
  const loads = STORE_LOADS.filter(({ name }) => plan.names.includes(name));
  if (loads.length === 0) return;
  await withSides({ sides: ['keelson', 'etcd'], members: 3, relay: plan.relay.listen }, async (sides) => {
    const targets = sides.map(({ urls }) => ({ urls, seconds: plan.seconds }));
    // One client would take minutes to get V8 to compile all code.
    for (const load of loads.filter(({ isHeavy }) => isHeavy))
      for (const { urls } of sides) await load.run({ urls, seconds: WARM_UP_SECONDS });
    await compareLoads(loads, targets, plan);
  });
}

async function comparePods(plan: Plan): Promise<void> {
  if (!plan.names.includes('pods')) return;
  const folder = await temporaryFolder();
  const withPlane = (side: SideName, use: (url: string) => Promise<void>): Promise<void> =>
    ControlPlane.use(
      side,
      { folder: join(folder.path, side), relay: plan.relay.listen, isTuned: true },
      async (plane) => {
        await prepare(plane);
        await use(plane.master(await plane.leadingMaster()).url);
      },
    );
  await withPlane('kubernetes', (theirs) =>
    withPlane('keelson', (ours) => compareLoads(POD_LOADS, [ours, theirs], plan)),
  ).finally(folder.remove);
}

async function compareLoads<Target>(
  loads: readonly TimedLoad<Target>[],
  targets: readonly Target[],
  { roundTripsMs, relay, rounds }: Plan,
): Promise<void> {
  for (const roundTripMs of roundTripsMs) {
    relay.setRoundTrip(roundTripMs);
    for (const load of loads) await compareLoad(load, targets, { rounds, roundTripMs });
  }
}

/** Runs a load on Keelson's target and the other in turn, and prints its row. */
async function compareLoad<Target>(
  load: TimedLoad<Target>,
  targets: readonly Target[],
  plan: Record<'rounds' | 'roundTripMs', number>,
): Promise<void> {
  await Promise.all(targets.map((target) => load.run(target)));
  const sides = targets.map((target) => ({ target, timesMs: [] as number[] }));
  for (let round = 1; round <= Math.ceil(plan.rounds); round++)
    for (const { target, timesMs } of orderIn(round, sides)) timesMs.push(await load.run(target));
  const [ours = [], theirs = []] = sides.map(({ timesMs }) => timesMs);
  const ratios = ours.map((ms, i) => ms / (theirs[i] ?? Number.NaN));
  const [middle, least, most] = [median(ratios), Math.min(...ratios), Math.max(...ratios)].map((each) =>
    each.toFixed(2),
  );
  const cells = [
    ...[`${plan.roundTripMs} ms`, load.text, `${figure(ours)} ms`, `${figure(theirs)} ms`],
    `${middle} (${least} to ${most})`,
    ...[ours, theirs].map((timesMs) => (median(timesMs) / plan.roundTripMs).toFixed(1)),
  ];
  print(`| ${cells.join(' | ')} |`);
}
