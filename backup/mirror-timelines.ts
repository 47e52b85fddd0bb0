import type { LocalStore } from '../member/clients/planned-reads.ts';
import { decodeKeyValue, type KeyValue } from '../proto/gen/etcd.ts';
import { encodeRevisionKey } from '../storage/mvcc/revision-key.ts';
import type { Archive, Timeline } from './archive.ts';
import { ArchiveError } from './archive-error.ts';
import { type Chain, chainsOf } from './chains.ts';
import { MIRROR_LIMITS } from './limits.ts';
import { isSame, keyOf, pagesOf } from './mirror-compare.ts';
import type { ReplaySpace } from './read/replay-space.ts';
import { type PastState, stateAt } from './read/restore.ts';

const PREFIX = 'followed-';

/**
 * Returns the name under which a copy is archived. It differs for each snapshot, so that a new copy never continues the
 * log of another: their indexes are unrelated, and their state hashes do not cover the snapshot.
 */
export function copyName(clusterId: bigint, copyId: bigint): string {
  return `${PREFIX}${clusterId.toString(16)}-${copyId.toString(16)}`;
}

/** Reports whether a timeline was written for the store with this id, by its members or from a copy. */
export function isOfStore({ cluster }: Timeline, clusterId: bigint): boolean {
  return ['', PREFIX].some((prefix) => cluster.startsWith(`${prefix}${clusterId.toString(16)}-`));
}

/**
 * Returns the recent timeline that shares history with a new copy of the cluster `clusterId`, if any. The id is not
 * proof: it derives from etcd's flags, so it survives a start on empty disks. Errors: ArchiveError, DiskError.
 */
export async function findParent(
  archive: Archive,
  copy: { readonly store: LocalStore; readonly clusterId: bigint; readonly space: ReplaySpace },
): Promise<Timeline | undefined> {
  const { store, clusterId, space } = copy;
  const timelines = await archive.timelines();
  // The archive of Keelson's members belongs to them, even if they are the followed store.
  if (timelines.at(-1)?.cluster.startsWith(PREFIX) !== true) return undefined;
  let empty: Timeline | undefined;
  let tried = 0;
  for (const timeline of timelines.toReversed()) {
    const isSameId = timeline.cluster.split('-')[1] === clusterId.toString(16);
    const past = { archive, space, timeline, chains: chainsOf(await archive.list(timeline)) };
    if (past.chains.length === 0) {
      if (isSameId) empty ??= timeline;
      continue;
    }
    if (await (isSameId ? hasCommonStart(store, past) : descendsFrom(store, past))) return timeline;
    if (++tried === MIRROR_LIMITS.timelinesTried) break;
  }
  return tried === 0 ? empty : undefined;
}

/** A timeline with at least one restorable range. */
interface Past {
  readonly archive: Archive;
  readonly space: ReplaySpace;
  readonly timeline: Timeline;
  readonly chains: readonly Chain[];
}

/**
 * Reports whether at least half of the copy's oldest keys were also created in the timeline, as after a rollback.
 * If all keys are newer than the timeline, nothing contradicts it.
 */
async function hasCommonStart(copy: LocalStore, past: Past): Promise<boolean> {
  let oldest = Number.POSITIVE_INFINITY;
  for await (const { createRevision } of keysOf(copy)) oldest = Math.min(oldest, createRevision);
  if (oldest > endOf(past)) return copy.machine.revision >= endOf(past);
  const archived = await stateFrom(past, oldest);
  // A damaged archive needs a new base more than anything, and the id is the only evidence left.
  if (archived === undefined) return true;
  return sharesOldest(copy, archived, oldest).finally(() => archived.backend.close());
}

async function sharesOldest(copy: LocalStore, archived: PastState, oldest: number): Promise<boolean> {
  // After a rollback to before the timeline's first base, only the history in that base is evidence.
  const [row] = await archived.backend.getMany('revision', [encodeRevisionKey(oldest, 0, false)]);
  const first = row && oldest < archived.machine.revision ? decodeKeyValue(row) : undefined;
  if (first !== undefined && isSame(first, await keyOf(copy, first.key))) return true;
  let balance = 0;
  for await (const own of keysOf(copy)) {
    if (own.createRevision > archived.machine.revision) continue;
    const theirs = await keyOf(archived, own.key);
    const isShared =
      theirs?.createRevision === own.createRevision && (theirs.modRevision !== own.modRevision || isSame(own, theirs));
    balance += isShared ? 1 : -1;
  }
  return balance >= 0;
}

/** Reports whether the copy has keys from the timeline's revisions, and all of them are exactly the timeline's. */
async function descendsFrom(copy: LocalStore, past: Past): Promise<boolean> {
  let newest = 0;
  for await (const { modRevision } of keysOf(copy))
    if (modRevision <= endOf(past)) newest = Math.max(newest, modRevision);
  const archived = newest === 0 ? undefined : await stateFrom(past, newest);
  if (archived === undefined) return false;
  try {
    for await (const own of keysOf(copy))
      if (own.modRevision <= newest && !isSame(own, await keyOf(archived, own.key))) return false;
    return true;
  } finally {
    await archived.backend.close();
  }
}

/** Returns the first restorable state at or after a revision, or undefined if its objects are unusable. */
async function stateFrom({ archive, space, timeline, chains }: Past, least: number): Promise<PastState | undefined> {
  const revision = Math.max(least, chains.find(({ end }) => end.revision >= least)?.start.revision ?? 0);
  try {
    return await stateAt(archive, { type: 'revision', revision }, { timeline: timeline.number, space });
  } catch (error) {
    if (error instanceof ArchiveError && error.code !== 'UNAVAILABLE') return undefined;
    throw error;
  }
}

function endOf({ chains }: Past): number {
  return chains.at(-1)?.end.revision ?? 0;
}

async function* keysOf(store: LocalStore): AsyncGenerator<KeyValue, void> {
  for await (const { kvs } of pagesOf(store)) yield* kvs;
}
