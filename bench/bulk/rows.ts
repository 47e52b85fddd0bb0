import { type Run, recorderOf, type Unit } from '../headline/results.ts';
import { orderIn } from '../rounds.ts';
import type { Side } from '../servers.ts';

const ROUNDS = 3;
/** The numbers of keys. The second shows a cost that grows faster than its work. */
export const SIZES = [10_000, 100_000] as const;
/** The pause before each timed operation, in which both sides can finish the background work of the previous one. */
export const SETTLE_MS = 300;

export interface Rounds {
  readonly run: Run;
  readonly sides: readonly Side[];
}

/** Records the figures that `measure` returns for each side in turn. */
export async function recordRow(
  { run, sides }: Rounds,
  { name, unit }: { readonly name: string; readonly unit: Unit },
  measure: (url: string, side: Side['name']) => Promise<number>,
): Promise<void> {
  for (let round = 1; round <= run.scaled(ROUNDS); round++)
    for (const side of orderIn(round, sides))
      recorderOf(run, side.name)(name, unit, [await measure(side.urls[0] ?? '', side.name)]);
}
