import type { TimelineWriter } from '../../../../backup/archive.ts';
import { assert } from '../../../../base/assert.ts';
import type { Random } from '../../../../base/random.ts';
import type { PlanChoices } from '../../../../config/recovery-flags.ts';
import { GENERATION_LIMITS } from '../generation/limits.ts';

/** A cluster of masters since its bootstrap, a restore or a recovery. Members have their own form (member/generation). */
export interface Generation {
  /** Unique among the clusters that share keys. It begins with the time, which orders IDs but decides nothing else. */
  readonly id: string;
  /** Greater than that of every predecessor. `keelson cluster resume` raises it. */
  readonly number: number;
  /** The IDs of the generations that this one replaces. */
  readonly predecessors: readonly string[];
  /** The IDs of successors that began or appeared while this one ran. They never fence it. */
  readonly outlived: readonly string[];
  /** When it got its number, by its own clock. */
  readonly startedMs: number;
  /** The client URLs at which masters of its predecessors may return. */
  readonly formerUrls: readonly string[];
  /** The revision at which it continued with its number. Absent until it has, and in the records of release 0.4.0. */
  readonly firstRevision?: number | undefined;
  /** The last revision of the data with which it began. Release 0.5.0 records none. */
  readonly pointRevision?: number | undefined;
  /** The ID of the timeline that had its data then. */
  readonly parentTimeline?: string | undefined;
  /** The IDs of the cluster's timelines in all its archives, if it had moved between some. */
  readonly relatedTimelines?: readonly string[] | undefined;
}

/** What a master's record says about generations. */
export interface KnownGenerations {
  /** A copy of the store's record, so that a start can be judged before the store is opened. */
  readonly generation?: Generation | undefined;
  /** The generations for which the master has fenced itself. */
  readonly successors?: readonly Generation[] | undefined;
  /** Set from a recovery until its generation has begun. */
  readonly pending?:
    | (PlanChoices & {
        readonly formerUrls: readonly string[];
        /** Set if the operator has accepted that the cluster still runs. */
        readonly isForced?: boolean | undefined;
      })
    | undefined;
  /** Set from a resume until its generation has begun, above `revision`. */
  readonly resumed?: (PlanChoices & { readonly revision: number }) | undefined;
}

/** The generation of a cluster that records none. */
export const FIRST: Generation = {
  id: 'first',
  number: 1,
  predecessors: [],
  outlived: [],
  startedMs: 0,
  formerUrls: [],
};

/** Reports whether `later` replaces `earlier`. */
export const supersedes = (later: Generation, earlier: Generation): boolean =>
  later.number > earlier.number && later.predecessors.includes(earlier.id);

/** Reports whether `other` may run beside `own`: it succeeds `own`, or both began without knowing of each other. */
export const conflictsWith = (other: Generation, own: Generation): boolean =>
  other.id !== own.id && !supersedes(own, other);

/** Reports whether a master of `own` may have to fence itself for `other`. */
export const threatens = (other: Generation, own: Generation): boolean =>
  supersedes(other, own) && !own.outlived.includes(other.id);

/** Returns a new generation that replaces all of `known`. */
export function beginGeneration(
  known: readonly Generation[],
  {
    nowMs,
    random,
    formerUrls,
  }: { readonly nowMs: number; readonly random: Random; readonly formerUrls: readonly string[] },
): Generation {
  const id = Math.floor(nowMs).toString(16).padStart(12, '0') + random.uint32().toString(16).padStart(8, '0');
  const urls = [...new Set(formerUrls)].slice(0, GENERATION_LIMITS.formerUrls);
  const begun = overtake({ ...FIRST, id, formerUrls: urls }, [FIRST, ...known], nowMs);
  assert(!begun.predecessors.includes(id), 'a generation does not replace itself');
  assert(begun.outlived.length === 0, 'a new generation yields to each of its successors');
  return begun;
}

/** Returns `own` as the successor of `others`. */
export function overtake(own: Generation, others: readonly Generation[], nowMs: number): Generation {
  const named = others.flatMap(({ id, predecessors }) => [id, ...predecessors]).filter((id) => id !== own.id);
  return {
    ...own,
    number: Math.max(own.number, ...others.map(({ number }) => number)) + 1,
    predecessors: unite(own.predecessors, named),
    startedMs: Math.floor(nowMs),
  };
}

/**
 * Returns `own` as the successor of all that are `known`. Masters that resume one after another get the same number.
 */
export function resumeGeneration(own: Generation, known: readonly Generation[], nowMs: number): Generation {
  const merged = known.reduce(merge, own);
  const others = known.filter(({ id }) => id !== own.id);
  return others.some((other) => conflictsWith(other, merged)) ? overtake(merged, others, nowMs) : merged;
}

/** Reports whether a store has begun the generation that one of its masters has resumed. */
export const hasBegun = (stored: Generation, resumed: Generation): boolean =>
  stored.firstRevision !== undefined && stored.number >= resumed.number;

/** Returns the name under which a generation writes to the archive. Earlier ones write under their cluster's alone. */
export const writerOf = ({
  id,
  firstRevision,
  parentTimeline,
  relatedTimelines,
}: Generation): TimelineWriter | undefined =>
  firstRevision === undefined
    ? undefined
    : { id: `${id}-${firstRevision}`, parent: parentTimeline, related: relatedTimelines };

/** Adds to `own` what another record of the same generation knows. Records of other generations change nothing. */
export function merge(own: Generation, other: Generation): Generation {
  if (other.id !== own.id) return own;
  return {
    ...(other.number > own.number ? other : own),
    predecessors: unite(own.predecessors, other.predecessors),
    outlived: unite(own.outlived, other.outlived),
  };
}

/** Returns a master's generation. The store decides, unless it has not recorded or applied a new generation yet. */
export const reconcile = (stored: Generation, copy: Generation = stored): Generation =>
  supersedes(copy, stored) ? copy : merge(stored, copy);

/**
 * Returns the union of two lists of IDs, sorted and bounded. The order makes the result the same on all masters, and
 * keeps the ID of the first generation.
 */
const unite = (a: readonly string[], b: readonly string[]): readonly string[] =>
  [...new Set([...a, ...b])].sort().slice(-GENERATION_LIMITS.ids);

/** Reports whether a parsed value is a generation. Later releases may add fields. */
export function isGeneration(value: unknown): value is Generation {
  const { id, number, startedMs, predecessors, outlived, formerUrls } = (value ?? {}) as Generation;
  const lists = [[id], predecessors, outlived, formerUrls];
  return (
    lists.every((list) => Array.isArray(list) && list.every((text) => typeof text === 'string')) &&
    Number.isSafeInteger(number) &&
    !Number.isNaN(new Date(startedMs).getTime())
  );
}

/** Names a generation in a message. */
export const describeGeneration = ({ number, startedMs }: Pick<Generation, 'number' | 'startedMs'>): string =>
  `generation ${number}${startedMs === 0 ? '' : ` (since ${new Date(startedMs).toISOString()})`}`;
