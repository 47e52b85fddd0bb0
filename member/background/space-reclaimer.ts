import type { Revision } from '../../base/brand.ts';
import { type Clock, DiskError } from '../../io/interfaces.ts';
import type { MemoryBudget } from '../../io/memory-budget.ts';
import type { BackendDirectory } from '../../storage/snapshots/backend-directory.ts';
import type { BackendWriter } from '../apply/backend-writer.ts';
import { pause } from '../clients/deadline.ts';
import type { MemberLimits } from '../config.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import type { MemberEvent } from '../observer.ts';
import { progressMeter } from '../progress.ts';
import { Sweep } from './sweep.ts';
import { type Piece, type SweptState, surveyExtents, worthSweeping } from './sweep-plan.ts';

export interface SpaceReclaimerOptions {
  readonly clock: Clock;
  readonly writer: BackendWriter;
  readonly backends: BackendDirectory;
  readonly limits: Pick<MemberLimits, 'sweepPieceBytes' | 'minFreeDiskBytes'>;
  /** Returns the free disk space, which is infinite if the system does not report it. */
  readonly freeBytes: () => Promise<number>;
  /** Returns the revision up to which rows may be deleted. See Checkpointer. */
  readonly beforeSweep: (revision: Revision, options: { readonly isExact: boolean }) => Promise<Revision>;
  readonly budget: Pick<MemoryBudget, 'passed'>;
  readonly onEvent: (event: MemberEvent) => void;
  readonly onFailure: (error: unknown) => void;
}

const ADVICE = 'enlarge the volume, or delete more keys and compact again';

/**
 * Frees the space of compacted revisions, whose rows stay in the backend until then. It sweeps the extents in which
 * that pays (`sweep-plan.ts`), and all of them if a client asks for it or the disk is nearly full.
 */
export class SpaceReclaimer {
  readonly #options: SpaceReclaimerOptions;
  /** The newest compact revision that is not processed yet, or 0. */
  #owed = 0;
  #busy: Promise<void> | undefined;
  #stopped = false;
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
      this.#start();
    });
  }

  /** Stops reclaiming and resolves when the piece in progress has finished. */
  async stop(): Promise<void> {
    this.#stopped = true;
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
    const { onFailure } = this.#options;
    try {
      while (this.#owed > 0 && !this.#stopped) {
        const revision = this.#owed as Revision;
        const waiting = this.#waiting;
        this.#owed = 0;
        this.#waiting = [];
        try {
          await this.#reclaim(revision, waiting.length > 0);
        } finally {
          this.#release(waiting);
        }
      }
    } catch (error) {
      this.#owed = 0;
      this.#releaseAll();
      // CLOSED means that a snapshot replaced the backend, and the new one has no deleted data. CORRUPT is reported
      // elsewhere.
      if (!(error instanceof DiskError && (error.code === 'CLOSED' || error.code === 'CORRUPT'))) onFailure(error);
    }
  }

  async #reclaim(revision: Revision, isAskedFor: boolean): Promise<void> {
    const { clock, writer, backends, limits, freeBytes, beforeSweep, onEvent } = this.#options;
    await writer.replaced();
    const state = { backend: backends.backend, machine: writer.machine };
    const isExact = isAskedFor || (await freeBytes()) < 2 * limits.minFreeDiskBytes;
    const choose = async (through: number): Promise<readonly Piece[]> => {
      await state.backend.seal();
      const extents = await surveyExtents(state, through, clock);
      return isExact ? extents : worthSweeping(extents);
    };
    if (!isExact && !mayHaveGarbage(state)) return;
    let extents = await choose(revision);
    if (extents.length === 0) return;
    const through = await beforeSweep(revision, { isExact });
    if (through < revision) extents = await choose(through);
    const startMs = clock.nowMs();
    let rows = 0;
    for (;;) {
      const pace = this.#pacer(state, { extents, rests: !isExact });
      const sweep = new Sweep(state, {
        through,
        pieceBytes: limits.sweepPieceBytes,
        freeBytes,
        withoutWrites: (work) => writer.standAside(work),
        pace,
        onRead: (bytes) => this.#options.budget.passed(bytes),
        isStopped: () => this.#stopped,
      });
      const neededBytes = await sweep.run(extents);
      rows += sweep.rows;
      if (this.#stopped) return;
      if (neededBytes > 0 && sweep.rows === 0) onEvent({ type: 'spaceNotReclaimed', neededBytes, advice: ADVICE });
      if (neededBytes === 0 || sweep.rows === 0) break;
      extents = await choose(through); // the freed space may be enough for those that did not fit
    }
    if (rows > 0) onEvent({ type: 'storeSwept', revision: through, rows, durationMs: clock.nowMs() - startMs });
  }

  /** Returns a sweep's `pace`, which reports the progress, rests, and waits for the backend's readers. */
  #pacer(
    { backend }: SweptState,
    { extents, rests }: { readonly extents: readonly Piece[]; readonly rests: boolean },
  ): (doneBytes: number) => Promise<void> {
    const { clock, onEvent } = this.#options;
    const totalBytes = extents.reduce((sum, { storedBytes }) => sum + storedBytes, 0);
    const onBytes = progressMeter(clock, (doneBytes) => onEvent({ type: 'storeSweeping', doneBytes, totalBytes }));
    let sinceMs = clock.nowMs();
    return async (doneBytes) => {
      onBytes(doneBytes);
      const restMs = (clock.nowMs() - sinceMs) * MEMBER_LIMITS.sweepRestShare;
      if (rests) await pause(clock, Math.min(restMs, MEMBER_LIMITS.sweepWaitMs));
      await this.#untilUnread(backend, { totalBytes, isPatient: rests });
      sinceMs = clock.nowMs();
    };
  }

  /**
   * A snapshot or a base pins the files that it reads, so a sweep beside it would add to the disk and free nothing.
   * Only a waiting client justifies that, and only on a disk with ample space.
   */
  async #untilUnread(
    backend: SweptState['backend'],
    { totalBytes, isPatient }: { readonly totalBytes: number; readonly isPatient: boolean },
  ): Promise<void> {
    const { clock, freeBytes, limits } = this.#options;
    const isHurried = async (): Promise<boolean> =>
      (!isPatient || this.#waiting.length > 0) && (await freeBytes()) > 2 * (totalBytes + limits.minFreeDiskBytes);
    let isUnread = false;
    const unread = backend.unread().then(() => {
      isUnread = true;
    });
    unread.catch(() => undefined); // the race may not be reached
    while (!isUnread && !this.#stopped && !(await isHurried()))
      await Promise.race([unread, pause(clock, MEMBER_LIMITS.sweepWaitMs)]);
  }

  #release(waiting: readonly (() => void)[]): void {
    for (const resolve of waiting) resolve();
  }

  #releaseAll(): void {
    this.#release(this.#waiting);
    this.#waiting = [];
  }
}

/** Reports whether a survey of the extents could find enough. The estimate includes the history that is not compacted. */
function mayHaveGarbage({ backend, machine }: SweptState): boolean {
  const deadBytes = backend.packKeys.totalBytes - machine.size().liveBytes;
  return deadBytes >= MEMBER_LIMITS.minReclaimBytes || backend.extents().some(({ hasGarbage }) => hasGarbage);
}
