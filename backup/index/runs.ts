import type { Listing } from '../archive.ts';
import { byFirst, chainsOf } from '../chains.ts';
import { type Base, indexName, type Point, type Segment } from '../format/names.ts';
import { INDEX_LIMITS } from '../limits.ts';
import type { IndexedListing } from './listing.ts';

/** A base and the log after it, up to `last`. */
export interface SpanPart<Listed extends Listing = Listing> {
  readonly listing: Listed;
  readonly base: Base;
  readonly last: Point;
}

/** A base, or the entries from the end of one object up to `last`. A stored index may describe further entries. */
export interface Run {
  /** The name of its index. */
  readonly name: string;
  readonly isStored: boolean;
  readonly after: Base | Segment;
  /** The segments from which a missing index is built. Empty for the run of the base `after`. */
  readonly segments: readonly Segment[];
  readonly last: Point;
  /** Unset if later segments will join it. */
  readonly isComplete: boolean;
}

/** Returns one span from each base to the next, or to the end of its chain. */
export function spanPartsOf<Listed extends Listing>(listing: Listed): readonly SpanPart<Listed>[] {
  return chainsOf(listing).flatMap(({ bases, end }) =>
    bases.map((base, i) => ({ listing, base, last: bases[i + 1] ?? end })),
  );
}

/** Returns the segments that may have entries of a span, in the order in which they are read. */
export const segmentsOf = ({ listing, base, last }: SpanPart): readonly Segment[] =>
  byFirst(listing.segments.filter(({ index, first }) => index > base.index && first <= last.index));

export function baseRunOf({ listing, base }: SpanPart<IndexedListing>): Run {
  const name = indexName(listing.timeline.number, 0, base);
  return { name, isStored: listing.indexes.has(name), after: base, segments: [], last: base, isComplete: true };
}

/** Divides the log of a span into its stored indexes, and runs of the other segments. */
export function logRunsOf(part: SpanPart<IndexedListing>): readonly Run[] {
  const { listing, base, last: end } = part;
  const listed = segmentsOf(part);
  const isIndex = ({ name }: Segment): boolean => listing.indexes.has(name);
  const segmentTo = new Map(listed.flatMap((each) => (isIndex(each) ? [] : [[each.index, each] as const])));
  const runs: Run[] = [];
  let after: Base | Segment = base;
  let segments: Segment[] = [];
  const endRun = (final: Segment, { isComplete }: Pick<Run, 'isComplete'>): void => {
    const last = final.index > end.index ? end : final;
    const name = isIndex(final) ? final.name : indexName(listing.timeline.number, after.index + 1, last);
    runs.push({ name, isStored: isIndex(final), after, segments, last, isComplete });
    [after, segments] = [segmentTo.get(final.index) ?? final, []];
  };
  for (const next of listed) {
    const previous = segments.at(-1);
    const reached = (previous ?? after).index;
    if (next.index <= reached || reached >= end.index) continue;
    if (!isIndex(next)) segments.push(next);
    else if (previous !== undefined) endRun(previous, { isComplete: true });
    if (isIndex(next) || isFull(segments)) endRun(next, { isComplete: true });
  }
  const final = segments.at(-1);
  if (final !== undefined) endRun(final, { isComplete: listing.bases.at(-1) !== base });
  return runs;
}

const isFull = (segments: readonly Segment[]): boolean =>
  segments.length === INDEX_LIMITS.runSegments ||
  segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) >= INDEX_LIMITS.runBytes;
