import { valueBuffer } from '../../apiserver/store/object-store.ts';
import { RevisionTimes } from '../../apiserver/store/revision-times.ts';
import type { Archive } from '../../backup/archive.ts';
import { ArchiveError } from '../../backup/archive-error.ts';
import type { Base, Point, Segment } from '../../backup/format/names.ts';
import { type SpanPart, segmentsOf } from '../../backup/index/runs.ts';
import { Replay } from '../../backup/read/replay.ts';
import type { ReplayBackend, ReplaySpace } from '../../backup/read/replay-space.ts';
import { assert } from '../../base/assert.ts';
import { planMemory } from '../../io/memory-plan.ts';
import { nodeClock } from '../../io/node/clock.ts';
import { decodeKeyValue } from '../../proto/gen/etcd.ts';
import { piecesOf } from '../../storage/backend/pieces.ts';
import { decodeRevisionKey, encodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import type { Change, Span } from '../span.ts';
import { keysIn } from './sorted-keys.ts';

/** The amount of work between two turns of other tasks. */
const STEP = { limit: 2_000, maxBytes: 2 * 1024 * 1024 } as const;
/** The same amount in compressed segments. */
const STEP_STORED_BYTES = STEP.maxBytes / 8;
/** The spans whose values one request keeps. A diff reads two. */
const KEPT_SPANS = 2;
/** The memory of a change, and of a key besides its name. They may take this part of the memory for a state. */
const CHANGE_BYTES = 100;
const KEY_BYTES = 150;
const INDEX_SHARE = 1 / 2;

/** A change without its value. A deletion has the size 0. */
interface Row {
  readonly key: string;
  readonly revision: number;
  readonly sub: number;
  readonly sizeBytes: number;
}

interface Replayed {
  readonly backend: ReplayBackend;
  readonly times: RevisionTimes;
}

/** Loads the spans of one request. Their keys are in memory, and their values in the replay space. */
export class SpanLoader {
  readonly #archive: Archive;
  readonly #space: ReplaySpace;
  /** The least recently used comes first. One that was dropped is replayed again if it is read. */
  readonly #kept = new Map<Base, Promise<Replayed>>();

  constructor(archive: Archive, space: ReplaySpace) {
    this.#archive = archive;
    this.#space = space;
  }

  /** Returns a span that can be read until the signal aborts. Errors: ArchiveError, DiskError, Error. */
  async open(part: SpanPart, signal: AbortSignal): Promise<Span> {
    const { backend, times } = await this.#replayed(part, signal);
    const byKey = await this.#rowsByKey(backend, signal);
    const sorted = [...byKey.keys()].sort();
    const from = part.base.revision;
    const load = (rows: Iterable<Row>): AsyncIterable<Change> =>
      withValues(rows, async () => (await this.#replayed(part, signal)).backend);
    function* rowsAt(keys: readonly string[], revision: number): Generator<Row> {
      for (const key of keys) {
        const found = byKey.get(key)?.findLast((row) => row.revision <= revision);
        if (found !== undefined && found.sizeBytes > 0) yield found;
      }
    }
    return {
      source: 'archive',
      from,
      to: part.last.revision,
      timeOf: (revision) => times.timeOf(revision),
      revisionAt: (timeMs) => times.revisionAt(timeMs),
      async *read(range, at) {
        for await (const { key, revision, value } of load(rowsAt(keysIn(sorted, range), at)))
          if (value !== undefined) yield { key, revision, value };
      },
      changes(range, options) {
        const isWanted = ({ revision, sizeBytes }: Row): boolean =>
          revision > from && (options?.deletionsOnly !== true || sizeBytes === 0);
        const rows = keysIn(sorted, range).flatMap((key) => byKey.get(key)?.filter(isWanted) ?? []);
        return load(rows.sort((a, b) => a.revision - b.revision));
      },
    };
  }

  #replayed(part: SpanPart, signal: AbortSignal): Promise<Replayed> {
    signal.throwIfAborted();
    if (this.#kept.size === 0) signal.addEventListener('abort', () => void this.#dropAllBut(0), { once: true });
    const kept = this.#kept.get(part.base);
    this.#kept.delete(part.base);
    const replayed = kept ?? this.#dropAllBut(KEPT_SPANS - 1).then(() => this.#replay(part, signal));
    this.#kept.set(part.base, replayed);
    return replayed;
  }

  async #dropAllBut(count: number): Promise<void> {
    const dropped = [...this.#kept].slice(0, Math.max(0, this.#kept.size - count));
    for (const [base] of dropped) this.#kept.delete(base);
    await Promise.allSettled(dropped.map(async ([, replayed]) => (await replayed).backend.close()));
  }

  async #replay(part: SpanPart, signal: AbortSignal): Promise<Replayed> {
    const { listing, base, last } = part;
    const segments = segmentsOf(part);
    const backend = await this.#space.open(segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, base.sizeBytes));
    const times = new RevisionTimes(Number.POSITIVE_INFINITY);
    times.add(base.revision, base.timeMs);
    const isBeyond = (_: Point, next: Point): boolean => {
      if (next.index <= last.index) times.add(next.revision, next.timeMs);
      return next.index > last.index;
    };
    try {
      const replay = await Replay.from(base, {
        archive: this.#archive,
        timeline: listing.timeline,
        backend,
        memoryLimitBytes: this.#space.memoryLimitBytes,
        onBytes: () => signal.throwIfAborted(),
      });
      for (const batch of batchesOf(segments)) {
        await replay.run(batch, { isBeyond });
        await giveWay(signal);
      }
      if (replay.mark.index < last.index)
        throw replay.damage[0] ?? new ArchiveError('MISSING', `entry ${replay.mark.index + 1} is missing`);
      return { backend, times };
    } catch (error) {
      await backend.close();
      throw error;
    }
  }

  /** Returns the changes of each key, oldest first. A replay deletes no rows, so compacted ones are there too. */
  async #rowsByKey(backend: ReplayBackend, signal: AbortSignal): Promise<ReadonlyMap<string, readonly Row[]>> {
    const byKey = new Map<string, Row[]>();
    let freeBytes = INDEX_SHARE * planMemory(this.#space.memoryLimitBytes).stateBytes;
    const view = backend.view({ isLive: true });
    for await (const piece of piecesOf(view, 'revision', STEP)) {
      for (const { key: rowKey, value } of piece) {
        const at = decodeRevisionKey(rowKey);
        if (at === undefined || value.length === 0) continue;
        const { key } = decodeKeyValue(value);
        const rows = byKey.get(key);
        const sizeBytes = at.tombstone ? 0 : value.length;
        const row = { key: rows?.[0]?.key ?? key, revision: at.main, sub: at.sub, sizeBytes };
        if (rows === undefined) byKey.set(key, [row]);
        else rows.push(row);
        freeBytes -= CHANGE_BYTES + (rows === undefined ? KEY_BYTES + key.length : 0);
      }
      if (freeBytes < 0) throw new Error('its keys do not fit into memory; use keelson backup drill');
      await giveWay(signal);
    }
    await view.close();
    return byKey;
  }
}

/** Yields the changes of the rows, and reads their values in pieces. */
async function* withValues(rows: Iterable<Row>, backend: () => Promise<ReplayBackend>): AsyncGenerator<Change> {
  for (const batch of batchesOf(rows)) {
    const keys = batch.flatMap(({ revision, sub, sizeBytes }) =>
      sizeBytes === 0 ? [] : [encodeRevisionKey(revision, sub, false)],
    );
    const values = keys.length === 0 ? [] : await (await backend()).getMany('revision', keys);
    let next = 0;
    for (const { key, revision, sizeBytes } of batch) {
      const stored = sizeBytes === 0 ? undefined : values[next++];
      assert(sizeBytes === 0 || stored !== undefined, 'a replay deletes no rows');
      yield { key, revision, value: stored && valueBuffer(decodeKeyValue(stored)) };
    }
  }
}

/**
 * Lets other work run, and throws if the signal has aborted. The replay shares its thread with the API server, and in
 * `keelson server` with the member.
 */
async function giveWay(signal: AbortSignal): Promise<void> {
  await nodeClock.turn();
  signal.throwIfAborted();
}

function* batchesOf<T extends Segment | Row>(items: Iterable<T>): Generator<readonly T[]> {
  let batch: T[] = [];
  let sizeBytes = 0;
  for (const item of items) {
    batch.push(item);
    sizeBytes += item.sizeBytes;
    if (sizeBytes < STEP_STORED_BYTES && batch.length < STEP.limit) continue;
    yield batch;
    [batch, sizeBytes] = [[], 0];
  }
  yield batch;
}
