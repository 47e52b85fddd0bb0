import { compareBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import { StoreError } from '../../base/store-error.ts';
import { type MemoryPlan, planMemory } from '../../io/memory-plan.ts';
import { applyAlone } from '../../member/apply/entry-values.ts';
import { assertIndexFits } from '../../member/memory-shares.ts';
import { decodeStateHashRow } from '../../proto/gen/command.ts';
import type { RangeRequest } from '../../proto/gen/etcd.ts';
import type { Entry } from '../../raft/types.ts';
import type { EntryWrites, Machine, RevisionPair } from '../../storage/machine/machine.ts';
import { indexBytesOf } from '../../storage/machine/memory-size.ts';
import { appliedRow, META, readApplied, stateHashRow } from '../../storage/machine/rows.ts';
import { StateHash } from '../../storage/machine/state-hash.ts';
import type { RangeResult } from '../../storage/mvcc/range.ts';
import { encodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import { type Archive, collect, type Timeline } from '../archive.ts';
import { ArchiveError, isDamage } from '../archive-error.ts';
import { byFirst } from '../chains.ts';
import { entryEnd, isCommand, readCommand, readMark, readWrites } from '../format/entries.ts';
import type { VerifiedChunk } from '../format/envelope.ts';
import { type Base, pointText, type Segment } from '../format/names.ts';
import { decodeRecord, decodeRows, isSameState, MARK_FIELDS, type Mark, markOf } from '../format/records.ts';
import { ARCHIVE_LIMITS } from '../limits.ts';
import type { Pieces } from '../object-store.ts';
import type { ReplayBackend } from './replay-space.ts';
import { RowState, started } from './row-state.ts';

export interface ReplayOptions {
  readonly archive: Archive;
  readonly timeline: Timeline;
  /** Receives the revisions of the base and of every replayed entry. */
  readonly backend: ReplayBackend;
  /**
   * Recomputes the state hash for every entry. Otherwise only the first entry of each chunk is hashed, which proves
   * that the chunk continues the history so far; the envelope protects the rest.
   */
  readonly hashesAll?: boolean;
  /** The process's limit. With one, the machine caches few values, and an index that does not fit is an error. */
  readonly memoryLimitBytes?: number | undefined;
  /** Called with the stored size of each piece that was processed. */
  readonly onBytes?: ((sizeBytes: number) => void) | undefined;
}

/** Ends a replay early. */
export interface Stop {
  /** Reports whether the entry that leads to `next` is beyond the target. */
  isBeyond(current: Mark, next: Mark): boolean;
}

const RECORDED = 'the state that the member recorded';

/**
 * Loads a base and adds the rows of archived entries, in memory that does not grow with the number of keys. Only an
 * entry that is stored as its command needs the state machine, which is then built from the rows so far.
 */
export class Replay {
  readonly state: RowState;
  /** The state reached so far. */
  mark: Mark;
  entries = 0;
  /** The number of hashes that a majority of the members had agreed on and the replay reproduced. */
  agreedHashes = 0;
  /** The segments that could not be used. */
  readonly damage: ArchiveError[] = [];
  readonly #options: ReplayOptions;
  readonly #plan: MemoryPlan;
  readonly #hash = new StateHash();
  /** The machine at `mark`, if one was built and no rows were added without it. */
  #machine: Machine | undefined;
  /** The last object that was read. */
  #name: string;

  private constructor(name: string, mark: Mark, state: RowState, options: ReplayOptions) {
    this.#name = name;
    this.mark = mark;
    this.state = state;
    this.#options = options;
    this.#plan = planMemory(options.memoryLimitBytes);
    this.#hash.restore(decodeStateHashRow(state.meta(META.stateHash) ?? EMPTY_BYTES));
  }

  get backend(): ReplayBackend {
    return this.#options.backend;
  }

  /** Loads a base. Errors: ArchiveError, DiskError. */
  static async from({ name }: Base, options: ReplayOptions): Promise<Replay> {
    const { archive, timeline, backend, onBytes } = options;
    const state = new RowState(backend);
    let mark: Mark | undefined;
    try {
      for await (const chunk of expanded(archive.verify(timeline, name, count(archive.store.get(name), onBytes)))) {
        if (mark === undefined) mark = decodeRecord(name, chunk, MARK_FIELDS);
        else state.add(decodeRows(name, chunk));
        await state.drain();
      }
    } finally {
      await state.flush();
    }
    const index = readApplied(state.meta(META.applied) ?? EMPTY_BYTES)?.index ?? 0;
    const replay = mark?.index === index ? new Replay(name, mark, state, options) : undefined;
    if (replay === undefined || replay.#hash.value !== replay.mark.hash)
      throw new ArchiveError('DAMAGED', `${name} is invalid: its rows are not the state that it names`);
    return replay;
  }

  /**
   * Applies the segments in order until `stop`, and reports whether it stopped there. Otherwise it ends where no usable
   * segment continues. Errors: ArchiveError other than damage to one segment; DiskError.
   */
  async run(segments: readonly Segment[], stop: Stop): Promise<boolean> {
    const { archive, timeline, onBytes } = this.#options;
    try {
      for await (const { segment, stored } of this.#download(segments)) {
        if (segment.first > this.mark.index + 1) return false;
        try {
          // A damaged segment adds no entry, so all of it is verified first.
          const [record, ...chunks] = await collect(
            archive.verify(timeline, segment.name, count(await stored, onBytes)),
          );
          await record?.expand();
          if (await this.#applySegment(segment, expanded(chunks), stop)) return true;
        } catch (error) {
          if (!isDamage(error)) throw error;
          this.damage.push(error);
        }
      }
      return false;
    } finally {
      this.#recordPosition();
      await this.state.flush();
    }
  }

  /** Returns the state machine at `mark`. It indexes every key. Errors: ArchiveError DIVERGED, DiskError. */
  async machine(): Promise<Machine> {
    if (this.#machine !== undefined) return this.#machine;
    this.#recordPosition();
    const invalid = (why: string): ArchiveError =>
      new ArchiveError('DIVERGED', `the rows at ${pointText(this.mark)}, in ${this.#name}, are invalid: ${why}`);
    const machine = await this.state.machine(this.#plan).catch((error: unknown) => {
      throw error instanceof StoreError && error.code !== 'INTERNAL' ? invalid(error.message) : error;
    });
    const built = markOf(machine, 0);
    if (!isSameState(this.mark, built) || (this.mark.keys ?? built.keys) !== built.keys)
      throw invalid(`they are not ${RECORDED}`);
    this.#machine = machine;
    return machine;
  }

  #recordPosition(): void {
    this.state.add([appliedRow(this.mark.index, this.mark.term), stateHashRow(this.#hash.toRow())]);
  }

  /** Yields the segments that may add entries, and downloads the next few meanwhile. They wait compressed. */
  async *#download(segments: readonly Segment[]) {
    const { store } = this.#options.archive;
    const ahead: { readonly segment: Segment; readonly stored: Promise<readonly Uint8Array[]> }[] = [];
    const isFull = (): boolean =>
      ahead.length >= ARCHIVE_LIMITS.prefetchSegments ||
      ahead.reduce((sum, { segment }) => sum + segment.sizeBytes, 0) >= ARCHIVE_LIMITS.prefetchBytes;
    for (const segment of byFirst(segments)) {
      if (segment.index <= this.mark.index || segment.first > segment.index) continue;
      ahead.push({ segment, stored: started(collect(store.get(segment.name))) });
      while (isFull()) yield* ahead.splice(0, 1);
    }
    yield* ahead;
  }

  async #applySegment({ name }: Segment, chunks: AsyncIterable<Buffer>, stop: Stop): Promise<boolean> {
    const { hashesAll = false } = this.#options;
    for await (const chunk of chunks) {
      let isLinked = false;
      for (let at = 0; at < chunk.length; at = entryEnd(chunk, at)) {
        const next = readMark(chunk, at);
        if (next.index === this.mark.index && !isSameState(next, this.mark))
          throw new ArchiveError('FOREIGN', `${name} is foreign: it belongs to another history of this cluster`);
        if (next.index <= this.mark.index) continue;
        if (stop.isBeyond(this.mark, next)) return true;
        let writes: EntryWrites;
        if (isCommand(chunk, at)) writes = await this.#execute(name, readCommand(chunk, at, next), next);
        else [writes, this.#machine] = [readWrites(name, chunk, at), undefined];
        this.#name = name;
        if (!writes.isHashed) this.#followRound(writes, next);
        else if (isLinked && !hashesAll) this.#hash.value = next.hash;
        else this.#hash.add(next.index, writes.rows, 0);
        if (next.hash !== this.#hash.value || next.index !== this.mark.index + 1) throw this.#diverged(name, RECORDED);
        this.state.add(writes.rows);
        this.mark = next;
        this.entries++;
        isLinked = true;
      }
      await this.state.drain();
    }
    return false;
  }

  /** Runs a command, and returns its writes. */
  async #execute(name: string, entry: Entry, next: Mark): Promise<EntryWrites> {
    const machine = this.#machine ?? (await this.machine());
    await applyAlone(machine, entry, (revisions) => this.values(revisions));
    assertIndexFits(this.#plan, indexBytesOf(machine.memory()));
    if (!isSameState(next, markOf(machine, 0))) throw this.#diverged(name, RECORDED);
    const writes = machine.lastWrites();
    if (entry.index % ARCHIVE_LIMITS.batchRows === 0) machine.takeWrites(); // frees the rows that it collected
    return writes;
  }

  /** Follows an entry of the members' hash comparison, and checks the majority's hash against the replay's own. */
  #followRound({ rows }: EntryWrites, next: Mark): void {
    const hash = this.#hash;
    const last = rows.at(-1);
    if (last?.op !== 'put' || last.space !== 'meta' || compareBytes(last.key, META.stateHash) !== 0) return;
    const round = decodeStateHashRow(last.value);
    if (round.mark === next.index) hash.setMark(next.index);
    if (round.isDecided && round.decided !== hash.own)
      throw this.#diverged(this.#name, 'the hash that a majority of the members agreed on');
    if (round.isDecided && hash.decided === undefined) this.agreedHashes++;
    hash.restore({ ...round, value: hash.value, own: hash.own });
  }

  #diverged(name: string, expected: string): ArchiveError {
    return new ArchiveError('DIVERGED', `replaying ${name} after ${pointText(this.mark)} does not give ${expected}`);
  }

  /** Reads a range at `mark`. Errors: those of `machine` and `values`; StoreError. */
  async range(request: RangeRequest): Promise<RangeResult> {
    let plan = (await this.machine()).range(request);
    while (plan.type === 'fetch') plan = plan.finish(await this.values(plan.revisions));
    if (plan.type === 'error') throw plan.error;
    return plan;
  }

  /** Returns the values that the machine lacks. A replay deletes no rows, so they all exist. Errors: ArchiveError DIVERGED. */
  async values(needs: readonly RevisionPair[]): Promise<readonly Uint8Array[]> {
    await this.state.flush();
    const keys = needs.map(({ main, sub }) => encodeRevisionKey(main, sub, false));
    return (await this.#options.backend.getMany('revision', keys)).map((value) => {
      if (value === undefined) throw new ArchiveError('DIVERGED', `a value is absent after ${pointText(this.mark)}`);
      return value;
    });
  }
}

/** Yields the content of chunks, while the next few are decompressed on other threads. */
async function* expanded(chunks: AsyncIterable<VerifiedChunk> | Iterable<VerifiedChunk>): AsyncGenerator<Buffer, void> {
  const ahead: Promise<Buffer>[] = [];
  for await (const { expand } of chunks) {
    ahead.push(started(expand()));
    if (ahead.length > ARCHIVE_LIMITS.chunksAhead) yield* ahead.splice(0, 1);
  }
  yield* ahead;
}

async function* count(pieces: Pieces, onBytes: ReplayOptions['onBytes']): AsyncGenerator<Uint8Array, void> {
  for await (const piece of pieces) {
    yield piece;
    onBytes?.(piece.length);
  }
}
