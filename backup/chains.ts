import type { Base, Gap, Point, Segment } from './format/names.ts';

/** The objects of a timeline, each list in the order of the names. */
export interface Objects {
  readonly bases: readonly Base[];
  readonly segments: readonly Segment[];
  readonly gaps: readonly Gap[];
}

/** A span of a timeline in which every point can be restored: from its first base to `end`. */
export interface Chain {
  readonly start: Base;
  /** All bases of the span, oldest first. */
  readonly bases: readonly Base[];
  readonly end: Point;
}

/** Entries from `first` to `last`. */
export interface Hole {
  readonly first: number;
  readonly last: number;
}

/** Returns the restorable spans of a timeline, oldest first, based on the names of its objects. */
export function chainsOf({ bases, segments }: Pick<Objects, 'bases' | 'segments'>): readonly Chain[] {
  const chains: { start: Base; bases: Base[]; end: Point }[] = [];
  const waiting = byFirst(segments).reverse();
  for (const base of bases) {
    let chain = chains.at(-1);
    if (chain === undefined || base.index > chain.end.index) {
      chain = { start: base, bases: [], end: base };
      chains.push(chain);
    }
    chain.bases.push(base);
    for (let next = waiting.at(-1); next !== undefined && next.first <= chain.end.index + 1; next = waiting.at(-1)) {
      if (isLater(next, chain.end)) chain.end = next;
      waiting.pop();
    }
  }
  return chains;
}

/**
 * Returns the entries between the first base and the newest object that are in no segment and in no recorded gap.
 * Earlier entries may have expired.
 */
export function holesOf({ bases, segments, gaps }: Objects): readonly Hole[] {
  const covered = [
    ...gaps,
    ...segments.map(({ first, index }) => ({ first, last: index })),
    ...bases.map(({ index }) => ({ first: index + 1, last: index })),
  ].sort((a, b) => a.first - b.first);
  const holes: Hole[] = [];
  let reached = bases[0]?.index ?? 0;
  for (const { first, last } of covered) {
    if (first > reached + 1) holes.push({ first: reached + 1, last: first - 1 });
    reached = Math.max(reached, last);
  }
  return holes;
}

/** Returns the newest object of a timeline, whether or not a chain reaches it. */
export function headOf({ bases, segments }: Pick<Objects, 'bases' | 'segments'>): Base | Segment | undefined {
  const base = bases.at(-1);
  const segment = segments.at(-1);
  return base === undefined || (segment !== undefined && isLater(segment, base)) ? segment : base;
}

/** Returns the segments in the order in which a replay uses them. */
export function byFirst(segments: readonly Segment[]): Segment[] {
  return [...segments].sort((a, b) => a.first - b.first || b.index - a.index);
}

export function isLater(a: Omit<Point, 'revision'>, b: Omit<Point, 'revision'>): boolean {
  return a.index > b.index || (a.index === b.index && a.timeMs > b.timeMs);
}
