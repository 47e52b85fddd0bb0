import type { Archive, Listing, Timeline } from './archive.ts';
import { isDamage } from './archive-error.ts';
import type { Base } from './format/names.ts';
import { ARCHIVE_LIMITS } from './limits.ts';
import type { StoredObject } from './object-store.ts';
import { listArchive } from './read/plan.ts';
import type { OnProgress } from './read/restore.ts';

/** Which points stay restorable. Days and months are those of UTC. */
export interface Retention {
  /** Every point since this time. */
  readonly allSinceMs: number;
  /** Before that, the newest base of each of the last so many days, and months, that have one. */
  readonly daily: number;
  readonly monthly: number;
}

/** The objects of one timeline that retention does not need. */
export interface Pruning {
  readonly timeline: Timeline;
  /** The base from which the log is kept. */
  readonly anchor: Base;
  readonly objects: readonly StoredObject[];
  /** The records of gaps that the record of this pruning includes. */
  readonly gaps: readonly string[];
}

/** Decides what to delete, without changing anything. Errors: ArchiveError. */
export async function planPruning(archive: Archive, retention: Retention): Promise<readonly Pruning[]> {
  const prunings: Pruning[] = [];
  for (const listing of await listArchive(archive)) {
    const anchor = await anchorOf(archive, listing, retention);
    if (anchor === undefined) continue;
    const older = listing.bases.filter(({ index }) => index < anchor.index);
    const kept = new Set([
      ...newestOfEach([...older, anchor], 'YYYY-MM-DD'.length, retention.daily),
      ...newestOfEach([...older, anchor], 'YYYY-MM'.length, retention.monthly),
    ]);
    // A later heartbeat at the anchor's index extends the time up to which the anchor can be restored.
    const segments = listing.segments.filter(
      ({ index, first }) => index < anchor.index || (index === anchor.index && first <= index),
    );
    const objects = [...older.filter((base) => !kept.has(base)), ...segments];
    const gaps = listing.gaps.filter(({ last }) => last < anchor.index).map(({ name }) => name);
    if (objects.length > 0) prunings.push({ timeline: listing.timeline, anchor, objects, gaps });
  }
  return prunings;
}

/** Deletes the objects. It can be interrupted and repeated, and may run while the cluster writes. */
export async function prune(archive: Archive, pruning: Pruning, onProgress?: OnProgress): Promise<void> {
  const { timeline, anchor, objects, gaps } = pruning;
  await archive.recordGap(timeline, { first: 1, last: anchor.index });
  const totalBytes = objects.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  let doneBytes = 0;
  for (let at = 0; at < objects.length; at += ARCHIVE_LIMITS.parallelDeletes) {
    const batch = objects.slice(at, at + ARCHIVE_LIMITS.parallelDeletes);
    await Promise.all(batch.map(({ name }) => archive.store.remove(name)));
    doneBytes += batch.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    onProgress?.(doneBytes, totalBytes);
  }
  for (const name of gaps) await archive.store.remove(name);
}

/** Returns the newest base before the retained period that is intact. Everything retained depends on it. */
async function anchorOf(
  archive: Archive,
  { timeline, bases }: Listing,
  retention: Retention,
): Promise<Base | undefined> {
  for (const base of bases.filter(({ timeMs }) => timeMs <= retention.allSinceMs).reverse()) {
    try {
      for await (const _ of archive.read(timeline, base.name));
      return base;
    } catch (error) {
      if (!isDamage(error)) throw error;
    }
  }
  return undefined;
}

/** Returns the newest base of each of the last `count` periods. A period is a prefix of an ISO 8601 time. */
function newestOfEach(bases: readonly Base[], prefixLength: number, count: number): readonly Base[] {
  const newest = new Map(bases.map((base) => [new Date(base.timeMs).toISOString().slice(0, prefixLength), base]));
  return count === 0 ? [] : [...newest.values()].slice(-count);
}
