/**
 * Sets of a Job's indexes in the format of its status and success policy: `1,3-5,7`. Source: Kubernetes
 * apis/batch/validation.
 */

/** The first and the last index of a part. */
type Interval = readonly [first: number, last: number];

/** Returns the number of indexes in the text, or its error. All must be less than `completions`. */
export function countIndexes(text: string, completions: number): number | { readonly problem: string } {
  if (text === '') return 0;
  let total = 0;
  let before: number | undefined;
  for (const part of text.split(',')) {
    const interval = parseInterval(part, completions);
    if (typeof interval === 'string') return { problem: interval };
    const [first, last] = interval;
    if (before !== undefined && before >= first) return { problem: notIncreasing(before, first) };
    total += last - first + 1;
    before = last;
  }
  return total;
}

/** Returns the first index that is in both sets. Skips invalid parts, which `countIndexes` reports. */
export function commonIndex(a: string, b: string, completions: number): number | undefined {
  const readable = (text: string): readonly Interval[] =>
    text
      .split(',')
      .map((part) => parseInterval(part, completions))
      .filter((interval): interval is Interval => typeof interval !== 'string');
  const left = readable(a);
  const right = readable(b);
  let i = 0;
  let j = 0;
  for (;;) {
    const one = left[i];
    const other = right[j];
    if (one === undefined || other === undefined) return undefined;
    if (one[0] <= other[1] && other[0] <= one[1]) return Math.max(one[0], other[0]);
    if (one[0] <= other[0]) i++;
    else j++;
  }
}

/** Returns an interval or its error. */
function parseInterval(part: string, completions: number): Interval | string {
  const limits = part.split('-');
  if (limits.length > 2) {
    const why = "violates the requirement that an index interval can have at most two parts separated by '-'";
    return `the fragment ${JSON.stringify(part)} ${why}`;
  }
  const numbers: number[] = [];
  for (const limit of limits) {
    if (!/^\+?\d{1,18}$/.test(limit)) return `cannot convert string to integer for index: ${JSON.stringify(limit)}`;
    if (Number(limit) >= completions) return `too large index: ${JSON.stringify(limit)}`;
    numbers.push(Number(limit));
  }
  const [first = 0, last = first] = numbers;
  if (limits.length === 2 && first >= last) return notIncreasing(first, last);
  return [first, last];
}

const notIncreasing = (previous: number, current: number): string =>
  `non-increasing order, previous: ${previous}, current: ${current}`;
