import type { Index } from '../../base/brand.ts';
import { StoreError } from '../../base/store-error.ts';
import { type Clock, DiskError } from '../../io/interfaces.ts';
import type { Backend, BackendSize } from '../../storage/backend/backend.ts';
import type { Machine, RevisionPair } from '../../storage/machine/machine.ts';
import { encodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import { AppliedIndex } from './applied-index.ts';

export interface BackendWriterOptions {
  readonly clock: Clock;
  /** Lowers the limit of that name in MEMBER_LIMITS. */
  readonly maxUnwrittenBytes?: () => number;
  /** Called after a batch is written and `writtenIndex` has advanced. */
  readonly onWritten: (durationMs: number) => void;
  /** Called when a row that must exist is missing. */
  readonly onDamage: (error: DiskError) => void;
  /** Called when a write fails. */
  readonly onFailure: (error: unknown) => void;
}

/**
 * Writes the machine's applied state to the backend in sequential batches, each with its applied index. Few are synced.
 * Invariant: the backend is never ahead of the durable local log (`persisted`), so a restart finds every entry after
 * the backend's applied index in the log. Those entries are bounded: by `maxUnwritten*` until they are written, and
 * then by `maxUnsynced*`.
 */
export class BackendWriter {
  readonly #options: BackendWriterOptions;
  readonly #written: AppliedIndex;
  #backend: Backend;
  #machine: Machine;
  #persisted: Index;
  /** The store's revision at `writtenIndex`. */
  #writtenRevision: number;
  #inProgress: Promise<void> | undefined;
  /** The operations of the unwritten entries. */
  #unwrittenOps = 0;
  #unwrittenBytes = 0;
  /** The operations and bytes of the entries in the batches since the last sync. */
  #unsynced = { ops: 0, bytes: 0 };
  #waitingForCapacity: (() => void)[] = [];
  /** Settles when a snapshot has replaced the backend. */
  #replacing: Promise<void> | undefined;
  #stopped = false;
  /** Whether a write has failed. No more are made to that backend. */
  #hasFailed = false;
  #isAside = false;
  #size: BackendSize = { totalBytes: 0, liveBytes: 0 };
  /** The highest index that a caller waits for. */
  #demanded = 0;
  /** Cancels the pause before the next batch; undefined if there is no pause. */
  #cancelPause: (() => void) | undefined;
  #pausedSinceMs = 0;
  /** The number of rows that `readRevisions` has returned. */
  readRows = 0;

  constructor(backend: Backend, machine: Machine, options: BackendWriterOptions & { readonly persisted: Index }) {
    this.#options = options;
    this.#backend = backend;
    this.#machine = machine;
    this.#persisted = options.persisted;
    this.#writtenRevision = machine.revision;
    this.#written = new AppliedIndex(machine.applied);
  }

  /** The last index written to the backend. It may not be synced. */
  get writtenIndex(): Index {
    return this.#written.index;
  }

  /** The current backend. It changes when a snapshot is installed. */
  get backend(): Backend {
    return this.#backend;
  }

  /** Returns the backend's size, or the last known size while it is being replaced. */
  async size(): Promise<BackendSize> {
    if (this.#replacing === undefined) this.#size = await this.#backend.size();
    return this.#size;
  }

  /** The machine whose rows are in `backend`. A snapshot replaces both together. */
  get machine(): Machine {
    return this.#machine;
  }

  /** Whether the backend is so far behind that applying must wait for `waitForCapacity`. */
  get isFull(): boolean {
    const maxBytes = Math.min(MEMBER_LIMITS.maxUnwrittenBytes, this.#options.maxUnwrittenBytes?.() ?? Infinity);
    return this.#unwrittenOps > MEMBER_LIMITS.maxUnwrittenOps || this.#unwrittenBytes > maxBytes;
  }

  /** Resolves when the backend is no longer too far behind. */
  waitForCapacity(): Promise<void> {
    if (!this.isFull) return Promise.resolve();
    return new Promise((resolve) => {
      this.#waitingForCapacity.push(resolve);
      this.#hurry();
    });
  }

  /**
   * Records that an entry was applied. A large deletion counts as `maxUnsyncedOps`, so it is synced at once, but later
   * entries do not wait for that.
   */
  applied(entryBytes: number, changedKeys: number): void {
    this.#unwrittenOps += Math.min(Math.max(1, changedKeys), MEMBER_LIMITS.maxUnsyncedOps);
    this.#unwrittenBytes += entryBytes;
    // Encoding the rows of a large deletion takes long, so its client gets the response first.
    if (changedKeys > MEMBER_LIMITS.turnDeletedKeys) this.#startAfter(0);
    else this.#startIfWorthIt();
  }

  /** Makes everything up to `writtenIndex` durable. Errors: DiskError. */
  sync(): Promise<void> {
    // Later batches are queued behind the sync, so they never add to the ones that it covers.
    this.#unsynced = { ops: 0, bytes: 0 };
    return this.#backend.sync();
  }

  /** Records that the local log is durable up to `index`. */
  persisted(index: Index): void {
    if (index <= this.#persisted) return;
    this.#persisted = index;
    this.#start();
  }

  /** Records that entries from `first` on are being overwritten, and so are no longer durable. */
  appending(first: Index): void {
    if (first <= this.#persisted) this.#persisted = (first - 1) as Index;
  }

  /** Resolves when no replacement of the backend is in progress. */
  async replaced(): Promise<void> {
    await this.#replacing;
  }

  /** Resolves when `index` is written. Errors: STOPPED. */
  reached(index: Index): Promise<void> {
    if (index > this.#written.index) {
      this.#demanded = Math.max(this.#demanded, index);
      this.#hurry();
    }
    return this.#written.reached(index);
  }

  /**
   * Returns the rows of `pairs`, which the machine has named at the compact revision `plannedAt`. It first waits for
   * those that are not written yet. Errors: COMPACTED if one was compacted in the meantime; STOPPED; DiskError.
   */
  async readRevisions(pairs: readonly RevisionPair[], plannedAt: number): Promise<readonly Uint8Array[]> {
    if (pairs.some(({ main }) => main > this.#writtenRevision)) await this.reached(this.#machine.applied);
    while (this.#replacing !== undefined) await this.#replacing;
    const backend = this.#backend;
    const keys = pairs.map(({ main, sub }) => encodeRevisionKey(main, sub, false));
    const rows = await backend.getMany('revision', keys).catch((error: unknown) => {
      if (this.#backend !== backend || this.#replacing !== undefined) return undefined;
      throw this.#stopped ? new StoreError('STOPPED') : error;
    });
    if (rows === undefined) return this.readRevisions(pairs, plannedAt); // a snapshot closed the backend meanwhile
    this.readRows += rows.length;
    return rows.map((row, i) => {
      if (row === undefined) throw this.#missing(pairs[i]?.main ?? 0, plannedAt);
      return row;
    });
  }

  /** Returns the error for a missing revision. Unless a later compaction covers it, that can only be corruption. */
  #missing(revision: number, plannedAt: number): Error {
    const { compactRevision } = this.#machine;
    if (compactRevision > plannedAt && revision <= compactRevision)
      return new StoreError('COMPACTED', undefined, { compactRevision });
    const error = new DiskError('CORRUPT', 'backend', `revision ${revision} is missing`);
    this.#options.onDamage(error);
    return error;
  }

  /**
   * Switches to the machine and backend that `load` returns, which must be synced up to `machine.applied`. Reads and
   * writes are held while `load` runs.
   */
  async replace(load: () => Promise<{ readonly machine: Machine; readonly backend: Backend }>): Promise<Machine> {
    while (this.#replacing !== undefined) await this.#replacing;
    let release = (): void => undefined;
    this.#replacing = new Promise((resolve) => {
      release = resolve;
    });
    await this.#inProgress;
    const { machine, backend } = await load();
    this.#hasFailed = false;
    this.#backend = backend;
    this.#machine = machine;
    this.#writtenRevision = machine.revision;
    this.#unwrittenOps = 0;
    this.#unwrittenBytes = 0;
    this.#unsynced = { ops: 0, bytes: 0 };
    this.#persisted = Math.max(this.#persisted, machine.applied) as Index;
    this.#replacing = undefined;
    release();
    this.#settle(machine.applied);
    return machine;
  }

  /** Writes no batch while `work` runs. Reads continue. Calls must not overlap. */
  async standAside(work: () => Promise<void>): Promise<void> {
    this.#isAside = true;
    try {
      await this.#inProgress;
      await work();
    } finally {
      this.#isAside = false;
      this.#start();
    }
  }

  /** Stops writing and resolves when the write in progress has finished. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#cancelPause?.();
    this.#written.failAll(new StoreError('STOPPED'));
    await this.#inProgress;
  }

  /** Ends the pause and starts the next batch, because a caller is waiting. */
  #hurry(): void {
    this.#cancelPause?.();
    this.#cancelPause = undefined;
    this.#start();
  }

  /** Starts a batch. During a pause, does so only if enough has accumulated. */
  #startIfWorthIt(): void {
    if (this.#cancelPause === undefined) this.#start();
    else if (this.#hasBatch()) this.#hurry();
  }

  /** Reports whether a full batch has accumulated and the minimum pause has passed. */
  #hasBatch(): boolean {
    const { backendBatchOps, backendBatchBytes, backendLeastPauseMs } = MEMBER_LIMITS;
    if (this.#unwrittenOps < backendBatchOps && this.#unwrittenBytes < backendBatchBytes) return false;
    return this.#options.clock.nowMs() - this.#pausedSinceMs >= backendLeastPauseMs;
  }

  /** Pauses so that writes accumulate. Each batch has a fixed cost, and no client waits for it. */
  #pause(): void {
    if (this.#stopped || this.#demanded > this.#written.index || this.#waitingForCapacity.length > 0) {
      this.#start();
      return;
    }
    this.#startAfter(MEMBER_LIMITS.backendPauseMs);
  }

  #startAfter(pauseMs: number): void {
    this.#cancelPause?.();
    this.#pausedSinceMs = this.#options.clock.nowMs();
    this.#cancelPause = this.#options.clock.after(pauseMs, () => this.#hurry());
  }

  #start(): void {
    if (
      this.#inProgress !== undefined ||
      this.#cancelPause !== undefined ||
      this.#replacing !== undefined ||
      this.#isAside ||
      this.#hasFailed ||
      this.#stopped ||
      this.#machine.applied > this.#persisted
    )
      return;
    if (this.#machine.applied === this.#written.index) return;
    this.#inProgress = this.#writeOnce().finally(() => {
      this.#inProgress = undefined;
      this.#pause();
    });
  }

  async #writeOnce(): Promise<void> {
    const { clock, onWritten, onFailure } = this.#options;
    const { applied: index, revision } = this.#machine;
    const ops = this.#machine.takeWrites();
    const appliedOps = this.#unwrittenOps;
    const bytes = this.#unwrittenBytes;
    const startMs = clock.nowMs();
    try {
      await this.#backend.write(ops, { sync: this.#countUnsynced(appliedOps, bytes) });
      this.#unwrittenOps -= appliedOps;
      this.#unwrittenBytes -= bytes;
      this.#writtenRevision = revision;
      this.#settle(index);
      onWritten(clock.nowMs() - startMs);
    } catch (error) {
      this.#hasFailed = true;
      onFailure(error);
    }
  }

  /** Counts a batch, and reports whether it must be synced. */
  #countUnsynced(ops: number, bytes: number): boolean {
    const sum = { ops: this.#unsynced.ops + ops, bytes: this.#unsynced.bytes + bytes };
    const mustSync = sum.ops >= MEMBER_LIMITS.maxUnsyncedOps || sum.bytes >= MEMBER_LIMITS.maxUnsyncedBytes;
    this.#unsynced = mustSync ? { ops: 0, bytes: 0 } : sum;
    return mustSync;
  }

  #settle(index: Index): void {
    if (index > this.#written.index) this.#written.advance(index);
    if (this.isFull) return;
    const waiting = this.#waitingForCapacity;
    this.#waitingForCapacity = [];
    for (const resolve of waiting) resolve();
  }
}
