import { forEachBounded } from '../../apiserver/controller-api/calls.ts';
import type { Archive, Listing, Timeline } from '../../backup/archive.ts';
import { ArchiveError } from '../../backup/archive-error.ts';
import { listIndexed } from '../../backup/index/listing.ts';
import { type SpanPart, spanPartsOf } from '../../backup/index/runs.ts';
import { isOfStore } from '../../backup/mirror-timelines.ts';
import { isRecorded } from '../../backup/recorded.ts';
import type { ArchiveSettings } from '../../config/backup-options.ts';
import type { ArchivedSpan, PastArchive, Span } from '../span.ts';
import { IndexCache, openIndexedSpan } from './indexed-span.ts';
import { openArchive } from './open.ts';
import { replaySpace } from './replay-space.ts';
import { SpanLoader } from './span-loader.ts';

const LISTINGS_AT_ONCE = 8;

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
      const own = timelines.findLast((each) => isOfStore(each, clusterId));
      const chosen = timeline === undefined ? own : timelines.find(({ number }) => number === timeline);
      if ((timeline ?? own) === undefined && timelines.length > 0)
        throw new ArchiveError('FOREIGN', 'it belongs to another cluster');
      if (chosen === undefined) return [];
      const spans = await listSpans(archive, timeline === undefined ? withParents(chosen, timelines) : [chosen]);
      return spans.map((span) => ({ ...span, isOfOtherTimeline: chosen !== own }));
    },
  };
}

/** Returns the spans of a timeline and its parents, oldest first, for one request. Errors: ArchiveError. */
export async function listSpans(archive: Archive, continued: readonly Timeline[]): Promise<readonly ArchivedSpan[]> {
  const loader = new SpanLoader(archive, replaySpace());
  const cache = new IndexCache();
  const listed: (readonly ArchivedSpan[])[] = [];
  await forEachBounded([...continued.entries()], LISTINGS_AT_ONCE, async ([i, timeline]) => {
    const replay = async (part: SpanPart, signal: AbortSignal): Promise<Span> =>
      loader.open({ ...part, listing: await archive.list(timeline, () => part.base) }, signal);
    listed[i] = isRecorded(timeline)
      ? spansOf(await listIndexed(archive, timeline), (part, signal) =>
          openIndexedSpan(part, { archive, cache, signal, replay: () => replay(part, signal) }),
        )
      : spansOf(await archive.list(timeline), (part, signal) => loader.open(part, signal));
  });
  let spans: readonly ArchivedSpan[] = [];
  for (const own of listed) {
    // A revision must name one state.
    const end = spans[0]?.from ?? Number.POSITIVE_INFINITY;
    spans = own.filter(({ to }) => to < end).concat(spans);
  }
  return spans;
}

/**
 * Returns a timeline, and then those of its cluster's earlier generations from which its data came. An earlier copy of
 * a followed etcd is not among them: after a rollback, its revisions name other states.
 */
export function withParents(timeline: Timeline, all: readonly Timeline[]): readonly Timeline[] {
  const earlier = all.filter(({ number }) => number < timeline.number);
  // Pruning deletes whole timelines of a recording.
  const parent =
    earlier.find(({ number }) => number === timeline.parent) ?? (isRecorded(timeline) ? earlier.at(-1) : undefined);
  const isContinued = parent?.cluster === timeline.cluster && parent.generation !== timeline.generation;
  return [timeline, ...(isContinued ? withParents(parent, all) : [])];
}

function spansOf<Listed extends Listing>(
  listing: Listed,
  open: (part: SpanPart<Listed>, signal: AbortSignal) => Promise<Span>,
): readonly ArchivedSpan[] {
  return spanPartsOf(listing).map((part) => {
    const { base, last } = part;
    const bounds = { from: base.revision, to: last.revision, fromMs: base.timeMs, toMs: last.timeMs };
    return { ...bounds, open: (signal) => open(part, signal) };
  });
}
