import { Ages, type TimelineBases } from './ages.ts';
import type { Archive, Timeline } from './archive.ts';
import { isUnreadable } from './archive-error.ts';
import { isLater } from './chains.ts';
import { type Base, folderOf, indexName, parseSegment, rootOf, type Segment, timelineName } from './format/names.ts';
import { ARCHIVE_LIMITS } from './limits.ts';
import type { StoredObject } from './object-store.ts';
import { findTimelines } from './read/plan.ts';
import type { OnProgress } from './read/restore.ts';
import { isRecorded } from './recorded.ts';

/** Which points stay restorable. Days and months are those of UTC. */
export interface Retention {
  /** Every point of this period. */
  readonly allMs: number;
  /** Before that, the newest base of each of the last so many days, and months, that have one. */
  readonly daily: number;
  readonly monthly: number;
}

/** The objects of one timeline that retention does not need. */
export interface Pruning {
  readonly timeline: Timeline;
  /** The base from which the log is kept. That of a recording may be in a later timeline. */
  readonly anchor: Base;
  /** The entry up to which the log becomes a gap. Undefined if the whole timeline is deleted. */
  readonly lastIndex?: number;
  readonly objects: readonly StoredObject[];
  /** The records of gaps that the record of this pruning includes. */
  readonly gaps: readonly string[];
}

export interface PruningOptions {
  /** The time by the caller's clock, which may be wrong. */
  readonly nowMs: number;
  readonly timeline?: number | undefined;
  /** A caller that prunes repeatedly passes the same, which saves listings. */
  readonly ages?: Ages;
}

/** Decides what to delete, without changing anything. Errors: ArchiveError. */
export async function planPruning(
  archive: Archive,
  retention: Retention,
  { nowMs, timeline: only, ages = new Ages(archive) }: PruningOptions,
): Promise<readonly Pruning[]> {
  const timelines = await findTimelines(archive, only);
  const all: TimelineBases[] = [];
  for (const timeline of only === undefined ? timelines : await findTimelines(archive, undefined))
    all.push({ timeline, bases: await archive.bases(timeline) });
  const isChosen = ({ timeline }: TimelineBases): boolean => (only ?? timeline.number) === timeline.number;
  const recorded = all.filter(({ timeline }) => isRecorded(timeline));
  const histories = [...all.filter((own) => !recorded.includes(own)).map((own) => [own]), recorded];
  const prunings: Pruning[] = [];
  for (const history of histories.filter((each) => each.some(isChosen))) {
    const [first] = history;
    const bases = history.flatMap((own) => own.bases);
    const expired = basesBefore(bases, nowMs - retention.allMs, nowMs);
    if (first === undefined || expired.length === 0) continue;
    const ageOf = await (history === recorded ? ages.measureSeries(history, nowMs) : ages.measure(first, all, nowMs));
    const anchor = await findAnchor(
      archive,
      history,
      (base) => expired.includes(base) && ageOf(base) >= retention.allMs,
    );
    if (anchor === undefined) continue;
    const older = bases.slice(0, bases.indexOf(anchor) + 1);
    const kept = new Set([
      ...newestOfEach(older, 'YYYY-MM-DD'.length, retention.daily),
      ...newestOfEach(older, 'YYYY-MM'.length, retention.monthly),
      anchor,
    ]);
    const reached = history.slice(0, history.findIndex((own) => own.bases.includes(anchor)) + 1);
    for (const own of reached.filter(isChosen)) prunings.push(await planTimeline(archive, own, { anchor, kept }));
  }
  return prunings.filter(({ objects, lastIndex }) => objects.length > 0 || lastIndex === undefined);
}

/** Plans for the timeline of the anchor, or for an earlier one of the same history, which keeps no log. */
async function planTimeline(
  archive: Archive,
  { timeline, bases }: TimelineBases,
  { anchor, kept }: { readonly anchor: Base; readonly kept: ReadonlySet<Base> },
): Promise<Pruning> {
  const own = bases.filter((base) => kept.has(base));
  const last = own.at(-1);
  if (last === undefined) return { timeline, anchor, objects: await listTimeline(archive, timeline.number), gaps: [] };
  const sets = await archive.fileSets(timeline);
  // The files that were uploaded around a base have the key that opens the masters' settings in it.
  const needed = own.flatMap(({ timeMs }) => [
    sets.findLast((set) => set.timeMs < timeMs),
    sets.find((set) => set.timeMs >= timeMs),
  ]);
  const files = sets.slice(0, -ARCHIVE_LIMITS.fileSets).filter((set) => !needed.includes(set));
  const isEnded = last !== anchor;
  const expired = (isEnded ? bases : bases.slice(0, bases.indexOf(anchor))).filter((base) => !kept.has(base));
  const ofBases = new Set(bases.flatMap((base) => (expired.includes(base) ? [] : indexName(timeline.number, 0, base))));
  const indexes = isRecorded(timeline) ? await archive.indexes(timeline) : [];
  const objects = [
    ...expired,
    ...indexes.filter(({ name, index }) => !ofBases.has(name) && (isEnded || index <= anchor.index)),
    ...(await (isEnded ? archive.segments(timeline, 0) : listLogBefore(archive, timeline, anchor))),
    ...files.filter(({ timeMs }) => timeMs < anchor.timeMs),
  ];
  const gaps = (await archive.gaps(timeline)).filter((gap) => gap.last < last.index).map(({ name }) => name);
  return { timeline, anchor, lastIndex: last.index, objects, gaps };
}

/** Counts the objects that `prunings` delete and `others` do not. */
export function countBeyond(prunings: readonly Pruning[], others: readonly Pruning[]): number {
  const expired = new Set(others.flatMap(({ objects }) => objects.map(({ name }) => name)));
  return prunings.flatMap(({ objects }) => objects).filter(({ name }) => !expired.has(name)).length;
}

/** Deletes the objects. It can be interrupted and repeated, and may run while the cluster writes. */
export async function prune(archive: Archive, pruning: Pruning, onProgress?: OnProgress): Promise<void> {
  const { timeline, lastIndex, objects, gaps } = pruning;
  if (lastIndex === undefined) return removeTimeline(archive, { number: timeline.number, objects }, onProgress);
  await archive.recordGap(timeline, { first: 1, last: lastIndex });
  await removeObjects(archive, objects, onProgress);
  for (const name of gaps) await archive.store.remove(name);
}

/** Deletes the objects of a timeline, which `listTimeline` returns, and then its record. It can be repeated. */
export async function removeTimeline(
  archive: Archive,
  { number, objects }: { readonly number: number; readonly objects: readonly StoredObject[] },
  onProgress?: OnProgress,
): Promise<void> {
  await removeObjects(archive, objects, onProgress);
  await archive.store.remove(timelineName(number));
}

/** Returns the objects of a timeline, the bases first: without them, an interrupted removal leaves nothing to restore. */
export function listTimeline(archive: Archive, number: number): Promise<readonly StoredObject[]> {
  return archive.store.list(rootOf(number));
}

async function removeObjects(
  archive: Archive,
  objects: readonly StoredObject[],
  onProgress?: OnProgress,
): Promise<void> {
  const totalBytes = objects.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  let doneBytes = 0;
  for (let at = 0; at < objects.length; at += ARCHIVE_LIMITS.parallelDeletes) {
    const batch = objects.slice(at, at + ARCHIVE_LIMITS.parallelDeletes);
    await Promise.all(batch.map(({ name }) => archive.store.remove(name)));
    doneBytes += batch.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    onProgress?.(doneBytes, totalBytes);
  }
}

/** Returns the bases before the retained period. One that follows a retained base has a wrong time, as has a future one. */
function basesBefore(bases: readonly Base[], sinceMs: number, nowMs: number): readonly Base[] {
  const retained = bases.findIndex(({ timeMs }) => sinceMs < timeMs && timeMs <= nowMs);
  return (retained < 0 ? bases : bases.slice(0, retained)).filter(({ timeMs }) => timeMs <= sinceMs);
}

/** Returns the newest expired base that is intact. Everything retained depends on it. */
async function findAnchor(
  archive: Archive,
  history: readonly TimelineBases[],
  isExpired: (base: Base) => boolean,
): Promise<Base | undefined> {
  const expired = history.flatMap(({ timeline, bases }) => bases.filter(isExpired).map((base) => ({ timeline, base })));
  for (const { timeline, base } of expired.reverse()) {
    try {
      await archive.check(timeline, base.name);
      return base;
    } catch (error) {
      if (!isUnreadable(error)) throw error;
    }
  }
  return undefined;
}

/** Lists the segments that the anchor makes needless, and not the retained ones, which may be half a million. */
async function listLogBefore(archive: Archive, { number }: Timeline, anchor: Base): Promise<readonly Segment[]> {
  const found: Segment[] = [];
  for (let after = ''; ; ) {
    const page = await archive.store.list(folderOf(number, 'log'), after || undefined, ARCHIVE_LIMITS.pageNames);
    const segments = page.flatMap(parseSegment);
    // A later heartbeat at the anchor's index extends the time up to which the anchor can be restored.
    const isNeedless = (segment: Segment): boolean =>
      !isLater(segment, anchor) || (segment.index === anchor.index && segment.first <= segment.index);
    found.push(...segments.filter(isNeedless));
    if (page.length < ARCHIVE_LIMITS.pageNames || segments.some(({ index }) => index > anchor.index)) return found;
    after = page.at(-1)?.name ?? '';
  }
}

/** Returns the newest base of each of the last `count` periods. A period is a prefix of an ISO 8601 time. */
function newestOfEach(bases: readonly Base[], prefixLength: number, count: number): readonly Base[] {
  const newest = new Map(bases.map((base) => [new Date(base.timeMs).toISOString().slice(0, prefixLength), base]));
  return count === 0 ? [] : [...newest.values()].slice(-count);
}
