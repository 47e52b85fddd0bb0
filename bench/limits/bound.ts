import { loadName, measured, runText, type Servers, type SizedLoad } from '../measure.ts';
import { type Bound, MEASURES, median, pairRatios } from '../report.ts';
import { areDisturbed, inRounds, type Plan } from '../rounds.ts';
import { usageOf } from '../usage.ts';
import { type BareOptions, withBareMembers } from './bare-members.ts';

const ROUNDS = 3;
const SECONDS = 1;
const WARM_UP_SECONDS = 3;

export interface BoundOptions extends BareOptions, Pick<Plan, 'extraRounds'> {
  /** The etcd servers, or undefined if there is nothing to compare with. */
  readonly etcd: Servers | undefined;
  readonly log: (line: string) => void;
}

/** Measures the throughput of members without a store under a load, alternating with etcd. */
export function boundOf(load: SizedLoad, { etcd, extraRounds, log, ...options }: BoundOptions): Promise<Bound> {
  return withBareMembers(options, async (urls, pids) => {
    const bare: Servers = { urls, usage: () => usageOf(pids), diskUse: async () => ({ syncs: 0, seconds: 0 }) };
    await load.workload.run(urls, load.size, WARM_UP_SECONDS);
    const sides = etcd === undefined ? [bare] : [bare, etcd];
    const runs = await inRounds(sides, { rounds: ROUNDS, extraRounds }, async (side, round) => {
      const run = await measured(side, load, SECONDS);
      log(`${loadName(load)} bound ${round} ${side === bare ? 'bare members' : 'etcd'}: ${runText(run)}`);
      return run;
    });
    const [ours = [], theirs = []] = sides.map((side) => runs.get(side)?.map(MEASURES.rate));
    const toEtcd = pairRatios(ours, theirs);
    return {
      perSecond: median(ours),
      ...(toEtcd === undefined ? {} : { toEtcd }),
      isDisturbed: areDisturbed([...runs.values()].flat()),
    };
  });
}
