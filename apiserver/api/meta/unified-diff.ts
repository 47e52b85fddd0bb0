import { type DiffStep, diffHunks, type LineRange } from '../../../base/line-diff.ts';
import { writeJson } from '../../scheme/exact-json.ts';
import type { Json } from '../../scheme/json.ts';

/**
 * The difference of two values, line by line, as kube-apiserver shows it for immutable fields. Source: apimachinery
 * util/diff.
 */
export function unifiedDiff(old: Json, next: Json): string {
  const a = linesOf(old);
  const b = linesOf(next);
  return diffHunks(a, b)
    .map((hunk) => hunkText(hunk, a, b))
    .join('');
}

const linesOf = (value: Json): readonly string[] => writeJson(value, 1).split('\n');

function hunkText(hunk: readonly DiffStep[], a: readonly string[], b: readonly string[]): string {
  const first = hunk[0];
  const last = hunk.at(-1);
  if (first === undefined || last === undefined) return '';
  const lines = hunk.flatMap((step) =>
    step.isEqual
      ? a.slice(...step.a).map((line) => ` ${line}`)
      : [...a.slice(...step.a).map((line) => `-${line}`), ...b.slice(...step.b).map((line) => `+${line}`)],
  );
  const head = `@@ -${placeOf([first.a[0], last.a[1]])} +${placeOf([first.b[0], last.b[1]])} @@`;
  return [head, ...lines].map((line) => `${line}\n`).join('');
}

/** Formats a range as the diff format does: 1-based, with the length unless it is one line. */
function placeOf([from, to]: LineRange): string {
  const size = to - from;
  if (size === 1) return String(from + 1);
  return `${size === 0 ? from : from + 1},${size}`;
}
