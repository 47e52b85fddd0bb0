import { decodeKeyValue } from '../../proto/gen/etcd.ts';
import type { BackendOp } from '../../storage/backend/backend.ts';
import { StateHash } from '../../storage/machine/state-hash.ts';
import { decodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import { type Archive, firstOf, type Timeline } from '../archive.ts';
import { ArchiveError } from '../archive-error.ts';
import { entryEnd, isCommand, readMark, readWrites } from '../format/entries.ts';
import type { ChunkPlace } from '../format/envelope.ts';
import type { Segment } from '../format/names.ts';
import {
  decodeRecord,
  decodeRows,
  encodeRecord,
  isSameState,
  MARK_FIELDS,
  type Mark,
  type Row,
} from '../format/records.ts';
import { INDEX_LIMITS } from '../limits.ts';
import { started } from '../read/row-state.ts';
import { encodePage, type IndexRow, PAGE_ROWS } from './page.ts';
import type { Run } from './runs.ts';

/** A segment, or one chunk of a base. It has the values of the next `rows` rows of an index, after `skipped` others. */
export interface Source {
  readonly name: string;
  readonly chunk?: ChunkPlace;
  readonly skipped: number;
  readonly rows: number;
  /** Its size in memory. */
  readonly sizeBytes: number;
}

interface Scanned extends Omit<Source, 'rows'> {
  readonly rows: readonly IndexRow[];
}

/**
 * Reads the objects of a run, and yields the chunks of its index: the pages, and then the sources.
 * Errors: ArchiveError, also DIVERGED for a log that only a replay can judge.
 */
export async function* buildIndex(archive: Archive, timeline: Timeline, run: Run): AsyncGenerator<Buffer, void> {
  const sources: Source[] = [];
  let page: IndexRow[] = [];
  for await (const { rows, ...source } of (run.segments.length === 0 ? scanBase : scanLog)(archive, timeline, run)) {
    if (rows.length > 0) sources.push({ ...source, rows: rows.length });
    for (const row of rows) {
      if (page.push(row) < PAGE_ROWS) continue;
      yield encodePage(page);
      page = [];
    }
  }
  if (page.length > 0) yield encodePage(page);
  yield encodeRecord({ sources });
}

/** Returns the encoded KeyValues of a source's rows. Errors: ArchiveError. */
export async function readSource(archive: Archive, timeline: Timeline, source: Source): Promise<readonly Uint8Array[]> {
  const { name, chunk: place, skipped, rows } = source;
  const writes: (readonly BackendOp[])[] = [];
  if (place !== undefined) writes.push(decodeRows(name, await archive.readChunk(timeline, name, place)));
  else
    for (const [chunk, at] of entriesIn(await archive.readAll(timeline, name)))
      if (!isCommand(chunk, at)) writes.push(readWrites(name, chunk, at).rows);
  const values = writes.flatMap((each) => each.filter(isOfKey).map(({ value }) => value));
  return values.slice(skipped, skipped + rows);
}

async function* scanBase(archive: Archive, timeline: Timeline, { after: { name } }: Run): AsyncGenerator<Scanned> {
  for await (const { content, place } of archive.readPlaced(timeline, name)) {
    const rows = place.number === 0 ? [] : indexRowsOf(decodeRows(name, content), 0);
    yield { name, chunk: place, skipped: 0, sizeBytes: content.length, rows };
  }
}

/** As a restore does, it checks that the first entry of each chunk continues the state hash. */
async function* scanLog(archive: Archive, timeline: Timeline, { after, segments, last }: Run): AsyncGenerator<Scanned> {
  const hash = new StateHash();
  let mark: Mark = decodeRecord(after.name, await firstOf(archive.read(timeline, after.name)), MARK_FIELDS);
  for await (const { name, chunks } of download(archive, timeline, segments)) {
    const diverged = (): Error => new ArchiveError('DIVERGED', `${name} cannot be indexed after entry ${mark.index}`);
    const rows: IndexRow[] = [];
    let skipped = 0;
    let linked: Buffer | undefined;
    for (const [chunk, at] of entriesIn(chunks)) {
      const next = readMark(chunk, at);
      if (next.index > last.index) break;
      if (isCommand(chunk, at) || (next.index === mark.index && !isSameState(next, mark))) throw diverged();
      const writes = readWrites(name, chunk, at);
      if (next.index <= mark.index) {
        skipped += writes.rows.filter(isOfKey).length;
        continue;
      }
      if (writes.isHashed && linked !== chunk) {
        hash.value = mark.hash;
        hash.add(next.index, writes.rows, 0);
        if (hash.value !== next.hash) throw diverged();
        linked = chunk;
      }
      if (next.index !== mark.index + 1) throw diverged();
      rows.push(...indexRowsOf(writes.rows, next.timeMs));
      mark = next;
    }
    yield { name, skipped, rows, sizeBytes: chunks.reduce((sum, { length }) => sum + length, 0) };
  }
  if (mark.index < last.index) throw new ArchiveError('MISSING', `entry ${mark.index + 1} is missing`);
}

/** Yields the chunks of each segment, and reads the next few meanwhile. */
async function* download(archive: Archive, timeline: Timeline, segments: readonly Segment[]) {
  const ahead: Promise<{ readonly name: string; readonly chunks: readonly Buffer[] }>[] = [];
  for (const { name } of segments) {
    ahead.push(started(archive.readAll(timeline, name).then((chunks) => ({ name, chunks }))));
    if (ahead.length === INDEX_LIMITS.sourcesAtOnce) yield* ahead.splice(0, 1);
  }
  yield* ahead;
}

/** The first chunk of a segment is its mark. */
function* entriesIn(chunks: readonly Buffer[]): Generator<readonly [chunk: Buffer, at: number]> {
  for (const chunk of chunks.slice(1)) for (let at = 0; at < chunk.length; at = entryEnd(chunk, at)) yield [chunk, at];
}

/** A revision without a value records a raise of the revision. */
const isOfKey = (row: BackendOp): row is Row => row.op === 'put' && row.space === 'revision' && row.value.length > 0;

function indexRowsOf(rows: readonly BackendOp[], timeMs: number): readonly IndexRow[] {
  return rows.filter(isOfKey).map(({ key, value }) => {
    const { main: revision = 0, tombstone: isDeletion = false } = decodeRevisionKey(key) ?? {};
    return { key: decodeKeyValue(value).key, revision, timeMs, isDeletion };
  });
}
