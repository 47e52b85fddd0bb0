import { type Archive, firstOf } from '../../backup/archive.ts';
import { ArchiveError } from '../../backup/archive-error.ts';
import { newestFiles } from '../../backup/files.ts';
import { findTimelines } from '../../backup/read/plan.ts';
import { isSplit } from '../../backup/split.ts';
import { UsageError } from '../../config/usage-error.ts';
import { ArchiveReader } from '../../history/archive/reader.ts';
import { listSpans, withParents } from '../../history/archive/spans.ts';
import { keysUnder, type LastSpan } from '../../history/span.ts';
import type { KeyValue } from '../../proto/gen/etcd.ts';
import { findStorage, type OutsideKnowledge } from './drill-objects.ts';

export interface ReaderOptions extends OutsideKnowledge {
  /** Default: the newest, with those of its cluster's earlier generations. */
  readonly timeline?: number | undefined;
  /** Releases what was loaded from the archive. */
  readonly signal: AbortSignal;
}

/**
 * Opens the Kubernetes objects of an archive, without a server or a store. It only reads the archive.
 * Errors: ArchiveError, DiskError; UsageError if it has no such objects.
 */
export async function openArchiveReader(archive: Archive, options: ReaderOptions): Promise<ArchiveReader> {
  const { timeline: named, signal } = options;
  const timelines = await findTimelines(archive);
  const candidates = named === undefined ? timelines : await findTimelines(archive, named);
  const timeline = candidates.findLast((each) => named !== undefined || !isSplit(each));
  const continued = timeline === undefined ? [] : named === undefined ? withParents(timeline, timelines) : [timeline];
  const others = timelines.filter(({ number }) => !continued.some((each) => each.number === number));
  const numbers = others.map(({ number }) => number).join(', ');
  const unread = others.length === 0 ? [] : [`other timelines are read only with --timeline: ${numbers}`];
  const all = await listSpans(archive, continued);
  const newest = all.at(-1);
  if (timeline === undefined || newest === undefined)
    throw new ArchiveError('OUT_OF_RANGE', ['the timeline has no base', ...unread].join('; '));
  const last: LastSpan = { ...(await newest.open(signal)), source: 'archive', toMs: newest.toMs, all };
  const under = (prefix: string): AsyncIterable<KeyValue> => lastValues(last, prefix);
  const files = await newestFiles(archive, timeline);
  const { stored, recording, elsewhere } = await findStorage({ under }, { ...options, files });
  if (recording === undefined && (await firstOf(under(`${stored.prefix}/`))) === undefined)
    throw new UsageError(`the archive has no Kubernetes objects under ${stored.prefix}; check --etcd-prefix`);
  const notes = [...unread, ...(elsewhere === '' ? [] : [`other stores and their archives have ${elsewhere}`])];
  return new ArchiveReader({ last, stored, recording, signal, notes });
}

async function* lastValues(span: LastSpan, prefix: string): AsyncGenerator<KeyValue> {
  for await (const { key, value, revision } of span.read(keysUnder(prefix), span.to))
    yield { key, value, modRevision: revision, createRevision: 0, version: 0, lease: 0n };
}
