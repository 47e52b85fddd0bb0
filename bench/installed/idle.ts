import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { KEELSON } from '../../test/kit/cluster.ts';
import { LOOPBACK } from '../../test/kit/hosts.ts';
import { type Machine, startBalancer, WAIT } from '../../test/kit/masters.ts';
import { readProc } from '../../test/kit/process.ts';
import { programIn, removeCodeCaches } from '../baseline/builds.ts';
import { anyText, parseFlags, positives } from '../flags.ts';
import { figure } from '../report/format.ts';
import { median } from '../report.ts';
import { childrenCpuSeconds, ownUsageOf } from '../usage.ts';
import { kill, pidsOf, printHead, printRow, withSite } from './site.ts';

const DEFAULTS = { processes: 1, rounds: 3, settle: 60, seconds: 30 };
/** The controllers start after their master has reported that it is ready. */
const AFTER_READY_MS = 1_000;
/** A process writes its code cache two seconds after its start. */
const WARM_UP = { settle: 3, seconds: 0.1 };
const STATUS_RUNS = 3;

export const IDLE_HELP = `keelson bench idle: the CPU time of three masters that have the settings of keelson setup, and no clients

  npm run bench -- idle [options]

  --against CHECKOUT  also measures that build, in alternation
  --processes N       API-server processes of each master (${DEFAULTS.processes})
  --rounds N          clusters of each build (${DEFAULTS.rounds})
  --settle N          seconds between the start and the idle time (${DEFAULTS.settle})
  --seconds N         the length of the idle time (${DEFAULTS.seconds})

It first removes the code caches of each build, and writes them again with a cluster that is not counted.
`;

const ROWS = {
  idle: 'three idle masters and a balancer, ms/s',
  first: 'first start of the first master, ms',
  join: 'first start of a further master, ms',
  restart: 'start of a master after SIGKILL, ms',
  status: '`keelson status`, ms',
};

type Figures = Readonly<Record<keyof typeof ROWS, number>>;
type Times = Readonly<Record<'processes' | 'settle' | 'seconds', number>>;

/** Runs the benchmark and returns the exit code. `args` is the command line from `idle` on. Errors: UsageError. */
export async function benchIdle(args: readonly string[]): Promise<number> {
  const { values } = parseFlags(args.slice(1), { ...positives(DEFAULTS), against: anyText });
  const programs = [KEELSON, ...(values.against === undefined ? [] : [programIn(values.against)])];
  const sides = programs.map((program) => ({ program, rounds: [] as Figures[] }));
  for (const program of programs) {
    await removeCodeCaches(program);
    await measure(program, { ...values, ...WARM_UP });
  }
  for (let round = 0; round < values.rounds; round++)
    for (const { program, rounds } of round % 2 === 0 ? sides : sides.toReversed())
      rounds.push(await measure(program, values));
  printHead(args, ['CPU time', 'this build', ...(sides.length > 1 ? ['the other', 'share'] : [])]);
  for (const row of Object.keys(ROWS) as (keyof Figures)[]) {
    const columns = sides.map(({ rounds }) => rounds.map((figures) => figures[row]));
    const [own = [], other] = columns;
    printRow(ROWS[row], ...columns.map(withRange), ...(other ? [(median(own) / median(other)).toFixed(2)] : []));
  }
  return 0;
}

const withRange = (values: readonly number[]): string =>
  `${figure(values)} (${figure([Math.min(...values)])}–${figure([Math.max(...values)])})`;

function measure(program: string, { processes, settle, seconds }: Times): Promise<Figures> {
  const startsMs: number[] = [];
  const onReady = async (master: Machine): Promise<void> => void startsMs.push(await cpuMsOfStart(master));
  return withSite({ masters: 3, processes, hasArchive: true, program, onReady }, async ({ machines }) => {
    const [first = 0, ...joins] = startsMs;
    const urls = machines.map(({ url }) => url);
    const balancer = await startBalancer(LOOPBACK, urls, program);
    try {
      await pause(1_000 * settle);
      const idle = await cpuMsPerSecond([...machines.flatMap(servingPids), balancer.pid], seconds);
      const status = await cpuMsOfStatus(machines[0]);
      const last = machines.at(-1) ?? machines[0];
      await kill(last);
      await last.start();
      return { idle, first, join: median(joins), restart: await cpuMsOfStart(last), status };
    } finally {
      await balancer.stop('SIGKILL');
    }
  });
}

/** The first proof of the backup runs on any one master, at a time of its own. */
const servingPids = (master: Machine): readonly number[] =>
  pidsOf(master).filter((pid) => !readProc(pid, 'cmdline').includes('proof'));

async function cpuMsOfStart(master: Machine): Promise<number> {
  await pause(AFTER_READY_MS);
  return 1_000 * ownUsageOf(servingPids(master)).cpuSeconds;
}

async function cpuMsPerSecond(pids: readonly number[], seconds: number): Promise<number> {
  const before = ownUsageOf(pids).cpuSeconds;
  await pause(1_000 * seconds);
  return (1_000 * (ownUsageOf(pids).cpuSeconds - before)) / seconds;
}

async function cpuMsOfStatus({ program, dataDir }: Machine): Promise<number> {
  const before = childrenCpuSeconds();
  for (let run = 0; run < STATUS_RUNS; run++) {
    const { code, stderr } = await LOOPBACK.run(process.execPath, [program, 'status', `--data-dir=${dataDir}`], WAIT);
    assert.equal(code, 0, stderr);
  }
  return (1_000 * (childrenCpuSeconds() - before)) / STATUS_RUNS;
}
