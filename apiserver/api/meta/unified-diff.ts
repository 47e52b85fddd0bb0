import { writeJson } from '../../scheme/exact-json.ts';
import type { Json } from '../../scheme/json.ts';

/** A run of lines that both texts have: where it begins in each, and its length. */
interface Match {
  readonly a: number;
  readonly b: number;
  readonly size: number;
}

const CONTEXT = 3;

/**
 * The difference of two values, line by line, as kube-apiserver shows it for immutable fields. Source: apimachinery
 * util/diff, which follows Python's difflib: the longest run of equal lines first, then what is before and after it.
 */
export function unifiedDiff(old: Json, next: Json): string {
  const [a, b] = [linesOf(old), linesOf(next)];
  const runs = matchingRuns({ a, b, comparisonsLeft: MAX_COMPARISONS }, [0, a.length], [0, b.length]);
  const matches = [...runs, { a: a.length, b: b.length, size: 0 }];
  return hunksOf(matches)
    .map((hunk) => hunkText(hunk, a, b))
    .join('');
}

const linesOf = (value: Json): readonly string[] => writeJson(value, 1).split('\n');

type Range = readonly [from: number, to: number];

/** The search for the longest run is cubic at worst. Beyond this many comparisons of lines the diff is less exact. */
const MAX_COMPARISONS = 2_000_000;

interface Search {
  readonly a: readonly string[];
  readonly b: readonly string[];
  comparisonsLeft: number;
}

function matchingRuns(search: Search, inA: Range, inB: Range): readonly Match[] {
  const comparisons = (inA[1] - inA[0]) * (inB[1] - inB[0]);
  if (comparisons > search.comparisonsLeft) return commonEnds(search, inA, inB);
  search.comparisonsLeft -= comparisons;
  const longest = longestMatch(search.a, search.b, inA, inB);
  if (longest.size === 0) return [];
  return [
    ...matchingRuns(search, [inA[0], longest.a], [inB[0], longest.b]),
    longest,
    ...matchingRuns(search, [longest.a + longest.size, inA[1]], [longest.b + longest.size, inB[1]]),
  ];
}

/** The equal lines at the start and at the end of two ranges. */
function commonEnds({ a, b }: Search, [fromA, toA]: Range, [fromB, toB]: Range): readonly Match[] {
  const most = Math.min(toA - fromA, toB - fromB);
  let [head, tail] = [0, 0];
  while (head < most && a[fromA + head] === b[fromB + head]) head++;
  while (head + tail < most && a[toA - 1 - tail] === b[toB - 1 - tail]) tail++;
  const ends = [
    { a: fromA, b: fromB, size: head },
    { a: toA - tail, b: toB - tail, size: tail },
  ];
  return ends.filter(({ size }) => size > 0);
}

/** Of equally long ones, the first in `a`, and of those the first in `b`. */
function longestMatch(a: readonly string[], b: readonly string[], [fromA, toA]: Range, [fromB, toB]: Range): Match {
  let best: Match = { a: fromA, b: fromB, size: 0 };
  let ending = new Map<number, number>();
  for (let i = fromA; i < toA; i++) {
    const now = new Map<number, number>();
    for (let j = fromB; j < toB; j++) {
      if (a[i] !== b[j]) continue;
      const size = (ending.get(j - 1) ?? 0) + 1;
      now.set(j, size);
      if (size > best.size) best = { a: i - size + 1, b: j - size + 1, size };
    }
    ending = now;
  }
  return best;
}

/** One stretch of the two texts: equal, or to be replaced. */
interface Step {
  readonly isEqual: boolean;
  readonly a: Range;
  readonly b: Range;
}

function stepsOf(matches: readonly Match[]): readonly Step[] {
  const steps: Step[] = [];
  let [a, b] = [0, 0];
  for (const match of matches) {
    if (a < match.a || b < match.b) steps.push({ isEqual: false, a: [a, match.a], b: [b, match.b] });
    [a, b] = [match.a + match.size, match.b + match.size];
    if (match.size > 0) steps.push({ isEqual: true, a: [match.a, a], b: [match.b, b] });
  }
  return joined(steps);
}

/** Equal stretches that follow one another are one. */
function joined(steps: readonly Step[]): readonly Step[] {
  const result: Step[] = [];
  for (const step of steps) {
    const last = result.at(-1);
    if (last?.isEqual === true && step.isEqual)
      result.splice(-1, 1, { isEqual: true, a: [last.a[0], step.a[1]], b: [last.b[0], step.b[1]] });
    else result.push(step);
  }
  return result;
}

/** Changes with three equal lines around them; changes that are further apart are in different hunks. */
function hunksOf(matches: readonly Match[]): readonly (readonly Step[])[] {
  const steps = stepsOf(matches);
  const hunks: Step[][] = [[]];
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

const lastLines = ({ a, b }: Step, count: number): Step => {
  const size = Math.min(count, a[1] - a[0]);
  return { isEqual: true, a: [a[1] - size, a[1]], b: [b[1] - size, b[1]] };
};
const firstLines = ({ a, b }: Step, count: number): Step => {
  const size = Math.min(count, a[1] - a[0]);
  return { isEqual: true, a: [a[0], a[0] + size], b: [b[0], b[0] + size] };
};

function hunkText(hunk: readonly Step[], a: readonly string[], b: readonly string[]): string {
  const [first, last] = [hunk[0], hunk.at(-1)];
  if (first === undefined || last === undefined) return '';
  const lines = hunk.flatMap((step) =>
    step.isEqual
      ? a.slice(...step.a).map((line) => ` ${line}`)
      : [...a.slice(...step.a).map((line) => `-${line}`), ...b.slice(...step.b).map((line) => `+${line}`)],
  );
  const head = `@@ -${placeOf([first.a[0], last.a[1]])} +${placeOf([first.b[0], last.b[1]])} @@`;
  return [head, ...lines].map((line) => `${line}\n`).join('');
}

/** As the diff format counts: from 1, and the length unless it is one line. */
function placeOf([from, to]: Range): string {
  const size = to - from;
  if (size === 1) return String(from + 1);
  return `${size === 0 ? from : from + 1},${size}`;
}
