import { temporaryFolder } from '../../test/kit/cluster.ts';
import { programIn } from '../baseline/builds.ts';
import { installClients } from '../clients.ts';
import { anyText, parseFlags, positive, positives, UsageError } from '../flags.ts';
import { printHead, printRow } from '../installed/site.ts';
import { median } from '../report.ts';
import { BURST_NAMES, type BurstName, measureBursts, type Outcome } from './bursts.ts';
import { keelsonMaster, kubernetesMaster } from './master.ts';

const DEFAULTS = { nodes: 5_000, rounds: 3, limit: 240 };
const SIDES = 'kubernetes,1,4';

export const BURST_HELP = `keelson bench burst: all kubelets of one master need it at once, beside Kubernetes

  npm run bench -- burst [BURST...] [options]

  reconnect   they lose their connections, as when their master is lost (the default)
  relist      their watches expire, as after a compaction
  restart     the master is killed and started again
  rollout     a new DaemonSet runs a Pod on each node

  --nodes N         kubelet clients, each with a certificate, five watches and a Lease (${DEFAULTS.nodes})
  --sides LIST      "kubernetes", and numbers of API-server processes (${SIDES})
  --rounds N        masters of each side (${DEFAULTS.rounds})
  --limit N         seconds after which a burst counts as not ended (${DEFAULTS.limit})
  --cores N         limits each master to this CPU quota; needs root
  --build CHECKOUT  measures that build instead of this one

It needs more open files than nodes (ulimit -n), and exits with 1 if a burst on Keelson does not end.
`;

const COLUMNS: readonly (readonly [title: string, field: keyof Outcome, digits: number])[] = [
  ['all back after, s', 'seconds', 0],
  ["master's CPU time, s", 'cpuSeconds', 0],
  ['connections per kubelet', 'dialsPerNode', 2],
  ['longest gap of a Lease, s', 'gapSeconds', 0],
  ['nodes that became unready', 'unready', 0],
];

/** Runs the benchmark and returns the exit code. `args` is the command line from `burst` on. Errors: UsageError. */
export async function benchBurst(args: readonly string[]): Promise<number> {
  const flags = { ...positives(DEFAULTS), sides: anyText, cores: positive(undefined), build: anyText };
  const { values, positionals } = parseFlags(args.slice(1), flags, BURST_NAMES);
  const bursts =
    positionals.length === 0 ? ['reconnect' as const] : BURST_NAMES.filter((name) => positionals.includes(name));
  const sides = (values.sides ?? SIDES).split(',').map((name) => {
    if (!/^(?:kubernetes|[1-9]\d?)$/.test(name))
      throw new UsageError(`--sides has "kubernetes" and numbers, not "${name}"`);
    return { name, rounds: [] as ReadonlyMap<BurstName, Outcome>[] };
  });
  if (sides.some(({ name }) => name === 'kubernetes')) installClients();
  const program = values.build === undefined ? undefined : programIn(values.build);
  const options = { bursts, nodes: values.nodes, cores: values.cores, limitMs: 1_000 * values.limit };
  for (let round = 0; round < values.rounds; round++)
    for (const { name, rounds } of round % 2 === 0 ? sides : sides.toReversed()) {
      const { path, remove } = await temporaryFolder();
      const master = await (name === 'kubernetes'
        ? kubernetesMaster(path)
        : keelsonMaster(path, Number(name), program));
      const outcomes = await measureBursts(master, options).finally(remove);
      rounds.push(outcomes);
      for (const [burst, { seconds }] of outcomes)
        process.stderr.write(`${titleOf(name)}, ${burst}: ${seconds.toFixed(1)} s\n`);
    }
  printHead(args, ['burst', 'side', ...COLUMNS.map(([title]) => title)]);
  for (const burst of bursts)
    for (const { name, rounds } of sides) {
      const outcomes = rounds.flatMap((round) => round.get(burst) ?? []);
      const cells = COLUMNS.map(([, field, digits]) =>
        withRange(
          outcomes.map((each) => each[field]),
          digits,
        ),
      );
      printRow(burst, titleOf(name), ...cells);
    }
  const own = sides.filter(({ name }) => name !== 'kubernetes').flatMap(({ rounds }) => rounds);
  return own.every((round) => bursts.every((burst) => Number.isFinite(round.get(burst)?.seconds))) ? 0 : 1;
}

const titleOf = (side: string): string =>
  side === 'kubernetes' ? 'Kubernetes' : `Keelson, ${side} ${side === '1' ? 'process' : 'processes'}`;

function withRange(values: readonly number[], digits: number): string {
  if (values.length === 0) return '';
  const text = (value: number): string => (Number.isFinite(value) ? value.toFixed(digits) : 'not ended');
  const [least, most] = [text(Math.min(...values)), text(Math.max(...values))];
  return least === most ? least : `${text(median(values))} (${least}–${most})`;
}
