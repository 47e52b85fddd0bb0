import assert from 'node:assert/strict';
import { join } from 'node:path';
import { boundOf } from './limits/bound.ts';
import { loadName, measured, runText, type SizedLoad } from './measure.ts';
import { type CpuShares, sharesOfCpu } from './profile/shares.ts';
import { profiled, type TakenProfile } from './profile/take.ts';
import { type Comparison, MEASURES, type MeasuredRun, warmUpText } from './report.ts';
import { inRounds, type Plan } from './rounds.ts';
import { type Side, type Stage, withSides } from './servers.ts';
import { warmUp } from './warm-up.ts';

export interface CompareOptions extends Plan {
  readonly members: number;
  readonly seconds: number;
  /** The maximum warm-up of each side before its first measured run. */
  readonly warmUpSeconds: number;
  /** The directory for profiles. If undefined, they are removed with the members' data. */
  readonly profileFolder: string | undefined;
  /** Called after each run, and for each profile file. */
  readonly log: (line: string) => void;
  readonly onProfiles: (profiles: readonly TakenProfile[], load: string) => void;
}

/** The duration of a load on a freshly started store. */
export const FRESH_SECONDS = 10;

/** How long a profiled run lasts, and how long the members run the load before it. */
interface ProfiledRun {
  readonly warmUpSeconds: number;
  readonly seconds: number;
}
const WARM_PROFILE: ProfiledRun = { warmUpSeconds: 12, seconds: 2 };
const FRESH_PROFILE: ProfiledRun = { warmUpSeconds: 0, seconds: FRESH_SECONDS };

/**
 * Runs one load on all sides in turn, in an order that changes with each round. The measurements that explain the result
 * follow in runs of their own, so that the counted ones stay clean.
 */
export async function compare(
  { sides, stage }: { readonly sides: readonly Side[]; readonly stage: Stage },
  load: SizedLoad,
  options: CompareOptions,
): Promise<Comparison> {
  const name = loadName(load);
  const warmUps: Record<Side['name'], readonly number[]> = { keelson: [], etcd: [] };
  const costs = await warmUp(sides, options.warmUpSeconds, async (side, seconds) =>
    MEASURES.cpu(await measured(side, load, seconds)),
  );
  for (const [side, runs] of costs) {
    warmUps[side.name] = runs;
    options.log(`${name} ${side.name} warmed up for ${runs.length} s: ${warmUpText(runs)} of server CPU each`);
  }
  const bySide = await inRounds(sides, options, async (side, round) => {
    const run = await measured(side, load, options.seconds);
    options.log(`${name} round ${round} ${side.name}: ${runText(run)}`);
    return run;
  });
  const runs: Record<Side['name'], readonly MeasuredRun[]> = { keelson: [], etcd: [] };
  for (const [side, ofSide] of bySide) runs[side.name] = ofSide;
  const { waitsFor } = load.workload;
  const etcd = sides.find((side) => side.name === 'etcd');
  const bound =
    waitsFor === undefined ? {} : { bare: await boundOf(load, { ...options, folder: stage.folder, waitsFor, etcd }) };
  const cpu = await cpuSharesOf(stage, load, { ...options, ...WARM_PROFILE });
  return { workload: load.workload.name, ...load.size, ...runs, warmUps, cpu, ...bound };
}

/** Runs one load on members that were started for that run alone and have served nothing, on both sides in turn. */
export async function compareFresh(
  names: readonly Side['name'][],
  load: SizedLoad,
  options: CompareOptions,
): Promise<Comparison> {
  const { members, log } = options;
  const runs = await inRounds(names, options, (name, round) =>
    withSides({ sides: [name], members }, async ([side]) => {
      assert(side !== undefined);
      const run = await measured(side, load, FRESH_SECONDS);
      log(`${loadName(load)} round ${round} ${name}: ${runText(run)}`);
      return run;
    }),
  );
  const cpu = await withSides({ sides: [], members }, (_, stage) =>
    cpuSharesOf(stage, load, { ...options, ...FRESH_PROFILE }),
  );
  const [keelson = [], etcd = []] = [runs.get('keelson'), runs.get('etcd')];
  return { workload: load.workload.name, ...load.size, keelson, etcd, cpu };
}

/** Profiles the CPU usage under a load, in members that are started for the purpose. */
async function cpuSharesOf(stage: Stage, load: SizedLoad, options: CompareOptions & ProfiledRun): Promise<CpuShares> {
  const { workload, size } = load;
  const { profileFolder: folder = join(stage.folder, 'profiles'), warmUpSeconds, seconds } = options;
  const name = `${workload.name}-${size.connections}x${size.clients}`;
  const profiles = await stage.withProfiled(folder, async ({ store, urls }) => {
    if (warmUpSeconds > 0) await workload.run(urls, size, warmUpSeconds);
    const pids = store.processes.map(({ pid }) => pid);
    return profiled(pids, { folder, name }, () => workload.run(urls, size, seconds));
  });
  options.onProfiles(profiles, loadName(load));
  return sharesOfCpu(profiles);
}
