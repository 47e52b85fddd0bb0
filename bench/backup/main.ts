import { randomBytes } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import { PROCESS_SETTINGS } from '../../io/node/process-settings.ts';
import { client, KEELSON, temporaryFolder } from '../../test/kit/cluster.ts';
import { type Store, startKeelson } from '../../test/kit/etcd.ts';
import { eventually, run } from '../../test/kit/process.ts';
import { installClients } from '../clients.ts';
import { fill, putsOver, VALUE_BYTES } from '../growth/fill.ts';
import { runLoad } from '../load.ts';
import { machineText, thisMachine } from '../report/machine.ts';
import { usageOf } from '../usage.ts';

const HELP = `keelson bench backup: what continuous backup costs writes, and a restore beside etcdutl

  npm run bench -- backup [writes] [restore] [--rounds 3] [--seconds 5] [--keys 1000000] [--changes 1000000]

writes: puts of 100 clients on three members, with and without an encrypted archive on the same disk.
restore: KEYS keys of ${VALUE_BYTES} bytes, then about CHANGES puts; the archive and a snapshot of the same state are restored.
`;

const DEFAULTS = { rounds: 3, seconds: 5, keys: 1_000_000, changes: 1_000_000 };
type Sizes = typeof DEFAULTS;

const PARTS = { writes: measureWrites, restore: measureRestore };
const QUOTA = `--quota-backend-bytes=${16 * 1024 ** 3}`;
const LONG = { timeoutMs: 1_800_000 };

/** Runs the backup benchmark and returns the exit code. `args` is the command line from `backup` on. */
export async function benchBackup(args: readonly string[]): Promise<number> {
  const options = Object.fromEntries(Object.keys(DEFAULTS).map((name) => [name, { type: 'string' } as const]));
  const { values, positionals } = parseArgs({ args: args.slice(1), options, strict: false });
  const given = Object.entries(values).map(([name, value]) => [name, Number(value)] as const);
  if (given.some(([name, value]) => !(name in DEFAULTS && value > 0)) || positionals.some((name) => !(name in PARTS))) {
    process.stdout.write(HELP);
    return values['help'] === true ? 0 : 2;
  }
  process.stdout.write(
    `${machineText(thisMachine())}\n\n| measure | with backup | reference | ratio (least to most) |\n`,
  );
  process.stdout.write('|---|--:|--:|--:|\n');
  for (const [name, measure] of Object.entries(PARTS)) {
    if (positionals.length > 0 && !positionals.includes(name)) continue;
    const folder = await temporaryFolder();
    try {
      await writeFile(join(folder.path, 'key'), randomBytes(32).toString('hex'));
      await measure(folder.path, { ...DEFAULTS, ...Object.fromEntries(given) });
    } finally {
      await folder.remove();
    }
  }
  return 0;
}

const archiveIn = (folder: string): readonly string[] => [
  `--backup-url=file://${join(folder, 'archive')}`,
  `--backup-key-file=${join(folder, 'key')}`,
];

async function measureWrites(folder: string, { rounds, seconds }: Sizes): Promise<void> {
  const stores: Store[] = [];
  try {
    for (const args of [archiveIn(folder), []])
      stores.push(await startKeelson(join(folder, `${stores.length}`), 3, [QUOTA, ...args], { env: PROCESS_SETTINGS }));
    const sides = stores.map((store) => async () => {
      const cpu = (): number => usageOf(store.processes.map(({ pid }) => pid)).cpuSeconds;
      const before = cpu();
      const { perSecond, operations } = await puts(store, 10_000, seconds);
      return { perSecond, cpuMicros: (1e6 * (cpu() - before)) / operations };
    });
    await inTurns(sides, 1); // a warm-up
    const results = await inTurns(sides, rounds);
    printRow('puts per second; reference: no backup', results, ({ perSecond }) => perSecond);
    printRow('CPU of all members per put, µs; reference: no backup', results, ({ cpuMicros }) => cpuMicros);
  } finally {
    await Promise.all(stores.map((store) => store.stop()));
  }
}

async function measureRestore(folder: string, { rounds, keys, changes }: Sizes): Promise<void> {
  installClients();
  const [snapshot, dataDir] = [join(folder, 'final.db'), join(folder, 'restored')];
  const store = await startKeelson(folder, 1, [QUOTA, ...archiveIn(folder)], { env: PROCESS_SETTINGS });
  const [url = ''] = store.clientUrls;
  try {
    await fill([url], keys);
    for (let done = 0; done < changes; ) done += (await puts(store, keys, 1)).operations;
    const isArchived = async () =>
      /^keelson_backup_lag_seconds 0$/m.exec(await (await fetch(`${url}/metrics`)).text())?.[0];
    await timed(process.execPath, [KEELSON, 'snapshot', 'save', snapshot, `--endpoints=${url}`]);
    await eventually('the archive is current', isArchived, LONG);
  } finally {
    await store.stop();
  }
  const commands = [
    [process.execPath, KEELSON, 'backup', 'restore', '--latest', ...archiveIn(folder)],
    [join(dirname(client('ETCD')), 'etcdutl'), 'snapshot', 'restore', snapshot],
  ];
  const sides = commands.map(
    ([program = '', ...args]) =>
      () =>
        timed(program, [...args, `--data-dir=${dataDir}`]).finally(() => rm(dataDir, { recursive: true, force: true })),
  );
  const name = `restore of ${keys} keys and ${changes} changes, ms; reference: etcdutl`;
  printRow(name, await inTurns(sides, rounds), (ms) => ms);
}

function puts({ clientUrls: urls }: Store, keys: number, seconds: number): ReturnType<typeof runLoad> {
  const load = { path: '/etcdserverpb.KV/Put', message: putsOver(keys), connections: 10, clients: 100 };
  return runLoad({ ...load, urls, seconds });
}

/** Returns how many milliseconds a program took. Throws if it fails. */
async function timed(program: string, args: readonly string[]): Promise<number> {
  const startMs = performance.now();
  const { code, stderr } = await run(program, args, LONG);
  if (code !== 0) throw new Error(`${program} ${args.join(' ')} failed: ${stderr.slice(-500)}`);
  return performance.now() - startMs;
}

/** Returns the results of each side. The order of the sides reverses in every round. */
async function inTurns<T>(sides: readonly (() => Promise<T>)[], rounds: number): Promise<readonly (readonly T[])[]> {
  const runs = sides.map((side) => ({ side, results: [] as T[] }));
  for (let round = 0; round < rounds; round++)
    for (const { side, results } of round % 2 === 0 ? runs : runs.toReversed()) results.push(await side());
  return runs.map(({ results }) => results);
}

function printRow<T>(name: string, results: readonly (readonly T[])[], measure: (result: T) => number): void {
  const [own = [], reference = []] = results.map((each) => each.map(measure));
  const median = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1] ?? 0;
  const ratios = own.map((value, i) => value / (reference[i] ?? Number.NaN));
  const [least, middle, most] = [Math.min(...ratios), median(ratios), Math.max(...ratios)].map((r) => r.toFixed(2));
  const cells = [name, median(own).toFixed(0), median(reference).toFixed(0), `${middle} (${least} to ${most})`];
  process.stdout.write(`| ${cells.join(' | ')} |\n`);
}
