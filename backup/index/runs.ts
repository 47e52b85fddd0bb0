import type { Listing } from '../archive.ts';
import { byFirst, chainsOf } from '../chains.ts';
import { type Base, indexName, type Point, type Segment } from '../format/names.ts';
import { INDEX_LIMITS } from '../limits.ts';

/** A base and the log after it, up to `last`. */
export interface SpanPart {
  readonly listing: Listing;
  readonly base: Base;
  readonly last: Point;
}

/** What one index describes: a base, or the entries of some segments from the end of one object up to `last`. */
export interface Run {
  /** The name of its index, which need not exist. */
  readonly name: string;
  readonly after: Base | Segment;
  /** Empty for the run of the base `after`. */
  readonly segments: readonly Segment[];
  readonly last: Point;
  /** Unset if later segments will join it. */
  readonly isComplete: boolean;
}

/** Returns one span from each base to the next, or to the end of its chain. */
export function spanPartsOf(listing: Listing): readonly SpanPart[] {
  return chainsOf(listing).flatMap(({ bases, end }) =>
    bases.map((base, i) => ({ listing, base, last: bases[i + 1] ?? end })),
  );
}

/** Returns the segments that may have entries of a span, in the order in which they are read. */
export const segmentsOf = ({ listing, base, last }: SpanPart): readonly Segment[] =>
  byFirst(listing.segments.filter(({ index, first }) => index > base.index && first <= last.index));

export function baseRunOf({ listing, base }: SpanPart): Run {
  return { name: indexName(listing.timeline.number, 0, base), after: base, segments: [], last: base, isComplete: true };
}

/** Divides the log of a span by the names alone, so that its writer and its readers find the same runs. */
export function logRunsOf(part: SpanPart): readonly Run[] {
  const { listing, base, last: end } = part;
  const isEnded = listing.bases.at(-1) !== base;
  const runs: Run[] = [];
  let after: Base | Segment = base;
  let segments: Segment[] = [];
  let sizeBytes = 0;
  for (const segment of segmentsOf(part)) {
    if (segment.index <= (segments.at(-1) ?? after).index) continue;
    sizeBytes += segment.sizeBytes;
    const isFull = segments.push(segment) === INDEX_LIMITS.runSegments || sizeBytes >= INDEX_LIMITS.runBytes;
    if (!isFull && segment.index < end.index) continue;
    const last = segment.index > end.index ? end : segment;
    const name = indexName(listing.timeline.number, after.index + 1, last);
    runs.push({ name, after, segments, last, isComplete: isFull || isEnded });
    if (segment.index >= end.index) break;
    [after, segments, sizeBytes] = [segment, [], 0];
  }
  return runs;
}
