import { countWhile } from '../../backup/index/page.ts';
import type { KeyRange } from '../span.ts';

/** Returns those of the sorted keys that are in a range. A single key is returned even if it is not among them. */
export const keysIn = (sorted: readonly string[], { key, rangeEnd }: KeyRange): readonly string[] =>
  rangeEnd === '' ? [key] : sorted.slice(countBelow(sorted, key), countBelow(sorted, rangeEnd));

const countBelow = (sorted: readonly string[], key: string): number =>
  countWhile(sorted.length, (i) => (sorted[i] ?? '') < key);
