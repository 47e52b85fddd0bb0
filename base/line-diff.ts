/** Indexes of lines; `to` is exclusive. */
export type LineRange = readonly [from: number, to: number];

/** Lines of `a` that equal, or are replaced by, lines of `b`. */
export interface DiffStep {
  readonly isEqual: boolean;
  readonly a: LineRange;
  readonly b: LineRange;
}

/** Unchanged lines around each change. */
const CONTEXT = 3;

/**
 * Returns the changes from `a` to `b` as the hunks of a unified diff. Like Python's difflib, which Kubernetes follows,
 * it matches the longest run of equal lines first, then the lines before and after that run.
 */
export function diffHunks(a: readonly string[], b: readonly string[]): readonly (readonly DiffStep[])[] {
  const positions = new Map<string, number[]>();
  for (const [j, line] of b.entries()) {
    const known = positions.get(line);
    if (known === undefined) positions.set(line, [j]);
    else known.push(j);
  }
  const runs = matchingRuns({ a, b, positions, comparisonsLeft: MAX_COMPARISONS }, [0, a.length], [0, b.length]);
  return hunksOf([...runs, { a: a.length, b: b.length, size: 0 }]);
}

/** A run of lines that both texts have: where it begins in each, and its length. */
interface Match {
  readonly a: number;
  readonly b: number;
  readonly size: number;
}

/** The search for the longest run is cubic at worst. Beyond this many comparisons of lines the diff is less exact. */
const MAX_COMPARISONS = 2_000_000;

interface Search {
  readonly a: readonly string[];
  readonly b: readonly string[];
  /** The indexes of each line in `b`, ascending. */
  readonly positions: ReadonlyMap<string, readonly number[]>;
  comparisonsLeft: number;
}

function matchingRuns(search: Search, inA: LineRange, inB: LineRange): readonly Match[] {
  const longest = longestMatch(search, inA, inB);
  if (longest === undefined) return commonEnds(search, inA, inB);
  if (longest.size === 0) return [];
  return [
    ...matchingRuns(search, [inA[0], longest.a], [inB[0], longest.b]),
    longest,
    ...matchingRuns(search, [longest.a + longest.size, inA[1]], [longest.b + longest.size, inB[1]]),
  ];
}

/** The equal lines at the start and at the end of two ranges. */
function commonEnds({ a, b }: Search, [fromA, toA]: LineRange, [fromB, toB]: LineRange): readonly Match[] {
  const most = Math.min(toA - fromA, toB - fromB);
  let head = 0;
  let tail = 0;
  while (head < most && a[fromA + head] === b[fromB + head]) head++;
  while (head + tail < most && a[toA - 1 - tail] === b[toB - 1 - tail]) tail++;
  const ends = [
    { a: fromA, b: fromB, size: head },
    { a: toA - tail, b: toB - tail, size: tail },
  ];
  return ends.filter(({ size }) => size > 0);
}

/** Of equally long runs, returns the first in `a`, then in `b`. Undefined: the comparisons are used up. */
function longestMatch(search: Search, [fromA, toA]: LineRange, [fromB, toB]: LineRange): Match | undefined {
  let best: Match = { a: fromA, b: fromB, size: 0 };
  let ending = new Map<number, number>();
  for (let i = fromA; i < toA; i++) {
    const now = new Map<number, number>();
    const candidates = search.positions.get(search.a[i] ?? '') ?? [];
    search.comparisonsLeft -= 1 + candidates.length;
    if (search.comparisonsLeft < 0) return undefined;
    for (const j of candidates) {
      if (j < fromB || j >= toB) continue;
      const size = (ending.get(j - 1) ?? 0) + 1;
      now.set(j, size);
      if (size > best.size) best = { a: i - size + 1, b: j - size + 1, size };
    }
    ending = now;
  }
  return best;
}

function stepsOf(matches: readonly Match[]): readonly DiffStep[] {
  const steps: DiffStep[] = [];
  let a = 0;
  let b = 0;
  for (const match of matches) {
    if (a < match.a || b < match.b) steps.push({ isEqual: false, a: [a, match.a], b: [b, match.b] });
    [a, b] = [match.a + match.size, match.b + match.size];
    if (match.size > 0) steps.push({ isEqual: true, a: [match.a, a], b: [match.b, b] });
  }
  return joined(steps);
}

/** Adjacent equal ranges are merged. */
function joined(steps: readonly DiffStep[]): readonly DiffStep[] {
  const result: DiffStep[] = [];
  for (const step of steps) {
    const last = result.at(-1);
    if (last?.isEqual === true && step.isEqual)
      result.splice(-1, 1, { isEqual: true, a: [last.a[0], step.a[1]], b: [last.b[0], step.b[1]] });
    else result.push(step);
  }
  return result;
}

/** Changes with three equal lines around them; changes that are further apart are in different hunks. */
function hunksOf(matches: readonly Match[]): readonly (readonly DiffStep[])[] {
  const steps = stepsOf(matches);
  const hunks: DiffStep[][] = [[]];
  for (const [i, step] of steps.entries()) {
    const hunk = hunks.at(-1) ?? [];
    if (!step.isEqual) hunk.push(step);
    else if (i === 0) hunk.push(lastLines(step, CONTEXT));
    else if (i === steps.length - 1) hunk.push(firstLines(step, CONTEXT));
    else if (step.a[1] - step.a[0] > 2 * CONTEXT) {
      hunk.push(firstLines(step, CONTEXT));
      hunks.push([lastLines(step, CONTEXT)]);
    } else hunk.push(step);
  }
  return hunks.filter((hunk) => hunk.some(({ isEqual }) => !isEqual));
}

const lastLines = ({ a, b }: DiffStep, count: number): DiffStep => {
  const size = Math.min(count, a[1] - a[0]);
  return { isEqual: true, a: [a[1] - size, a[1]], b: [b[1] - size, b[1]] };
};
const firstLines = ({ a, b }: DiffStep, count: number): DiffStep => {
  const size = Math.min(count, a[1] - a[0]);
  return { isEqual: true, a: [a[0], a[0] + size], b: [b[0], b[0] + size] };
};
