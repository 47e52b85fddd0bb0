/** The duration of a run, and the CPU time that other processes or virtual machines used during it. */
export interface SharedRun {
  readonly seconds: number;
  readonly otherCpuSeconds: number;
}

/**
 * The CPU use of something else, in cores, above which a run counts as disturbed. The kernel's own threads use a
 * little.
 */
export const DISTURBED_CORES = 0.15;

/** How often each side runs. */
export interface RoundPlan {
  /** The rounds that count. */
  readonly rounds: number;
  /** Maximum number of extra rounds that replace disturbed ones. */
  readonly extraRounds: number;
}

/**
 * Runs `measure` on all sides in turn, until enough rounds were undisturbed or the extra rounds are used up. Returns
 * each side's runs of the least disturbed rounds. A round is kept or dropped as a whole, and never for its result.
 */
export async function inRounds<Side, Run extends SharedRun>(
  sides: readonly Side[],
  { rounds, extraRounds }: RoundPlan,
  measure: (side: Side, round: number) => Promise<Run>,
): Promise<ReadonlyMap<Side, readonly Run[]>> {
  const all: { readonly runs: ReadonlyMap<Side, Run>; readonly cores: number }[] = [];
  const undisturbed = (): number => all.filter(({ cores }) => cores <= DISTURBED_CORES).length;
  for (let round = 1; round <= rounds + extraRounds && undisturbed() < rounds; round++) {
    const runs = new Map<Side, Run>();
    for (const side of orderIn(round, sides)) runs.set(side, await measure(side, round));
    all.push({ runs, cores: Math.max(...[...runs.values()].map(otherCores)) });
  }
  const best = [...all].sort((a, b) => a.cores - b.cores).slice(0, rounds);
  const kept = all.filter((round) => best.includes(round));
  return new Map(sides.map((side) => [side, kept.flatMap(({ runs }) => runs.get(side) ?? [])]));
}

/**
 * Returns the order of the sides in a round, counted from 1: A B, B A, A B … So no side always has the other's
 * leftovers in the caches or on the disk.
 */
export function orderIn<Side>(round: number, sides: readonly Side[]): readonly Side[] {
  return round % 2 === 1 ? sides : [...sides].reverse();
}

/** Reports whether more than half the runs shared the machine with something else. */
export function areDisturbed(runs: readonly SharedRun[]): boolean {
  return runs.filter((run) => otherCores(run) > DISTURBED_CORES).length > runs.length / 2;
}

/** Returns the suffix for the line of a disturbed run; empty for other runs. */
export function disturbanceText(run: SharedRun): string {
  if (!areDisturbed([run])) return '';
  return `, DISTURBED: other processes or virtual machines took ${otherCores(run).toFixed(1)} cores`;
}

/** Returns the name of a row in a table. */
export function marked(name: string, isDisturbed: boolean): string {
  return isDisturbed ? `${name} **disturbed**` : name;
}

function otherCores({ otherCpuSeconds, seconds }: SharedRun): number {
  return otherCpuSeconds / seconds;
}
