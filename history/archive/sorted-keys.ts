import type { KeyRange } from '../span.ts';

/** Returns those of the sorted keys that are in a range. A single key is returned even if it is not among them. */
export const keysIn = (sorted: readonly string[], { key, rangeEnd }: KeyRange): readonly string[] =>
  rangeEnd === '' ? [key] : sorted.slice(countBelow(sorted, key), countBelow(sorted, rangeEnd));

function countBelow(sorted: readonly string[], key: string): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((sorted[middle] ?? '') < key) low = middle + 1;
    else high = middle;
  }
  return low;
}
