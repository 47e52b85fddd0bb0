import type { ArchiverLimits } from '../limits.ts';

/** Beyond this number of groups, the newest one grows, and its entries seem older than they are. */
const MAX_GROUPS = 4096;

/** The times at which the urgent entries that are not archived yet were applied, to the precision of a tick. */
export class Backlog {
  readonly #tickMs: number;
  readonly #groups: { last: number; readonly sinceMs: number }[] = [];

  constructor({ tickMs }: Pick<ArchiverLimits, 'tickMs'>) {
    this.#tickMs = tickMs;
  }

  add(index: number, nowMs: number): void {
    const group = this.#groups.at(-1);
    if (group !== undefined && (nowMs - group.sinceMs < this.#tickMs || this.#groups.length >= MAX_GROUPS))
      group.last = index;
    else this.#groups.push({ last: index, sinceMs: nowMs });
  }

  /** Forgets the entries up to `index`. */
  release(index: number): void {
    while ((this.#groups[0]?.last ?? Number.POSITIVE_INFINITY) <= index) this.#groups.shift();
  }

  /** Returns when the first urgent entry after `index` was applied, or undefined if there is none. */
  sinceMs(index: number): number | undefined {
    return this.#groups.find(({ last }) => last > index)?.sinceMs;
  }
}
