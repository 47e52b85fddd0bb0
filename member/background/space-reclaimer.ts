import type { Revision } from '../../base/brand.ts';
import { type Clock, DiskError } from '../../io/interfaces.ts';
import type { Backend } from '../../storage/backend/backend.ts';
import { encodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import type { BackendDirectory } from '../../storage/snapshots/backend-directory.ts';
import type { BackendWriter } from '../apply/backend-writer.ts';
import type { MemberLimits } from '../config.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import type { MemberEvent } from '../observer.ts';
import { progressMeter } from '../progress.ts';
import { moveToLiveCopy } from './live-copy.ts';
import { divideRevisions } from './revision-pieces.ts';
import { Sweep } from './sweep.ts';

export interface SpaceReclaimerOptions {
  readonly clock: Clock;
  readonly writer: BackendWriter;
  readonly backends: BackendDirectory;
  readonly limits: Pick<MemberLimits, 'sweepRows' | 'copyFromBytes' | 'minFreeDiskBytes'>;
  /** Returns the free disk space, which is infinite if the system does not report it. */
  readonly freeBytes: () => Promise<number>;
  /** Called before rows up to `revision` are deleted in place. */
  readonly beforeSweep: (revision: Revision) => Promise<void>;
  readonly onEvent: (event: MemberEvent) => void;
  readonly onFailure: (error: unknown) => void;
}

const ADVICE = 'enlarge the volume, or delete more keys and compact again';

/**
 * Makes the backend free the space of compacted revisions. A log-structured database does that by itself only while it
 * is being written, and a store that was just emptied is often idle. Reclaiming runs only if the gain justifies
 * rewriting the rest, in pieces, and for a limited fraction of the time. Writes continue meanwhile.
 *
 * After a compaction, the dead rows still exist. They are left out of a copy (`live-copy.ts`), or deleted in place if
 * the backend is small or the disk has no space for a copy (`sweep.ts`).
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

  /** Called when the machine has finished compacting at `revision`. */
  compacted(revision: Revision): void {
    this.#owed = Math.max(this.#owed, revision);
    this.#start();
  }

  /** Like `compacted`, but resolves when the backend has no dead rows left or the reclaimer is stopped. */
  swept(revision: Revision): Promise<void> {
    if (this.#stopped || revision === 0) return Promise.resolve();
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
    const { clock, writer, limits, onEvent } = this.#options;
    const { backend, machine } = writer; // read together, so that they match
    if (this.#stopped) return;
    const to = encodeRevisionKey(revision + 1, 0, false);
    const totalBytes = await backend.storedBytes('revision', { to });
    const isTight = !(await this.#hasRoomToRewrite(backend, to));
    const deadBytes = totalBytes - machine.size().liveBytes;
    const isShort = (await this.#options.freeBytes()) < 2 * limits.minFreeDiskBytes;
    if (!isAskedFor && !isShort && !isWorth(deadBytes, totalBytes)) return;
    const startMs = clock.nowMs();
    const options = {
      clock,
      to,
      sweepRows: limits.sweepRows,
      restShare: isAskedFor || isShort ? MEMBER_LIMITS.awaitedSweepRestShare : MEMBER_LIMITS.sweepRestShare,
      isStopped: () => this.#stopped,
      onBytes: progressMeter(clock, (doneBytes) => onEvent({ type: 'storeSweeping', doneBytes, totalBytes })),
    };
    const hasSpace = async (): Promise<boolean> => (await this.#options.freeBytes()) > 2 * limits.minFreeDiskBytes;
    const isCopied = !isTight && totalBytes >= limits.copyFromBytes;
    const copied = isCopied ? await moveToLiveCopy({ ...this.#options, ...options, hasSpace }) : undefined;
    const rows = copied ?? (await this.#sweep(new Sweep({ backend, machine }, options), revision, { to }));
    if (!this.#stopped) onEvent({ type: 'storeSwept', revision, rows, durationMs: clock.nowMs() - startMs });
  }

  /** Deletes the dead rows in place, and returns their number. */
  async #sweep(sweep: Sweep, revision: Revision, { to }: { readonly to: Uint8Array }): Promise<number> {
    const { writer, beforeSweep, freeBytes, onEvent } = this.#options;
    await beforeSweep(revision);
    if (await this.#hasRoomToRewrite(writer.backend, to)) await sweep.all();
    else {
      const neededBytes = await sweep.byExtents({ freeBytes, withoutWrites: (work) => writer.standAside(work) });
      if (neededBytes > 0) onEvent({ type: 'spaceNotReclaimed', neededBytes, advice: ADVICE });
    }
    return sweep.rows;
  }

  /** Reports whether the disk has space for a second copy of the rows that stay, and for concurrent writes. */
  async #hasRoomToRewrite(backend: Backend, to: Uint8Array): Promise<boolean> {
    const { writer, limits } = this.#options;
    const [{ totalBytes }, laterBytes] = await Promise.all([
      backend.size(),
      backend.storedBytes('revision', { from: to }),
    ]);
    const keptBytes = Math.min(totalBytes, writer.machine.size().liveBytes + laterBytes);
    return (await this.#options.freeBytes()) > keptBytes * MEMBER_LIMITS.copySpaceFactor + 2 * limits.minFreeDiskBytes;
  }

  async #reclaim(revision: Revision): Promise<void> {
    const { clock, writer, onEvent } = this.#options;
    if (this.#stopped) return;
    const { backend, machine } = writer;
    const range = { to: encodeRevisionKey(revision + 1, 0, false) };
    let storedBytes = await backend.storedBytes('revision', range);
    if (!isWorth(storedBytes - machine.size().liveBytes, storedBytes)) return;
    if (!(await this.#hasRoomToRewrite(backend, range.to))) return;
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
    if (!this.#stopped) onEvent({ type: 'spaceReclaimed', revision, durationMs: clock.nowMs() - startMs });
  }

  /** Reclaims once, in pieces sized by the sorted bytes only, because one table file may refer to all blob files. */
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
