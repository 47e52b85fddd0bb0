import { join } from 'node:path';
import { PROCESS_SETTINGS } from '../../io/node/process-settings.ts';
import { leaderOf, type Store, startKeelson } from '../../test/kit/etcd.ts';
import { putsOver, VALUE_BYTES } from '../growth/fill.ts';
import { runLoad } from '../load.ts';
import { usageOf } from '../usage.ts';
import { archiveIn, metricOf, PUTS, QUOTA, type Sizes, sum } from './setup.ts';

/** One cluster's turn. */
interface Turn {
  readonly puts: number;
  readonly seconds: number;
  readonly cpuSeconds: number;
}

interface Pair {
  readonly archived: Turn;
  readonly plain: Turn;
}

const WARM_UP_TURNS = 2;
const message = putsOver(10_000);

/** Measures the rate and the CPU time of puts with and without an archive, and returns a table. */
export async function measureWrites(folder: string, sizes: Sizes): Promise<readonly string[]> {
  const { pairs, uploads } = await compareWrites(folder, sizes);
  return [
    `| puts of ${VALUE_BYTES} bytes | with backup | without | ratio | 95 % interval |`,
    '|---|--:|--:|--:|--:|',
    rowOf('per second', pairs, ({ puts, seconds }) => [puts, seconds]),
    rowOf('CPU time of all members per put, µs', pairs, ({ cpuSeconds, puts }) => [1e6 * cpuSeconds, puts]),
    '',
    `${pairs.length} pairs of turns; ${uploads.segments} segments, ${uploads.bases} bases, ${uploads.gaps} gaps.`,
  ];
}

/** Returns the turns of all clusters, and the numbers of their uploads. */
export async function compareWrites(folder: string, sizes: Sizes) {
  const pairs: Pair[] = [];
  const uploads = { segments: 0, bases: 0, gaps: 0 };
  for (let n = 0; n < sizes.clusters; n++) {
    await withCluster(join(folder, `archived-${n}`), archiveIn(folder, `archive-${n}`), (archived) =>
      withCluster(join(folder, `plain-${n}`), [], async (plain) => {
        pairs.push(...(await takeTurns({ archived, plain }, sizes)));
        signal(archived, 'SIGCONT');
        for (const kind of ['segments', 'bases', 'gaps'] as const)
          uploads[kind] += await metricOf(archived, `keelson_backup_${kind}_total`);
      }),
    );
  }
  return { pairs, uploads };
}

async function withCluster(path: string, args: readonly string[], use: (store: Store) => Promise<void>): Promise<void> {
  const store = await startKeelson(path, 3, [QUOTA, '--election-timeout=5000', ...args], { env: PROCESS_SETTINGS });
  try {
    await use(store);
  } finally {
    signal(store, 'SIGCONT');
    await store.stop();
  }
}

/** A cluster is frozen between its turns, so that its uploads and flushes cannot take the other's time. */
async function takeTurns(stores: Readonly<Record<keyof Pair, Store>>, sizes: Sizes): Promise<readonly Pair[]> {
  const [archived, plain] = [await turnOf(stores.archived, sizes), await turnOf(stores.plain, sizes)];
  const pairs: Pair[] = [];
  for (let i = 0; i < WARM_UP_TURNS + sizes.turns; i++) {
    const first = i % 2 === 0 ? await plain() : undefined;
    pairs.push({ archived: await archived(), plain: first ?? (await plain()) });
  }
  return pairs.slice(WARM_UP_TURNS);
}

/** Freezes a cluster, and returns a function that runs it for one turn. */
async function turnOf(store: Store, { seconds }: Sizes): Promise<() => Promise<Turn>> {
  // The leader gets one connection more than the others, so it must be the first in both clusters.
  const leader = await leaderOf(store);
  const urls = [...store.clientUrls.slice(leader), ...store.clientUrls.slice(0, leader)];
  const cpu = (): number => usageOf(store.processes.map(({ pid }) => pid)).cpuSeconds;
  signal(store, 'SIGSTOP');
  return async () => {
    const before = cpu();
    signal(store, 'SIGCONT');
    const result = await runLoad({ ...PUTS, message, urls, seconds });
    signal(store, 'SIGSTOP');
    if (result.errors > 0) throw new Error(`${result.errors} puts failed`);
    return { puts: result.operations, seconds: result.seconds, cpuSeconds: cpu() - before };
  };
}

function signal({ processes }: Store, name: NodeJS.Signals): void {
  for (const { child } of processes) child.kill(name);
}

/** Compares totals, because a median would hide the few turns that upload a base. */
function rowOf(name: string, pairs: readonly Pair[], quotient: (turn: Turn) => readonly [number, number]): string {
  const measure = (side: keyof Pair, some: readonly Pair[]): number =>
    sum(some.map((pair) => quotient(pair[side])[0])) / sum(some.map((pair) => quotient(pair[side])[1]));
  const ratioOf = (some: readonly Pair[]): number => measure('archived', some) / measure('plain', some);
  const ratio = ratioOf(pairs);
  // The jackknife's estimate of the standard error: the spread of the ratios without one pair each.
  const squares = pairs.map((_, i) => (ratioOf(pairs.toSpliced(i, 1)) - ratio) ** 2);
  const margin = 2 * Math.sqrt((sum(squares) * (pairs.length - 1)) / pairs.length);
  const values = [measure('archived', pairs), measure('plain', pairs)].map((value) => value.toPrecision(5));
  const interval = `${(ratio - margin).toFixed(3)} to ${(ratio + margin).toFixed(3)}`;
  return `| ${[name, ...values, ratio.toFixed(3), interval].join(' | ')} |`;
}
