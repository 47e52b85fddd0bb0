import { StoreError } from '../../base/store-error.ts';
import type { Backend, BackendOp } from '../../storage/backend/backend.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import { beginRestore } from '../../storage/machine/restore.ts';
import { encodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import type { Archive, Timeline } from '../archive.ts';
import { ArchiveError, isDamage } from '../archive-error.ts';
import { byFirst } from '../chains.ts';
import { type Base, pointText, type Segment } from '../format/names.ts';
import {
  decodeRecord,
  decodeRows,
  entryEnd,
  isSameState,
  MARK_FIELDS,
  type Mark,
  markOf,
  readEntry,
  readMark,
} from '../format/records.ts';
import { ARCHIVE_LIMITS } from '../limits.ts';

export interface ReplayOptions {
  readonly archive: Archive;
  readonly timeline: Timeline;
  /** Receives the rows of the base and of every replayed entry. */
  readonly backend: Backend;
  /** Selects the writes that reach the backend; all by default. It must keep the revisions. */
  readonly keeps?: (op: BackendOp) => boolean;
  /** Called with the number of bytes after each piece that was processed. */
  readonly onBytes?: ((sizeBytes: number) => void) | undefined;
}

/** Ends a replay early. */
export interface Stop {
  /** Reports whether the entry that leads to `next` is beyond the target. */
  isBeyond(current: Mark, next: Mark): boolean;
}

/** Rebuilds a state machine from a base and applies archived entries, checking its hash after each one. */
export class Replay {
  readonly machine: Machine;
  /** The state reached so far. */
  mark: Mark;
  entries = 0;
  /** The number of hashes that a majority of the members had agreed on and the replay reproduced. */
  agreedHashes = 0;
  /** The segments that could not be used. */
  readonly damage: ArchiveError[] = [];
  readonly #options: ReplayOptions;
  #agreedMark: number;
  #writing: Promise<void> = Promise.resolve();

  private constructor(machine: Machine, mark: Mark, options: ReplayOptions) {
    this.machine = machine;
    this.mark = mark;
    this.#options = options;
    this.#agreedMark = machine.stateHash.decided === undefined ? 0 : machine.stateHash.mark;
  }

  /** Loads a base. Errors: ArchiveError, DiskError. */
  static async from({ name }: Base, options: ReplayOptions): Promise<Replay> {
    const { archive, timeline, backend, keeps = () => true, onBytes } = options;
    const restore = beginRestore();
    let mark: Mark | undefined;
    let writing = Promise.resolve();
    try {
      for await (const chunk of archive.read(timeline, name)) {
        if (mark === undefined) {
          mark = decodeRecord(name, chunk, MARK_FIELDS);
          continue;
        }
        const rows = decodeRows(name, chunk);
        for (const { space, key, value } of rows) restore.row(space, key, value);
        await writing;
        writing = started(backend.write(rows.filter(keeps)));
        onBytes?.(chunk.length);
      }
    } catch (error) {
      throw error instanceof StoreError ? new ArchiveError('DAMAGED', `${name} is invalid: ${error.message}`) : error;
    } finally {
      await writing;
    }
    const machine = restore.finish();
    if (mark === undefined || !isSameState(mark, markOf(machine, 0)))
      throw new ArchiveError('DAMAGED', `${name} is invalid: its rows are not the state that it names`);
    return new Replay(machine, mark, options);
  }

  /**
   * Applies the segments in order until `stop`, and reports whether it stopped there. Otherwise it ends where no usable
   * segment continues. Errors: ArchiveError other than damage to one segment; DiskError.
   */
  async run(segments: readonly Segment[], stop: Stop): Promise<boolean> {
    try {
      for await (const { segment, chunks } of this.#download(segments)) {
        if (segment.first > this.mark.index + 1) return false;
        try {
          if (await this.#applySegment(segment, await chunks, stop)) return true;
        } catch (error) {
          if (!isDamage(error)) throw error;
          this.damage.push(error);
        }
      }
      return false;
    } finally {
      await this.#write();
      await this.#writing;
    }
  }

  /** Yields the segments that may add entries, and downloads the next few meanwhile. */
  async *#download(segments: readonly Segment[]) {
    const { archive, timeline } = this.#options;
    const ahead: { readonly segment: Segment; readonly chunks: Promise<readonly Buffer[]> }[] = [];
    const isFull = (): boolean =>
      ahead.length >= ARCHIVE_LIMITS.prefetchSegments ||
      ahead.reduce((sum, { segment }) => sum + segment.sizeBytes, 0) >= ARCHIVE_LIMITS.prefetchBytes;
    for (const segment of byFirst(segments)) {
      if (segment.index <= this.mark.index || segment.first > segment.index) continue;
      ahead.push({ segment, chunks: started(archive.readAll(timeline, segment.name)) });
      while (isFull()) yield* ahead.splice(0, 1);
    }
    yield* ahead;
  }

  async #applySegment({ name }: Segment, [, ...chunks]: readonly Buffer[], stop: Stop): Promise<boolean> {
    const { machine } = this;
    for (const chunk of chunks) {
      for (let at = 0; at < chunk.length; at = entryEnd(chunk, at)) {
        const next = readMark(chunk, at);
        if (next.index === this.mark.index && !isSameState(next, this.mark))
          throw new ArchiveError('FOREIGN', `${name} is foreign: it belongs to another history of this cluster`);
        if (next.index <= this.mark.index) continue;
        if (stop.isBeyond(this.mark, next)) return true;
        const entry = readEntry(chunk, at, next);
        const needs = machine.needs(entry);
        const { diverged } = machine.apply(entry, needs.length === 0 ? [] : await this.#oldValues(needs));
        if (diverged !== undefined) throw this.#diverged(name, 'the hash that a majority of the members agreed on');
        if (!isSameState(next, markOf(machine, 0))) throw this.#diverged(name, 'the state that the member recorded');
        this.#reached(next);
      }
      await this.#write();
      this.#options.onBytes?.(chunk.length);
    }
    return false;
  }

  #reached(mark: Mark): void {
    this.mark = mark;
    this.entries++;
    const { stateHash } = this.machine;
    if (stateHash.decided === undefined || stateHash.mark === this.#agreedMark) return;
    this.#agreedMark = stateHash.mark;
    this.agreedHashes++;
  }

  #diverged(name: string, expected: string): ArchiveError {
    return new ArchiveError('DIVERGED', `replaying ${name} after ${pointText(this.mark)} does not give ${expected}`);
  }

  /** Returns the superseded values that a transaction reads. A replay deletes no rows, so they all exist. */
  async #oldValues(needs: ReturnType<Machine['needs']>): Promise<readonly Uint8Array[]> {
    await this.#write();
    await this.#writing;
    const keys = needs.map(({ main, sub }) => encodeRevisionKey(main, sub, false));
    return (await this.#options.backend.getMany('revision', keys)).map((value) => {
      if (value === undefined) throw new ArchiveError('DIVERGED', `a value is absent after ${pointText(this.mark)}`);
      return value;
    });
  }

  /** Starts writing the applied changes, after the previous write has finished. */
  async #write(): Promise<void> {
    const { backend, keeps = () => true } = this.#options;
    await this.#writing;
    this.#writing = started(backend.write(this.machine.takeWrites().filter(keeps)));
  }
}

/** Marks a promise that is awaited later, or never, so that its rejection is not reported as unhandled. */
function started<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => undefined);
  return promise;
}
