import type { Archive, Listing } from '../archive.ts';
import { ArchiveError } from '../archive-error.ts';
import { type Chain, chainsOf, headOf, holesOf } from '../chains.ts';
import { type Base, folderOf, type Point, pointText } from '../format/names.ts';
import { ARCHIVE_LIMITS } from '../limits.ts';

/**
 * A point to restore. A revision means the state right after the write that created it, and a time the state after all
 * entries applied until then.
 */
export type Target =
  | { readonly type: 'latest' }
  | { readonly type: 'revision'; readonly revision: number }
  | { readonly type: 'time'; readonly timeMs: number };

/** The way to a target, according to the names of the objects. */
export interface Plan {
  readonly target: Target;
  readonly listing: Listing;
  /** The bases from which the target can be reached, the nearest first. */
  readonly bases: readonly Base[];
  /** The end of the chain that holds the target. */
  readonly end: Point;
  /** The newest revision in any timeline. */
  readonly highestRevision: number;
  readonly warnings: readonly string[];
}

/** Lists all timelines, oldest first. Errors: ArchiveError, OUT_OF_RANGE if there is no archive. */
export async function listArchive(
  archive: Archive,
  since?: Parameters<Archive['list']>[1],
): Promise<readonly Listing[]> {
  const timelines = await archive.timelines();
  if (timelines.length === 0) throw new ArchiveError('OUT_OF_RANGE', 'there is no archive at this URL');
  return Promise.all(timelines.map((timeline) => archive.list(timeline, since)));
}

/** Finds a target in the given timeline, or else in the newest that has it. Errors: ArchiveError. */
export async function planRestore(archive: Archive, target: Target, timeline?: number): Promise<Plan> {
  // A week of log can be half a million objects, so it is listed from a recent base unless that gives no plan.
  const since = (bases: readonly Base[]): Base | undefined =>
    bases.filter((base) => precedes(base, target)).at(-ARCHIVE_LIMITS.basesTried);
  const recent = await listArchive(archive, since);
  try {
    return planIn(recent, target, timeline);
  } catch (error) {
    if (!(error instanceof ArchiveError)) throw error;
    return planIn(await listArchive(archive), target, timeline);
  }
}

function planIn(all: readonly Listing[], target: Target, timeline: number | undefined): Plan {
  const listings = all.filter((listing) => timeline === undefined || listing.timeline.number === timeline);
  const found = listings.flatMap((listing) =>
    chainsOf(listing)
      .filter((chain) => holds(chain, target))
      .map((chain) => ({ listing, chain })),
  );
  const chosen = found.at(-1);
  if (chosen === undefined) throw outside(target, { listings, all });
  const { listing, chain } = chosen;
  const rival = found.find((other) =>
    target.type === 'time' ? other.listing !== listing : ranTogether(other.listing, listing),
  );
  if (rival !== undefined)
    throw new ArchiveError('OUT_OF_RANGE', `${rivalsText(rival.listing, listing)}: choose one with --timeline`);
  const before = chain.bases.filter((base) => precedes(base, target));
  return {
    target,
    listing,
    bases: before.length > 0 ? before.reverse() : [chain.start],
    end: chain.end,
    highestRevision: Math.max(...all.map((each) => headOf(each)?.revision ?? 0)),
    warnings: target.type === 'latest' ? checkLatest(listings.slice(listings.indexOf(listing)), chain) : [],
  };
}

/** Reports whether the earlier timeline outlived the start of the later one, and is not clearly over. */
function ranTogether(earlier: Listing, later: Listing): boolean {
  const [endMs, laterEndMs] = [headOf(earlier)?.timeMs ?? 0, headOf(later)?.timeMs ?? 0];
  const sinceMs = Math.max(later.timeline.createdMs, laterEndMs - ARCHIVE_LIMITS.rivalMs);
  return earlier.timeline.number < later.timeline.number && endMs > sinceMs;
}

function rivalsText(earlier: Listing, later: Listing): string {
  return `two clusters wrote to this URL at the same time, in timelines ${earlier.timeline.number} and ${later.timeline.number}`;
}

/** Describes the problems of a timeline that the listings show. */
export function listedProblems(listing: Listing, all: readonly Listing[]): readonly string[] {
  const { fault } = listing.timeline;
  return [
    ...(fault === undefined ? [] : [`${fault}; the copy in a base is used`]),
    ...missingTexts(listing),
    ...all.filter((other) => ranTogether(other, listing)).map((other) => rivalsText(other, listing)),
  ];
}

/** Describes each run of entries that should be in the archive and is not. */
function missingTexts(listing: Listing, after = 0): readonly string[] {
  const folder = folderOf(listing.timeline.number, 'log');
  return holesOf(listing)
    .filter(({ last }) => last > after)
    .map(({ first, last }) => `the segments with entries ${first} to ${last} are missing from ${folder}`);
}

function holds({ start, end }: Chain, target: Target): boolean {
  if (target.type === 'revision') return start.revision <= target.revision && target.revision <= end.revision;
  return target.type === 'latest' || (start.timeMs <= target.timeMs && target.timeMs <= end.timeMs);
}

function precedes(base: Base, target: Target): boolean {
  // A base at the target revision may already include later changes of leases or users.
  if (target.type === 'revision') return base.revision < target.revision;
  return target.type === 'latest' || base.timeMs <= target.timeMs;
}

/** Rejects a latest point that is not the latest because objects are missing, and warns of other later objects. */
function checkLatest(listings: readonly Listing[], { end }: Chain): readonly string[] {
  return listings.flatMap((listing, i) => {
    const [missing] = i === 0 ? missingTexts(listing, end.index) : [];
    if (missing !== undefined) throw new ArchiveError('MISSING', `${missing}; ${latestText(end)}`);
    const head = headOf(listing);
    if (head === undefined || (i === 0 && head.index <= end.index)) return [];
    return [`timeline ${listing.timeline.number} continues to ${pointText(head)}, but that part has no base`];
  });
}

export function latestText(point: Point): string {
  return `the latest point that can be restored is ${pointText(point)}`;
}

function outside(
  target: Target,
  { listings, all }: { readonly listings: readonly Listing[]; readonly all: readonly Listing[] },
): ArchiveError {
  const ranges = all.flatMap((listing) =>
    chainsOf(listing).map(
      ({ start, end }) => `${pointText(start)} to ${pointText(end)} in timeline ${listing.timeline.number}`,
    ),
  );
  if (ranges.length === 0) return new ArchiveError('OUT_OF_RANGE', 'the archive has no base: nothing can be restored');
  const what = listings.length === 0 ? 'that timeline' : targetText(target);
  const shown = ranges.length > 4 ? [ranges[0], '...', ...ranges.slice(-3)] : ranges;
  const missing = listings.flatMap((listing) => missingTexts(listing)).slice(0, 3);
  const isLater = target.type === 'time' && all.every((listing) => (headOf(listing)?.timeMs ?? 0) < target.timeMs);
  const advice = isLater ? ['--latest restores the newest point'] : [];
  const text = [`${what} is not in the archive, which has ${shown.join(', ')}`, ...missing, ...advice].join('; ');
  return new ArchiveError('OUT_OF_RANGE', text);
}

function targetText(target: Target): string {
  if (target.type === 'latest') return 'a base of that timeline';
  return target.type === 'time' ? new Date(target.timeMs).toISOString() : `revision ${target.revision}`;
}
