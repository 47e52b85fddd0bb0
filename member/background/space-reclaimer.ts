import type { Revision } from '../../base/brand.ts';
import { keyBehind } from '../../base/bytes.ts';
import { type Clock, DiskError } from '../../io/interfaces.ts';
import type { Backend, BackendOp } from '../../storage/backend/backend.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import { encodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import type { BackendDirectory } from '../../storage/snapshots/backend-directory.ts';
import type { BackendWriter } from '../apply/backend-writer.ts';
import { pause } from '../clients/deadline.ts';
import type { MemberLimits } from '../config.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import { moveToLiveCopy } from './live-copy.ts';
import { divideRevisions } from './revision-pieces.ts';

export interface SpaceReclaimerOptions {
  readonly clock: Clock;
  readonly writer: BackendWriter;
  readonly backends: BackendDirectory;
  readonly limits: Pick<MemberLimits, 'sweepRows' | 'copyFromBytes' | 'minFreeDiskBytes'>;
  /** Returns the free disk space, or undefined if the system does not report it. */
  readonly freeBytes: () => Promise<number | undefined>;
  /** Called after the dead rows up to `revision` were deleted in bulk. */
  readonly onSwept: (revision: Revision, swept: { readonly rows: number; readonly durationMs: number }) => void;
  /** Called after the backend has reclaimed space up to `revision`. */
  readonly onReclaimed: (revision: Revision, durationMs: number) => void;
  readonly onFailure: (error: unknown) => void;
}

/**
 * Makes the backend free the space of compacted revisions. A log-structured database does that by itself only while it
 * is being written, and a store that was just emptied is often idle. Reclaiming runs only if the gain justifies
 * rewriting the rest, in pieces, and for a limited fraction of the time. Writes continue meanwhile.
 *
 * In a packed backend the dead rows still exist, so they are first found and deleted in key order. After a crash, a row
 * is therefore missing only if all earlier dead rows are too, and no key reappears because its tombstone is gone.
 */
export class SpaceReclaimer {
  readonly #options: SpaceReclaimerOptions;
  /** The newest compact revision that is not processed yet, or 0. */
  #owed = 0;
  #busy: Promise<void> | undefined;
  #stopped = false;
  /** Ends the pause after a run. */
  #wake: (() => void) | undefined;
  /** Callers waiting for the dead rows to be deleted, however small the gain. */
  #waiting: (() => void)[] = [];

  constructor(options: SpaceReclaimerOptions) {
    this.#options = options;
  }

  /**
   * Called when the machine has finished compacting at `revision`. Its deletes are queued for the backend or, in a
   * packed backend, must be found there.
   */
  compacted(revision: Revision): void {
    this.#owed = Math.max(this.#owed, revision);
    this.#start();
  }

  /** Like `compacted`, but resolves when the backend has no dead rows left or the reclaimer is stopped. */
  swept(revision: Revision): Promise<void> {
    if (this.#stopped || revision === 0 || !this.#options.writer.backend.isPacked) return Promise.resolve();
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      this.#owed = Math.max(this.#owed, revision);
      this.#wake?.();
      this.#start();
    });
  }

  /** Stops reclaiming and resolves when the piece in progress has finished. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#wake?.();
    await this.#busy;
    this.#releaseAll();
  }

  #start(): void {
    if (this.#stopped) return;
    this.#busy ??= this.#run().finally(() => {
      this.#busy = undefined;
      if (this.#owed > 0) this.#start(); // requested just as the run ended
    });
  }

  async #run(): Promise<void> {
    const { clock, onFailure } = this.#options;
    try {
      while (this.#owed > 0 && !this.#stopped) {
        const revision = this.#owed as Revision;
        const waiting = this.#waiting;
        this.#owed = 0;
        this.#waiting = [];
        try {
          await this.#sweepIfWorth(revision, waiting.length > 0);
        } finally {
          this.#release(waiting);
        }
        const startMs = clock.nowMs();
        await this.#reclaim(revision);
        if (this.#waiting.length === 0) await this.#rest((clock.nowMs() - startMs) * MEMBER_LIMITS.reclaimRestShare);
      }
    } catch (error) {
      this.#owed = 0;
      this.#releaseAll();
      // CLOSED means that a snapshot replaced the backend, and the new one has no deleted data. CORRUPT is reported
      // elsewhere.
      if (!(error instanceof DiskError && (error.code === 'CLOSED' || error.code === 'CORRUPT'))) onFailure(error);
    }
  }

  /** Deletes the dead rows if that is worthwhile or a caller is waiting (`isAskedFor`). */
  async #sweepIfWorth(revision: Revision, isAskedFor: boolean): Promise<void> {
    const { clock, writer, limits, onSwept } = this.#options;
    const { backend, machine } = writer; // read together, so that they match
    if (!backend.isPacked || this.#stopped) return;
    const to = encodeRevisionKey(revision + 1, 0, false);
    const storedBytes = await backend.storedBytes('revision', { to });
    if (!isAskedFor && !isWorth(storedBytes - machine.size().liveBytes, storedBytes)) return;
    const startMs = clock.nowMs();
    const restShare = isAskedFor ? MEMBER_LIMITS.awaitedSweepRestShare : MEMBER_LIMITS.sweepRestShare;
    const copied = (await this.#isToBeCopied(storedBytes))
      ? await moveToLiveCopy(to, { ...this.#options, ...limits, restShare, isStopped: () => this.#stopped })
      : undefined;
    const rows = copied ?? (await this.#sweep(backend, machine, { to, restShare }));
    if (!this.#stopped) onSwept(revision, { rows, durationMs: clock.nowMs() - startMs });
  }

  /** Reports whether to copy instead of sweep. The disk needs space for both backends and for concurrent writes. */
  async #isToBeCopied(storedBytes: number): Promise<boolean> {
    const { limits, freeBytes } = this.#options;
    if (storedBytes < limits.copyFromBytes) return false;
    const free = (await freeBytes()) ?? Number.POSITIVE_INFINITY;
    return free > storedBytes * MEMBER_LIMITS.copySpaceFactor + 2 * limits.minFreeDiskBytes;
  }

  async #reclaim(revision: Revision): Promise<void> {
    const { clock, writer, onReclaimed } = this.#options;
    while (writer.isDeleting && !this.#stopped) await pause(clock, MEMBER_LIMITS.compactionPauseMs);
    if (this.#stopped) return;
    const { backend, machine } = writer;
    const range = { to: encodeRevisionKey(revision + 1, 0, false) };
    let storedBytes = await backend.storedBytes('revision', range);
    if (!isWorth(storedBytes - machine.size().liveBytes, storedBytes)) return;
    const startMs = clock.nowMs();
    let wonBytes: number;
    do {
      await this.#reclaimOnce(backend, revision);
      const leftBytes = await backend.storedBytes('revision', range);
      wonBytes = storedBytes - leftBytes;
      storedBytes = leftBytes;
    } while (
      !this.#stopped &&
      wonBytes >= MEMBER_LIMITS.minReclaimBytes &&
      isWorth(storedBytes - machine.size().liveBytes, storedBytes)
    );
    if (!this.#stopped) onReclaimed(revision, clock.nowMs() - startMs);
  }

  /**
   * Reclaims once, in pieces sized by the sorted bytes only. Blob files do not count, as each piece rewrites a quarter
   * of them.
   */
  async #reclaimOnce(backend: Backend, revision: Revision): Promise<void> {
    const { sortedBytes } = await backend.size();
    const count = Math.ceil(sortedBytes / MEMBER_LIMITS.reclaimPieceBytes);
    const ends = await divideRevisions(backend, { end: revision + 1, count, pause: () => this.#rest(1) });
    for (const [i, end] of ends.entries()) {
      if (this.#stopped) return;
      const range = { from: encodeRevisionKey(ends[i - 1] ?? 0, 0, false), to: encodeRevisionKey(end, 0, false) };
      await backend.reclaim('revision', range);
    }
  }

  /** Deletes the dead rows before `to` and returns their number. */
  async #sweep(
    backend: Backend,
    machine: Machine,
    { to, restShare }: { readonly to: Uint8Array; readonly restShare: number },
  ): Promise<number> {
    const { clock, limits } = this.#options;
    const bounds = { to, limit: limits.sweepRows, maxBytes: MEMBER_LIMITS.sweepBytes };
    const view = backend.view();
    let count = 0;
    try {
      let from: Uint8Array = new Uint8Array(0);
      while (!this.#stopped) {
        const startMs = clock.nowMs();
        const rows = await view.scan('revision', { from, ...bounds });
        const last = rows.at(-1);
        if (last === undefined) break;
        const deletes = rows
          .filter(({ key, value }) => !machine.isWanted(key, value))
          .map(({ key }): BackendOp => ({ op: 'delete', space: 'revision', key }));
        if (deletes.length > 0) await backend.write(deletes);
        count += deletes.length;
        from = keyBehind(last.key);
        await pause(clock, Math.max(1, clock.nowMs() - startMs) * restShare);
      }
    } finally {
      await view.close();
    }
    return count;
  }

  #release(waiting: readonly (() => void)[]): void {
    for (const resolve of waiting) resolve();
  }

  #releaseAll(): void {
    this.#release(this.#waiting);
    this.#waiting = [];
  }

  async #rest(durationMs: number): Promise<void> {
    if (this.#stopped || durationMs <= 0) return;
    await new Promise<void>((resolve) => {
      const cancel = this.#options.clock.after(durationMs, resolve);
      this.#wake = () => {
        cancel();
        resolve();
      };
    });
    this.#wake = undefined;
  }
}

/**
 * Reports whether reclaiming is worthwhile. Callers subtract all live bytes, even those above the compact revision,
 * which errs towards reclaiming too rarely.
 */
function isWorth(deadBytes: number, storedBytes: number): boolean {
  return deadBytes >= MEMBER_LIMITS.minReclaimBytes && deadBytes >= MEMBER_LIMITS.minReclaimShare * storedBytes;
}
