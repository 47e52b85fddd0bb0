import type { Archive, Listing } from '../archive.ts';
import type { Objects } from '../chains.ts';
import type { Point } from '../format/names.ts';
import type { Mark } from '../format/records.ts';
import { CLOCK_LIMITS } from '../limits.ts';
import type { StoredObject } from '../object-store.ts';
import { isSplit } from '../split.ts';
import { readLastStates, type State } from './states.ts';

/** A history that must leave its timeline, with all objects that a restore of its own points needs. */
export interface History extends Omit<Objects, 'gaps'> {
  readonly end: Mark;
  /** The objects that contradict the remaining history. */
  readonly moved: readonly (StoredObject & Point)[];
}

/** The division of a timeline that has several histories. */
export interface Repair {
  readonly listing: Listing;
  /** The objects that stay: the common past, and the history that was written last. */
  readonly kept: Objects;
  readonly histories: readonly History[];
}

/** The states from the root of a tree to one of its descendants. */
interface Span {
  readonly root: State;
  readonly last: State;
}

/** Reads the timelines, and plans a repair of each that has several histories. Errors: ArchiveError. */
export async function planRepairs(archive: Archive, listings: readonly Listing[]): Promise<readonly Repair[]> {
  const repairs: Repair[] = [];
  for (const listing of listings.filter(({ timeline }) => !isSplit(timeline))) {
    const histories = findRivals(await readLastStates(archive, listing));
    const moved = new Set<StoredObject>(histories.flatMap((history) => history.moved));
    const stays = (object: StoredObject): boolean => !moved.has(object);
    const kept = { bases: listing.bases.filter(stays), segments: listing.segments.filter(stays), gaps: listing.gaps };
    if (histories.length > 0) repairs.push({ listing, kept, histories });
  }
  return repairs;
}

/** Keeps the newest restorable history, and as much of each other one as does not contradict those that are kept. */
function findRivals(leaves: readonly State[]): readonly History[] {
  const branches = leaves
    .map((leaf) => ({ leaf, path: pathTo(leaf) }))
    .map((branch) => ({ ...branch, isRestorable: branch.path.some(hasBase) }))
    .sort((a, b) => Number(b.isRestorable) - Number(a.isRestorable) || lastTimeMs(b.leaf) - lastTimeMs(a.leaf));
  const kept = new Set<State>();
  const spans: Span[] = [];
  const rivals: History[] = [];
  for (const { leaf, path } of branches) {
    const [root = leaf] = path;
    // If two histories diverge in a gap, a recovery has begun a term there, and their common past is before that term.
    const leadsTo = (last: State, next: State): boolean =>
      precedes(last, next) && (last === leaf || last.mark.term < next.mark.term);
    const fits = (last: State): boolean =>
      kept.has(last) || spans.every((other) => leadsTo(last, other.root) || precedes(other.last, root));
    const common = path.slice(0, path.findLastIndex(fits) + 1);
    const last = common.at(-1);
    if (last !== undefined) spans.push({ root, last });
    for (const state of common) kept.add(state);
    const own = path.slice(common.length);
    const moved = own.flatMap(({ bases, segments }) => [...segments, ...bases]);
    if (moved.length === 0) continue;
    // A moved segment can begin in the common past, and may be the only one with those entries.
    const first = own
      .flatMap(({ segments }) => segments)
      .reduce((least, each) => Math.min(least, each.first), Infinity);
    const start = common.findLastIndex((state) => hasBase(state) && state.mark.index < first);
    const needed = path.slice(Math.max(0, start));
    rivals.push({
      bases: needed.flatMap(({ bases }) => bases),
      segments: needed.flatMap(({ segments }) => segments),
      end: { ...leaf.mark, timeMs: lastTimeMs(leaf) },
      moved,
    });
  }
  return rivals;
}

function pathTo(leaf: State): readonly State[] {
  const path: State[] = [];
  for (let state: State | undefined = leaf; state !== undefined; state = state.parent) path.push(state);
  return path.reverse();
}

const hasBase = ({ bases }: State): boolean => bases.length > 0;

function lastTimeMs({ mark, bases, segments }: State): number {
  return [...bases, ...segments].reduce((latest, { timeMs }) => Math.max(latest, timeMs), mark.timeMs);
}

/** Reports whether one history can have both a state and, after a gap that no hash spans, the root of another tree. */
function precedes(state: State, { mark: next, isLogged }: State): boolean {
  const { index, term, revision } = state.mark;
  // A segment that directly follows the state would be in its tree, if it had the same history.
  const hasGap = index < (isLogged ? next.index - 1 : next.index);
  const isEarlier = lastTimeMs(state) <= next.timeMs + CLOCK_LIMITS.stepMs;
  return hasGap && isEarlier && term <= next.term && revision <= next.revision;
}
