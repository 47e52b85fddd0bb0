import type { ArchivedSpan, Change, PastArchive, Span } from '../../apiserver/past/span.ts';
import { valueBuffer } from '../../apiserver/store/object-store.ts';
import { RevisionTimes } from '../../apiserver/store/revision-times.ts';
import type { Archive, Listing, Timeline } from '../../backup/archive.ts';
import { ArchiveError } from '../../backup/archive-error.ts';
import { byFirst, chainsOf } from '../../backup/chains.ts';
import type { Base, Point, Segment } from '../../backup/format/names.ts';
import { Replay } from '../../backup/read/replay.ts';
import { memoryBackend } from '../../backup/read/restore.ts';
import type { ArchiveSettings } from '../../config/backup-options.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { decodeKeyValue } from '../../proto/gen/etcd.ts';
import type { Backend } from '../../storage/backend/backend.ts';
import { piecesOf } from '../../storage/backend/pieces.ts';
import { decodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import { openArchive } from './open.ts';
import { keysIn } from './sorted-keys.ts';

/** A base and the log after it are held in memory. A larger span is rejected. */
const MAX_SPAN_BYTES = 1024 * 1024 * 1024;
/** The amount of work between two turns of other tasks. */
const STEP = { limit: 2_000, maxBytes: 2 * 1024 * 1024 } as const;
/** The same amount in compressed segments. */
const STEP_STORED_BYTES = STEP.maxBytes / 8;

/** Opens an archive for an API server, without contacting it. */
export function openPastArchive(settings: ArchiveSettings): PastArchive & { close(): void } {
  const archive = openArchive(settings);
  return { ...pastArchive(archive), close: () => archive.store.close() };
}

/**
 * Presents a timeline to the API server. The default is a cluster's newest, together with those that the cluster wrote
 * before a recovery or a resume.
 */
export function pastArchive(archive: Archive): PastArchive {
  return {
    async spans(clusterId, timeline) {
      const timelines = await archive.timelines();
      const own = timelines.findLast(({ cluster }) => cluster.startsWith(`${clusterId.toString(16)}-`));
      const chosen = timeline === undefined ? own : timelines.find(({ number }) => number === timeline);
      if ((timeline ?? own) === undefined && timelines.length > 0)
        throw new ArchiveError('FOREIGN', 'it belongs to another cluster');
      if (chosen === undefined) return [];
      let spans: readonly ArchivedSpan[] = [];
      for (const each of timeline === undefined ? lineageOf(chosen, timelines) : [chosen]) {
        // A revision must name one state.
        const end = spans[0]?.from ?? Number.POSITIVE_INFINITY;
        spans = spansOf(archive, await archive.list(each))
          .filter(({ to }) => to < end)
          .concat(spans);
      }
      return spans.map((span) => ({ ...span, isOfOtherTimeline: chosen !== own }));
    },
  };
}

/** Returns a timeline, and then those of its cluster's earlier generations from which its data came. */
function lineageOf(timeline: Timeline, all: readonly Timeline[]): readonly Timeline[] {
  const parent = all.find(({ number }) => number === timeline.parent && number < timeline.number);
  const isContinued = parent?.cluster === timeline.cluster && parent.generation !== timeline.generation;
  return [timeline, ...(isContinued ? lineageOf(parent, all) : [])];
}

/** Returns one span from each base to the next. */
function spansOf(archive: Archive, listing: Listing): readonly ArchivedSpan[] {
  return chainsOf(listing).flatMap(({ bases, end }) =>
    bases.map((base, i): ArchivedSpan => {
      const last = bases[i + 1] ?? end;
      const bounds = { from: base.revision, to: last.revision, fromMs: base.timeMs, toMs: last.timeMs };
      return { ...bounds, open: (signal) => load(archive, { listing, base, last }, signal) };
    }),
  );
}

async function load(
  archive: Archive,
  { listing, base, last }: { readonly listing: Listing; readonly base: Base; readonly last: Point },
  signal: AbortSignal,
): Promise<Span> {
  const segments = listing.segments.filter(({ index, first }) => index > base.index && first <= last.index);
  const limit = (sizeBytes: number): void => {
    if (sizeBytes > MAX_SPAN_BYTES)
      throw new Error('this part exceeds 1 GiB; restore it with --snapshot-file and use keelson snapshot inspect');
  };
  limit(segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, base.sizeBytes));
  let loadedBytes = 0;
  const onChunk = (sizeBytes: number): void => {
    loadedBytes += sizeBytes;
    limit(loadedBytes);
  };
  const backend = await memoryBackend();
  const times = new RevisionTimes(Number.POSITIVE_INFINITY);
  times.add(base.revision, base.timeMs);
  const replay = await Replay.from(base, { archive, timeline: listing.timeline, backend, onChunk });
  const isBeyond = (_: Point, next: Point): boolean => {
    if (next.index <= last.index) times.add(next.revision, next.timeMs);
    return next.index > last.index;
  };
  for (const batch of batchesOf(byFirst(segments))) {
    await replay.run(batch, { isBeyond });
    await giveWay(signal);
  }
  if (replay.mark.index < last.index)
    throw replay.damage[0] ?? new ArchiveError('MISSING', `entry ${replay.mark.index + 1} is missing`);
  return spanOf(await changesByKey(backend, signal), times, { from: base.revision, to: last.revision });
}

/**
 * Lets other work run, and throws if the signal has aborted. The replay shares its thread with the API server, and in
 * `keelson server` with the member.
 */
async function giveWay(signal: AbortSignal): Promise<void> {
  await nodeClock.turn();
  signal.throwIfAborted();
}

function* batchesOf(segments: readonly Segment[]): Generator<readonly Segment[]> {
  let batch: Segment[] = [];
  let sizeBytes = 0;
  for (const segment of segments) {
    batch.push(segment);
    sizeBytes += segment.sizeBytes;
    if (sizeBytes < STEP_STORED_BYTES && batch.length < STEP.limit) continue;
    yield batch;
    [batch, sizeBytes] = [[], 0];
  }
  yield batch;
}

/** Returns the changes of each key, oldest first. A replay deletes no rows, so compacted ones are there too. */
async function changesByKey(backend: Backend, signal: AbortSignal): Promise<ReadonlyMap<string, readonly Change[]>> {
  const byKey = new Map<string, Change[]>();
  const view = backend.view();
  for await (const rows of piecesOf(view, 'revision', STEP)) {
    for (const row of rows) {
      const at = decodeRevisionKey(row.key);
      if (at === undefined || row.value.length === 0) continue;
      const { key, value } = decodeKeyValue(row.value);
      const changes = byKey.get(key) ?? [];
      changes.push({ key, revision: at.main, value: at.tombstone ? undefined : valueBuffer({ value }) });
      byKey.set(key, changes);
    }
    await giveWay(signal);
  }
  await view.close();
  return byKey;
}

function spanOf(
  byKey: ReadonlyMap<string, readonly Change[]>,
  times: RevisionTimes,
  { from, to }: Pick<Span, 'from' | 'to'>,
): Span {
  const sorted = [...byKey.keys()].sort();
  return {
    source: 'archive',
    from,
    to,
    timeOf: (revision) => times.timeOf(revision),
    revisionAt: (timeMs) => times.revisionAt(timeMs),
    async *read(range, revision) {
      for (const key of keysIn(sorted, range)) {
        const found = byKey.get(key)?.findLast((change) => change.revision <= revision);
        if (found?.value !== undefined) yield { key, revision: found.revision, value: found.value };
      }
    },
    async *changes(range, options) {
      const isWanted = ({ revision, value }: Change): boolean =>
        revision > from && (options?.deletionsOnly !== true || value === undefined);
      const changes = keysIn(sorted, range).flatMap((key) => byKey.get(key)?.filter(isWanted) ?? []);
      yield* changes.sort((a, b) => a.revision - b.revision);
    },
  };
}
