import { areDisturbed, orderIn } from '../rounds.ts';
import type { Side } from '../servers.ts';
import { stolenCpuSeconds } from '../usage.ts';

/** One thing that was measured at one number of keys, on both sides in turn. Less is better. */
export interface GrowthRow {
  readonly name: string;
  readonly keys: number;
  readonly unit: 'ms' | 'us' | 'us CPU' | 's' | 'MB' | 'x';
  readonly keelson: readonly number[];
  readonly etcd: readonly number[];
  /** Whether the hypervisor took CPU time from this virtual machine during the run. */
  readonly isDisturbed?: boolean;
}

/** Two single-member sides that hold `keys` keys, plus the data of earlier measurements. */
export interface Stage {
  readonly sides: readonly Side[];
  readonly keys: number;
  readonly rounds: number;
  readonly log: (line: string) => void;
}

/** One measurement, by its name and unit. */
export type Taken = Pick<GrowthRow, 'name' | 'unit'>;

/** Measures both sides in turn, and returns one row for each quantity that `what` names. */
export async function takeAll<K extends string>(
  stage: Stage,
  what: Readonly<Record<K, Taken>>,
  measure: (side: Side) => Promise<Readonly<Record<K, number>>>,
): Promise<Readonly<Record<K, GrowthRow>>> {
  const names = Object.keys(what) as K[];
  const values = names.map((): Record<Side['name'], number[]> => ({ keelson: [], etcd: [] }));
  const before = { ms: performance.now(), stolen: stolenCpuSeconds() };
  for (let round = 1; round <= stage.rounds; round++) {
    for (const side of orderIn(round, stage.sides)) {
      const measured = await measure(side);
      for (const [i, name] of names.entries()) {
        values[i]?.[side.name].push(measured[name]);
        const text = `${Number(measured[name].toPrecision(3))} ${what[name].unit}`;
        stage.log(`${what[name].name}, ${stage.keys} keys, round ${round} ${side.name}: ${text}`);
      }
    }
  }
  // The kernel counts CPU time in ticks, so a shorter period would be too coarse.
  const seconds = Math.max(1, (performance.now() - before.ms) / 1000);
  const isDisturbed = areDisturbed([{ seconds, otherCpuSeconds: stolenCpuSeconds() - before.stolen }]);
  const row = { keys: stage.keys, keelson: [], etcd: [], ...(isDisturbed && { isDisturbed }) };
  const rows = names.map((name, i) => [name, { ...what[name], ...row, ...values[i] }]);
  return Object.fromEntries(rows) as Record<K, GrowthRow>;
}

/** Takes one measure of both sides in turn. */
export async function take(stage: Stage, what: Taken, measure: (side: Side) => Promise<number>): Promise<GrowthRow> {
  const { one } = await takeAll(stage, { one: what }, async (side) => ({ one: await measure(side) }));
  return one;
}
