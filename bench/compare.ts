import assert from 'node:assert/strict';
import { loadName, measured, runText, type SizedLoad } from './measure.ts';
import { type Comparison, MEASURES, type MeasuredRun, warmUpText } from './report.ts';
import { inRounds, type RoundPlan } from './rounds.ts';
import { type Side, withSides } from './servers.ts';
import { warmUp } from './warm-up.ts';

export interface CompareOptions extends RoundPlan {
  readonly members: number;
  readonly seconds: number;
  /** The maximum warm-up of each side before its first measured run. */
  readonly warmUpSeconds: number;
  /** The directory in which Keelson's members leave CPU profiles. */
  readonly profileFolder: string | undefined;
  /** Called after each run. */
  readonly log: (line: string) => void;
}

/** The duration of a load on a freshly started store. */
export const FRESH_SECONDS = 10;

/** Runs one load on all sides in turn, in an order that changes with each round. */
export async function compare(sides: readonly Side[], load: SizedLoad, options: CompareOptions): Promise<Comparison> {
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
  return { workload: load.workload.name, ...load.size, ...runs, warmUps };
}

/** Runs one load on members that were started for that run alone and have served nothing, on both sides in turn. */
export async function compareFresh(
  names: readonly Side['name'][],
  load: SizedLoad,
  options: CompareOptions,
): Promise<Comparison> {
  const { members, profileFolder, log } = options;
  const runs = await inRounds(names, options, (name, round) =>
    withSides({ sides: [name], members, profileFolder }, async ([side]) => {
      assert(side !== undefined);
      const run = await measured(side, load, FRESH_SECONDS);
      log(`${loadName(load)} round ${round} ${name}: ${runText(run)}`);
      return run;
    }),
  );
  const [keelson = [], etcd = []] = [runs.get('keelson'), runs.get('etcd')];
  return { workload: load.workload.name, ...load.size, keelson, etcd };
}
