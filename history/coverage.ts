/** Describes the periods that a history has, and those that it lacks. */
import type { ArchivedSpan } from './span.ts';

/** The ranges that a message names. */
const NAMED_RANGES = 4;

/** Two known states, and the times of those. The changes between them were pruned, or never recorded. */
export interface Gap {
  readonly from: number;
  readonly fromMs: number;
  readonly to: number;
  /** Undefined if the gap ends at the live history. */
  readonly toMs: number | undefined;
}

export const iso = (timeMs: number): string => new Date(timeMs).toISOString();

/** Returns `revision 7`, with its time if that is known. */
export const revisionText = (revision: number, timeMs: number | undefined): string =>
  `revision ${revision}${timeMs === undefined ? '' : ` (${iso(timeMs)})`}`;

/** Describes any number of gaps in one sentence. Returns undefined for none. */
export function gapsText(gaps: readonly Gap[]): string | undefined {
  const [first, ...later] = gaps.toSorted((a, b) => a.from - b.from);
  if (first === undefined) return undefined;
  const last = later.at(-1) ?? first;
  const period = `between ${revisionText(first.from, first.fromMs)} and ${revisionText(last.to, last.toMs)}`;
  const count = last === first ? 'a gap' : `${gaps.length} gaps`;
  return `the history has ${count} ${period}, whose changes are missing or appear at a later time`;
}

/** Describes the newest ranges without gaps that the spans of an archive form. */
export function rangesText(spans: readonly ArchivedSpan[]): string {
  const ranges: { fromMs: number; toMs: number; to: number }[] = [];
  for (const span of spans) {
    const last = ranges.at(-1);
    if (last !== undefined && span.from <= last.to) Object.assign(last, { toMs: span.toMs, to: span.to });
    else ranges.push({ fromMs: span.fromMs, toMs: span.toMs, to: span.to });
  }
  const texts = ranges.slice(-NAMED_RANGES).map(({ fromMs, toMs }) => `${iso(fromMs)} to ${iso(toMs)}`);
  return `the archive has ${texts.join(', ')}${ranges.length > texts.length ? ', and earlier points' : ''}`;
}
