import { compareBytes, keyBehind } from '../../base/bytes.ts';
import { DiskError } from '../../io/interfaces.ts';
import type { Backend, BackendOp, BackendRow, Keyspace } from '../../storage/backend/backend.ts';
import { KEYSPACES } from '../../storage/backend/keyspaces.ts';
import { piecesOf } from '../../storage/backend/pieces.ts';
import type { BackendDirectory } from '../../storage/snapshots/backend-directory.ts';
import type { BackendWriter } from '../apply/backend-writer.ts';
import { pause } from '../clients/deadline.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import type { SweepOptions } from './sweep.ts';

export interface LiveCopyOptions extends SweepOptions {
  readonly writer: BackendWriter;
  readonly backends: BackendDirectory;
  /** Reports whether the disk still has space to go on. */
  readonly hasSpace: () => Promise<boolean>;
}

/**
 * Replaces the backend with a copy that omits the dead rows before `to`. Each live
 * row is written once, in order, and the old database is removed as a whole after its last reader. Writes continue, and
 * wait only briefly while the last few rows are copied. A crash leaves either the old backend or the new one.
 *
 * Returns the number of omitted rows, or undefined if the copy was abandoned: the member is stopping, a snapshot
 * replaced the state, the former backend is still being read, or the copy failed, ran out of space or could not catch up.
 * Errors: DiskError if it is unknown which backend is current. The member must stop.
 */
export async function moveToLiveCopy(options: LiveCopyOptions): Promise<number | undefined> {
  const { backends, writer } = options;
  const run = await beginCopy(options);
  if (run === undefined) return undefined;
  const { copy } = run;
  try {
    const isMoved =
      (await run.catchUp()) &&
      (await writer.move(async () => ((await run.finish()) && (await backends.adoptCopy(copy)) ? copy : undefined)));
    if (!isMoved) return undefined;
    backends.retireFormer();
    return run.leftBehind;
  } finally {
    await backends.abandonCopy(copy); // no effect if the copy was adopted
  }
}

async function beginCopy(options: LiveCopyOptions): Promise<LiveCopy | undefined> {
  const source = options.writer.backend;
  try {
    const copy = await options.backends.beginCopy();
    return copy && new LiveCopy({ source, copy }, options);
  } catch (error) {
    if (error instanceof DiskError) return undefined;
    throw error;
  }
}

class LiveCopy {
  readonly copy: Backend;
  readonly #source: Backend;
  readonly #options: LiveCopyOptions;
  /** Everything before this key is copied. */
  #from: Uint8Array = new Uint8Array(0);
  #isOutOfSpace = false;
  leftBehind = 0;

  constructor({ source, copy }: { readonly source: Backend; readonly copy: Backend }, options: LiveCopyOptions) {
    this.#source = source;
    this.copy = copy;
    this.#options = options;
  }

  /** Copies revisions until few are left. Returns false if that fails or the copy is abandoned. */
  catchUp(): Promise<boolean> {
    return isDone(async () => {
      for (let pass = 0; pass < MEMBER_LIMITS.copyPasses; pass++) {
        const copiedBytes = await this.#copyRevisions(this.#options.restShare);
        if (this.#isGivenUp) return false;
        if (copiedBytes <= MEMBER_LIMITS.copyLastBytes) return true;
      }
      return false;
    });
  }

  /** Copies the remainder, during which the source must not be written. Returns false if that fails. */
  finish(): Promise<boolean> {
    return isDone(async () => {
      await this.#copyRevisions(0);
      await this.#copyOthers();
      return !this.#isGivenUp;
    });
  }

  async #copyOthers(): Promise<void> {
    const view = this.#source.view();
    try {
      for (const space of KEYSPACES) {
        if (space === 'revision') continue;
        for await (const rows of piecesOf(view, space, this.#bounds)) await this.copy.write(putsOf(space, rows));
      }
    } finally {
      await view.close();
    }
  }

  get #isGivenUp(): boolean {
    const { isStopped, writer } = this.#options;
    return isStopped() || this.#isOutOfSpace || writer.backend !== this.#source;
  }

  get #bounds(): { readonly limit: number; readonly maxBytes: number } {
    return { limit: this.#options.sweepRows, maxBytes: MEMBER_LIMITS.sweepBytes };
  }

  /** Copies the revisions added since the last pass and returns their size in bytes. */
  async #copyRevisions(restShare: number): Promise<number> {
    const { clock, writer, to, hasSpace, onBytes } = this.#options;
    const view = this.#source.view({ isLive: true });
    let copiedBytes = 0;
    try {
      while (!this.#isGivenUp) {
        const startMs = clock.nowMs();
        const rows = await view.scan('revision', { from: this.#from, ...this.#bounds });
        const last = rows.at(-1);
        if (last === undefined) break;
        const kept = rows.filter(({ key, value }) => compareBytes(key, to) >= 0 || writer.machine.isWanted(key, value));
        this.#isOutOfSpace ||= !(await hasSpace());
        onBytes(rows.reduce((sum, { value }) => sum + value.length, 0));
        if (kept.length > 0) await this.copy.write(putsOf('revision', kept));
        this.leftBehind += rows.length - kept.length;
        for (const { key, value } of kept) copiedBytes += key.length + value.length;
        this.#from = keyBehind(last.key);
        if (restShare > 0) await pause(clock, Math.max(1, clock.nowMs() - startMs) * restShare);
      }
    } finally {
      await view.close();
    }
    return copiedBytes;
  }
}

/**
 * Runs `work` and returns false on a disk error. The current backend is unchanged, corruption in it is reported
 * elsewhere, and a permanent disk failure also shows up in the log.
 */
async function isDone(work: () => Promise<boolean>): Promise<boolean> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof DiskError) return false;
    throw error;
  }
}

function putsOf(space: Keyspace, rows: readonly BackendRow[]): readonly BackendOp[] {
  return rows.map(({ key, value }) => ({ op: 'put', space, key, value }));
}
