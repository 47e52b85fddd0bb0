import { median } from './report.ts';

const RUN_SECONDS = 1;
/**
 * Runs are compared by the median of this many, because compiled code arrives in steps and a shared machine has slow
 * seconds.
 */
const WINDOW = 6;
/** An improvement over the previous window by less than this fraction is noise. */
const STILL_WARMING = 0.03;

/**
 * Does short runs until no side's CPU time per operation still falls. A young process is still compiling, and code that
 * runs once per batch is compiled late. CPU time shows this better than throughput, which depends on other factors too.
 * The sides alternate as in the measured runs, because one that idles for long releases memory and would start slowly.
 * `run` drives a load on a side for the given seconds and returns that CPU time, in any unit. The result is the cost of
 * each run, by side.
 */
export async function warmUp<Side>(
  sides: readonly Side[],
  limitSeconds: number,
  run: (side: Side, seconds: number) => Promise<number>,
): Promise<ReadonlyMap<Side, readonly number[]>> {
  const costs = new Map<Side, number[]>(sides.map((side) => [side, []]));
  for (let seconds = 0; seconds < limitSeconds && [...costs.values()].some(isWarming); seconds += RUN_SECONDS)
    for (const [side, all] of costs) all.push(await run(side, RUN_SECONDS));
  return costs;
}

function isWarming(costs: readonly number[]): boolean {
  if (costs.length < 2 * WINDOW) return true;
  const latest = median(costs.slice(-WINDOW));
  return latest < median(costs.slice(-2 * WINDOW, -WINDOW)) * (1 - STILL_WARMING);
}
