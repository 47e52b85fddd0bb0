import { counted } from '../../base/counted.ts';
import { diffHunks } from '../../base/line-diff.ts';

/** A line of a diff, or the count of omitted lines. */
export interface DiffLine {
  readonly kind: 'same' | 'added' | 'removed' | 'skipped';
  readonly text: string;
}

/** Returns the lines that differ between two texts, with a few lines of context; other lines are only counted. */
export function lineDiff(before: string, after: string): readonly DiffLine[] {
  const old = before.split('\n');
  const now = after.split('\n');
  const lines: DiffLine[] = [];
  const add = (kind: DiffLine['kind'], texts: readonly string[]): void => {
    for (const text of texts) lines.push({ kind, text });
  };
  let shown = 0;
  const skipTo = (line: number): void => {
    const count = line - shown;
    if (count > 0) add('skipped', [`${counted(count, 'line')} the same`]);
  };
  for (const { isEqual, a, b } of diffHunks(old, now).flat()) {
    skipTo(a[0]);
    add(isEqual ? 'same' : 'removed', old.slice(...a));
    if (!isEqual) add('added', now.slice(...b));
    shown = a[1];
  }
  skipTo(old.length);
  return lines;
}
