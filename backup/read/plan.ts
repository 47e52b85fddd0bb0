import type { Archive, Listing, Timeline } from '../archive.ts';
import { ArchiveError } from '../archive-error.ts';
import { type Chain, chainsOf, headOf, holesOf, isLater } from '../chains.ts';
import { type Base, folderOf, type Point, pointText } from '../format/names.ts';
import { ARCHIVE_LIMITS, CLOCK_LIMITS } from '../limits.ts';
import { isSplit, REPAIR_ADVICE } from '../split.ts';
import { type Bracket, locateTime } from './locate-time.ts';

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
  /** The point beyond which nothing is needed: the end of the chain, or of the bracket. */
  readonly end: Point;
  /** The recorded points around a target that is a time. */
  readonly bracket?: Bracket | undefined;
  /** The newest revision in any timeline. */
  readonly highestRevision: number;
  readonly warnings: readonly string[];
}

/** Lists all timelines, oldest first. Errors: ArchiveError, OUT_OF_RANGE if there is no archive. */
export async function listArchive(
  archive: Archive,
  since?: Parameters<Archive['list']>[1],
): Promise<readonly Listing[]> {
  return Promise.all((await findTimelines(archive)).map((timeline) => archive.list(timeline, since)));
}

/** Returns all timelines, or the one with the given number. Errors: ArchiveError, OUT_OF_RANGE if there is none. */
export async function findTimelines(archive: Archive, only?: number): Promise<readonly Timeline[]> {
  const all = await archive.timelines();
  if (all.length === 0) {
    const missing = await archive.store.findMissingDirectory?.();
    const reason = missing === undefined ? '' : `: the directory ${missing} does not exist`;
    throw new ArchiveError('OUT_OF_RANGE', `there is no archive at this URL${reason}`, { isTransient: true });
  }
  const found = all.filter(({ number }) => (only ?? number) === number);
  if (found.length > 0) return found;
  const numbers = all.map(({ number }) => number).join(', ');
  throw new ArchiveError('OUT_OF_RANGE', `there is no timeline ${only}; the archive has ${numbers}`);
}

/** Finds a target in the given timeline, or else in the only one that can be meant. Errors: ArchiveError. */
export async function planRestore(archive: Archive, target: Target, timeline?: number): Promise<Plan> {
  // A week of log can be half a million objects, so it is listed from a recent base unless that gives no plan.
  const since = (bases: readonly Base[]): Base | undefined => {
    const count = bases.findIndex((base) => !precedes(base, target));
    return (count < 0 ? bases : bases.slice(0, count)).at(-ARCHIVE_LIMITS.basesTried);
  };
  const recent = await listArchive(archive, since);
  try {
    const plan = planIn(recent, target, timeline);
    if (plan.bracket?.isLoose !== true) return plan;
  } catch (error) {
    if (!(error instanceof ArchiveError)) throw error;
  }
  return planIn(await listArchive(archive), target, timeline);
}

interface Place {
  readonly listing: Listing;
  readonly chain: Chain;
  readonly bracket?: Bracket;
}

function planIn(all: readonly Listing[], target: Target, timeline: number | undefined): Plan {
  const listings = all.filter((listing) =>
    timeline === undefined ? !isSplit(listing.timeline) : listing.timeline.number === timeline,
  );
  const found = listings.flatMap((listing) => chainsOf(listing).flatMap((chain) => findPlace(listing, chain, target)));
  const chosen = found.at(-1);
  if (chosen === undefined) throw outside(target, { listings, all });
  const rival = found.findLast((other) => other !== chosen && isRival(other, chosen, target));
  if (rival !== undefined) throw ambiguous(target, [rival, chosen]);
  const { listing, chain, bracket } = chosen;
  const before = chain.bases.filter((base) => (bracket ? base.index <= bracket.before.index : precedes(base, target)));
  return {
    target,
    listing,
    bases: before.length > 0 ? before.reverse() : [chain.start],
    end: bracket?.after ?? chain.end,
    bracket,
    highestRevision: Math.max(...all.map((each) => headOf(each)?.revision ?? 0)),
    warnings:
      target.type === 'latest' ? checkLatest(listings.slice(listings.indexOf(listing)), chain) : checkTime(bracket),
  };
}

/** Reports whether the user may mean the earlier of two places. */
function isRival(earlier: Place, later: Place, target: Target): boolean {
  if (target.type === 'time') return true;
  if (earlier.listing === later.listing) return false;
  // A timeline that kept its revisions starts with the state that its parent had.
  const isOwn = target.type === 'revision' && target.revision > later.chain.start.revision;
  return isOwn || outlivesStart(earlier.listing, later.listing);
}

/** Reports whether the earlier timeline was written to after the later one began. */
function outlivesStart(earlier: Listing, { timeline }: Listing): boolean {
  const head = headOf(earlier);
  const recorded = timeline.heads?.[earlier.timeline.id];
  if (isSplit(earlier.timeline) || isSplit(timeline)) return false;
  if (head === undefined || earlier.timeline.number >= timeline.number || timeline.id === '') return false;
  return recorded === undefined ? head.timeMs > timeline.createdMs : isLater(head, recorded);
}

function ambiguous(target: Target, [earlier, later]: readonly [Place, Place]): ArchiveError {
  const ranges = [earlier, later].map(({ listing, chain }) => rangeText(listing, chain)).join(', and ');
  const what =
    target.type === 'latest' ? rivalsText(earlier.listing, later.listing) : `${targetText(target)} occurs twice`;
  const advice = (flag: string): string =>
    earlier.listing === later.listing ? `give a revision; ${REPAIR_ADVICE}` : `choose one with ${flag}`;
  const describe = (flag: string): string => `${what}: ${advice(flag)}; the archive has ${ranges}`;
  return new ArchiveError('OUT_OF_RANGE', describe('--timeline'), { describe });
}

function rivalsText(earlier: Listing, later: Listing): string {
  return `two clusters wrote to this URL at the same time, in timelines ${earlier.timeline.number} and ${later.timeline.number}`;
}

function rangeText({ timeline }: Listing, { start, end }: Chain): string {
  return `${pointText(start)} to ${pointText(end)} in timeline ${timeline.number}`;
}

function checkTime(bracket: Bracket | undefined): readonly string[] {
  if (bracket?.isLoose !== true) return [];
  const span = `${pointText(bracket.before)} and ${pointText(bracket.after)}`;
  return [`the archive records no point between ${span}: the cluster or its uploads had stopped, or its clock jumped`];
}

/** Describes the problems of a timeline that the listings show. */
export function listedProblems(listing: Listing, all: readonly Listing[]): readonly string[] {
  const { id, number, fault } = listing.timeline;
  if (id === '') return [`timeline ${number} cannot be read: ${fault}`];
  // A cluster that ran on for a while after its successor began is no lasting problem.
  const isRecent = (other: Listing): boolean =>
    (headOf(other)?.timeMs ?? 0) > (headOf(listing)?.timeMs ?? 0) - CLOCK_LIMITS.overMs;
  // Nor are two that had both ended when a third began.
  const later = all.filter(({ timeline, bases }) => timeline.number > number && !isSplit(timeline) && bases.length > 0);
  const isSettled = (other: Listing): boolean =>
    later.some((third) => !outlivesStart(other, third) && !outlivesStart(listing, third));
  return [
    ...(fault === undefined ? [] : [`${fault}; the copy in a base is used`]),
    ...missingTexts(listing),
    ...all
      .filter((other) => outlivesStart(other, listing) && isRecent(other) && !isSameCluster(other, listing))
      .filter((other) => !isSettled(other))
      .map((other) => rivalsText(other, listing)),
  ];
}

/** Describes the timelines that two copies of one cluster wrote side by side. Each can be sound. */
export function listedNotes(all: readonly Listing[]): readonly string[] {
  return all.flatMap((listing) =>
    all
      .filter((other) => outlivesStart(other, listing) && isSameCluster(other, listing))
      .map(
        (other) => `${rivalsText(other, listing)}, as after cluster recover on two masters: a restore needs --timeline`,
      ),
  );
}

const isSameCluster = (a: Listing, b: Listing): boolean => a.timeline.cluster === b.timeline.cluster;

/** Describes each run of entries that should be in the archive and is not. */
function missingTexts(listing: Listing, after = 0): readonly string[] {
  const folder = folderOf(listing.timeline.number, 'log');
  return holesOf(listing)
    .filter(({ last }) => last > after)
    .map(({ first, last }) => `the segments with entries ${first} to ${last} are missing from ${folder}`);
}

/** Returns the place of a target in a chain, if the chain has it. */
function findPlace(listing: Listing, chain: Chain, target: Target): readonly Place[] {
  const { start, bases, end } = chain;
  if (target.type === 'time') {
    const segments = listing.segments.filter((segment) => isLater(segment, start) && segment.index <= end.index);
    const bracket = locateTime([...bases, ...segments], target.timeMs);
    return bracket === undefined ? [] : [{ listing, chain, bracket }];
  }
  const holds = target.type === 'latest' || (start.revision <= target.revision && target.revision <= end.revision);
  return holds ? [{ listing, chain }] : [];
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
  const ranges = all.flatMap((listing) => chainsOf(listing).map((chain) => rangeText(listing, chain)));
  if (ranges.length === 0) return new ArchiveError('OUT_OF_RANGE', 'the archive has no base: nothing can be restored');
  const what = listings.length === 0 ? 'that timeline' : targetText(target);
  const shown = ranges.length > 4 ? [ranges[0], '...', ...ranges.slice(-3)] : ranges;
  const missing = listings.flatMap((listing) => missingTexts(listing)).slice(0, 3);
  const isFuture = target.type === 'time' && all.every((listing) => (headOf(listing)?.timeMs ?? 0) < target.timeMs);
  const hasSplit = all.some((listing) => isSplit(listing.timeline) && !listings.includes(listing));
  const advice = (flag: string): readonly string[] => [
    ...(isFuture ? ['name an earlier time, or the latest point'] : []),
    ...(hasSplit ? [`a timeline that a repair has split off is used only with ${flag}`] : []),
    ...(listings.some(isDisordered) ? [REPAIR_ADVICE] : []),
  ];
  const describe = (flag: string): string =>
    [`${what} is not in the archive, which has ${shown.join(', ')}`, ...missing, ...advice(flag)].join('; ');
  // The target may be in a timeline that cannot be read at present.
  const isTransient = listings.some(({ timeline }) => timeline.id === '');
  return new ArchiveError('OUT_OF_RANGE', describe('--timeline'), { describe, isTransient });
}

/**
 * Reports whether the revision or the time falls while the index rises. Two histories, or a jump of the clock, cause
 * that.
 */
export function isDisordered({ segments }: Listing): boolean {
  return segments.some(({ revision, timeMs }, i) => {
    const next = segments[i + 1];
    return next !== undefined && (next.revision < revision || next.timeMs < timeMs - CLOCK_LIMITS.stepMs);
  });
}

function targetText(target: Target): string {
  if (target.type === 'latest') return 'a base of that timeline';
  return target.type === 'time' ? new Date(target.timeMs).toISOString() : `revision ${target.revision}`;
}
