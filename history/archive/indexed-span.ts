import { forEachBounded } from '../../apiserver/controller-api/calls.ts';
import { valueBuffer } from '../../apiserver/store/object-store.ts';
import type { Archive } from '../../backup/archive.ts';
import { ArchiveError } from '../../backup/archive-error.ts';
import { readSource, type Source } from '../../backup/index/build.ts';
import type { IndexedListing } from '../../backup/index/listing.ts';
import { countWhile, type Page } from '../../backup/index/page.ts';
import { type Found, RunIndex } from '../../backup/index/run-index.ts';
import { baseRunOf, logRunsOf, type Run, type SpanPart } from '../../backup/index/runs.ts';
import { INDEX_LIMITS } from '../../backup/limits.ts';
import { BoundedMap } from '../../base/bounded-map.ts';
import { planMemory } from '../../io/memory-plan.ts';
import { memoryLimitBytes } from '../../io/node/memory.ts';
import { decodeKeyValue } from '../../proto/gen/etcd.ts';
import type { Change, KeyRange, PastValue, Span } from '../span.ts';

/** The part of the memory for a state that the indexes of one span may take. */
const INDEX_SHARE = 1 / 4;

/** What the indexed spans of one request share. */
export class IndexCache {
  /** The rows of sources, by their places. */
  readonly sources = new BoundedMap<readonly Uint8Array[]>(INDEX_LIMITS.cacheBytes, {
    maxEntryBytes: INDEX_LIMITS.cacheBytes / 2,
  });
  /** Single keys as they were in a base. Each earlier base since their revision has the same, and need not be read. */
  readonly ofBases = new BoundedMap<PastValue & { readonly untilRevision: number }>(INDEX_LIMITS.cacheBytes / 8);
}

export interface IndexedParts {
  readonly archive: Archive;
  readonly cache: IndexCache;
  readonly signal: AbortSignal;
  /** Opens the same span by a replay. */
  replay(): Promise<Span>;
}

/** A replay would be cheaper, or needs less memory. */
class TooCostly extends Error {}

const needsReplay = (error: unknown): boolean =>
  error instanceof TooCostly || (error instanceof ArchiveError && error.code !== 'UNAVAILABLE');

/**
 * Opens a span that reads only the segments and chunks with the wanted values. A replay takes over when it has read more
 * than the whole span, or meets damage. Errors: those of the replay.
 */
export async function openIndexedSpan(part: SpanPart<IndexedListing>, parts: IndexedParts): Promise<Span> {
  const reader = new IndexedReader(part, parts);
  try {
    await reader.loadLog();
  } catch (error) {
    if (needsReplay(error)) return parts.replay();
    throw error;
  }
  let replayed: Promise<Span> | undefined;
  async function* either<T>(read: (span: Pick<Span, 'read' | 'changes'>) => AsyncIterable<T>): AsyncGenerator<T> {
    let yielded = 0;
    try {
      if (replayed === undefined) {
        for await (const item of read(reader)) {
          yield item;
          yielded++;
        }
        return;
      }
    } catch (error) {
      if (!needsReplay(error)) throw error;
    }
    replayed ??= parts.replay();
    for await (const item of read(await replayed)) if (yielded-- <= 0) yield item;
  }
  return {
    source: 'archive',
    from: part.base.revision,
    to: part.last.revision,
    timeOf: (revision) => reader.timeOf(revision),
    revisionAt: (timeMs) => reader.revisionAt(timeMs),
    read: (range, revision) => either((span) => span.read(range, revision)),
    changes: (range, options) => either((span) => span.changes(range, options)),
  };
}

class IndexedReader implements Omit<Span, 'source' | 'from' | 'to'> {
  readonly #part: SpanPart<IndexedListing>;
  readonly #parts: IndexedParts;
  readonly #log: RunIndex[] = [];
  #logPages: readonly Page[] = [];
  #base: Promise<RunIndex> | undefined;
  #freeBytes = INDEX_SHARE * planMemory(memoryLimitBytes()).stateBytes;
  /** How much more may be read of the sources. */
  #creditBytes = 0;

  constructor(part: SpanPart<IndexedListing>, parts: IndexedParts) {
    this.#part = part;
    this.#parts = parts;
  }

  async loadLog(): Promise<void> {
    await forEachBounded([...logRunsOf(this.#part).entries()], INDEX_LIMITS.indexesAtOnce, async ([i, run]) => {
      this.#log[i] = await this.#load(run);
    });
    this.#logPages = this.#log.flatMap(({ pages }) => pages);
  }

  timeOf(revision: number): number | undefined {
    if (revision <= this.#part.base.revision || revision > this.#part.last.revision) return undefined;
    const page = this.#logPages.find(({ lastRevision }) => lastRevision >= revision);
    return page?.timeMs(countWhile(page.count, (i) => page.revision(i) < revision));
  }

  revisionAt(timeMs: number): number | undefined {
    const { base, last } = this.#part;
    // The clock may have gone back, so the times are not sorted.
    const page = this.#logPages.findLast(({ leastTimeMs }) => leastTimeMs <= timeMs);
    let i = (page?.count ?? 0) - 1;
    while (page !== undefined && page.timeMs(i) > timeMs) i--;
    const revision = Math.min(page?.revision(i) ?? 0, last.revision);
    if (revision > base.revision) return revision;
    return base.timeMs <= timeMs ? base.revision : undefined;
  }

  async *read(range: KeyRange, at: number): AsyncGenerator<PastValue> {
    const { ofBases } = this.#parts.cache;
    const from = this.#part.base.revision;
    const inLog = findIn(this.#log, range).filter(({ revision }) => revision <= at);
    const isOneOfBase = range.rangeEnd === '' && inLog.length === 0;
    const known = isOneOfBase ? ofBases.get(range.key) : undefined;
    if (known !== undefined && known.revision <= from && from <= known.untilRevision)
      return yield { key: known.key, revision: known.revision, value: known.value };
    const inBase = isOneOfBase || range.rangeEnd !== '' ? findIn([await this.#baseIndex()], range) : [];
    const newest = new Map([...inBase.filter(({ revision }) => revision <= at), ...inLog].map((row) => [row.key, row]));
    const rows = [...newest.values()].filter(({ isDeletion }) => !isDeletion).sort(byKey);
    for await (const { key, revision, value } of this.#withValues(rows)) {
      if (value === undefined) continue;
      if (isOneOfBase && at >= from) ofBases.adopt(key, { key, revision, value, untilRevision: from }, value.length);
      yield { key, revision, value };
    }
  }

  changes(range: KeyRange, options?: { readonly deletionsOnly: boolean }): AsyncIterable<Change> {
    const rows = findIn(this.#log, range).filter(({ isDeletion }) => isDeletion || options?.deletionsOnly !== true);
    return this.#withValues(rows.sort((a, b) => a.revision - b.revision || byKey(a, b)));
  }

  #baseIndex(): Promise<RunIndex> {
    this.#base ??= this.#load(baseRunOf(this.#part));
    return this.#base;
  }

  async #load(run: Run): Promise<RunIndex> {
    const { archive, signal } = this.#parts;
    const onBytes = (sizeBytes: number): void => {
      signal.throwIfAborted();
      this.#freeBytes -= sizeBytes;
      if (this.#freeBytes < 0) throw new TooCostly();
    };
    const { timeline } = this.#part.listing;
    const index = await RunIndex.load(archive, run, { timeline, onBytes });
    this.#creditBytes += index.sources.reduce((sum, { sizeBytes }) => sum + INDEX_LIMITS.rereads * sizeBytes, 0);
    return index;
  }

  async *#withValues(rows: readonly Found[]): AsyncGenerator<Change> {
    for (const batch of batchesOf(rows)) {
      const loaded = new Map<Source, readonly Uint8Array[]>();
      const sources = new Set(batch.flatMap(({ isDeletion, source }) => (isDeletion ? [] : [source])));
      await forEachBounded([...sources], INDEX_LIMITS.sourcesAtOnce, async (source) =>
        loaded.set(source, await this.#rowsOf(source)),
      );
      for (const found of batch) {
        const { key, revision, isDeletion, source, row } = found;
        yield { key, revision, value: isDeletion ? undefined : checkedValue(found, loaded.get(source)?.[row]) };
      }
    }
  }

  async #rowsOf(source: Source): Promise<readonly Uint8Array[]> {
    const { archive, cache, signal } = this.#parts;
    const place = `${source.name} ${source.chunk?.number} ${source.skipped} ${source.rows}`;
    const cached = cache.sources.get(place);
    if (cached !== undefined) return cached;
    signal.throwIfAborted();
    this.#creditBytes -= source.sizeBytes;
    if (this.#creditBytes < 0) throw new TooCostly();
    const rows = await readSource(archive, this.#part.listing.timeline, source);
    cache.sources.adopt(place, rows, source.sizeBytes);
    return rows;
  }
}

function findIn(indexes: readonly RunIndex[], { key, rangeEnd }: KeyRange): Found[] {
  return indexes.flatMap((index) => [...index.find(key, rangeEnd === '' ? `${key}\0` : rangeEnd)]);
}

const byKey = (a: Found, b: Found): number => (a.key < b.key ? -1 : Number(a.key > b.key));

/** Returns a copy, which does not keep the source in memory. Errors: ArchiveError DAMAGED. */
function checkedValue({ key, revision, source }: Found, encoded: Uint8Array | undefined): Buffer {
  const stored = encoded && decodeKeyValue(encoded);
  if (stored?.key !== key || stored.modRevision !== revision)
    throw new ArchiveError('DAMAGED', `${source.name} does not match its index`);
  return Buffer.from(valueBuffer(stored));
}

/** Divides rows so that the sources of each part fit into memory. */
function* batchesOf(rows: readonly Found[]): Generator<readonly Found[]> {
  const sources = new Set<Source>();
  let sizeBytes = 0;
  let start = 0;
  for (const [i, { source, isDeletion }] of rows.entries()) {
    if (isDeletion || sources.has(source)) continue;
    if (sizeBytes >= INDEX_LIMITS.batchBytes) {
      yield rows.slice(start, i);
      sources.clear();
      [start, sizeBytes] = [i, 0];
    }
    sources.add(source);
    sizeBytes += source.sizeBytes;
  }
  yield rows.slice(start);
}
