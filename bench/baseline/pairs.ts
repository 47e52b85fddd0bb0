import { figure } from '../report/format.ts';
import { markdown, pairRatios, spreadText } from '../report.ts';
import { orderIn } from '../rounds.ts';

/** The only measure of which more is better. */
export const RATE = 'per second';
/** Shown beside a rate. Runs of a second are too short to judge it. */
export const P99 = 'p99 in ms';
const TOLERANCE = 0.1;

/** The results of one run, by measure. */
export type Figures = Readonly<Record<string, number>>;

interface Values {
  readonly ours: readonly number[];
  readonly theirs: readonly number[];
}

/** Collects alternating runs of this build and the baseline. */
export class Pairs {
  readonly #rounds: number;
  readonly #log: (line: string) => void;
  /** By load and measure. */
  readonly #loads = new Map<string, Map<string, Values>>();

  constructor(rounds: number, log: (line: string) => void) {
    this.#rounds = rounds;
    this.#log = log;
  }

  /** Runs a load on two sides, of which this build is the first. The order keeps alternating in later calls. */
  async take<Side>(load: string, sides: readonly Side[], run: (side: Side) => Promise<Figures>): Promise<void> {
    for (let round = 0; round < this.#rounds; round++) {
      const [earlier] = this.#loads.get(load)?.values() ?? [];
      const results = new Map<Side, Figures>();
      for (const side of orderIn((earlier?.ours.length ?? 0) + 1, sides)) results.set(side, await run(side));
      const [ours = {}, theirs = {}] = sides.map((side) => results.get(side));
      for (const [measure, value] of Object.entries(ours))
        this.add(load, measure, { ours: [value], theirs: [theirs[measure] ?? 0] });
    }
  }

  add(load: string, measure: string, { ours, theirs }: Values): void {
    const measures = this.#loads.get(load) ?? new Map<string, Values>();
    const known = measures.get(measure) ?? { ours: [], theirs: [] };
    measures.set(measure, { ours: [...known.ours, ...ours], theirs: [...known.theirs, ...theirs] });
    this.#loads.set(load, measures);
    this.#log(`${load}, ${measure}: ${figure(ours)} / ${figure(theirs)}`);
  }

  /** Returns the table of all loads, and the number of rows whose median ratio is more than 10 % worse. */
  report(): { readonly table: string; readonly worse: number } {
    const rows: string[][] = [];
    let worse = 0;
    for (const [load, measures] of this.#loads) {
      const p99 = measures.get(P99);
      const p99Text = (p99 && pairRatios(p99.ours, p99.theirs))?.median.toFixed(2) ?? '';
      for (const [measure, { ours, theirs }] of measures) {
        if (measure === P99) continue;
        const ratio = pairRatios(ours, theirs);
        const median = ratio?.median ?? 1;
        const isWorse = measure === RATE ? median < 1 - TOLERANCE : median > 1 + TOLERANCE;
        if (isWorse) worse++;
        const ratioText = `${spreadText(ratio)}${isWorse ? ' **worse**' : ''}`;
        rows.push([load, measure, figure(ours), figure(theirs), ratioText, p99Text]);
      }
    }
    return { table: markdown(['load', 'measure', 'this build', 'baseline', 'ratio', 'ratio of p99'], rows), worse };
  }
}
