import type { Index, Revision } from '../../base/brand.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Clock, DiskError } from '../../io/interfaces.ts';
import { EventType } from '../../proto/gen/etcd.ts';
import type { ConfChange, ConfState, Entry } from '../../raft/types.ts';
import type { Backend } from '../../storage/backend/backend.ts';
import type { Applied, Machine } from '../../storage/machine/machine.ts';
import { MVCC_LIMITS } from '../../storage/mvcc/limits.ts';
import type { EntryInput } from '../../storage/mvcc/loaded-values.ts';
import { pause } from '../clients/deadline.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import { AppliedIndex } from './applied-index.ts';
import { BackendWriter } from './backend-writer.ts';
import { EntryValues, type EntryValuesOptions } from './entry-values.ts';
import { fetchRevisions } from './fetch.ts';

export interface ReplicaOptions extends Omit<EntryValuesOptions, 'read'> {
  readonly clock: Clock;
  /** The last durable log index at startup. */
  readonly persisted: Index;
  /** See BackendWriterOptions. */
  readonly maxUnwrittenBytes: () => number;
  /** Called for every entry before the next is applied. It publishes the events, then responds to the proposer. */
  readonly onApplied: (applied: Applied, entry: Entry) => void;
  /** Called when a conf entry is applied, to pass the change to Raft. */
  readonly onConfChange: (change: ConfChange) => ConfState;
  /** Called after a batch of entries up to `index` is applied. */
  readonly onBatch: (index: Index) => void;
  readonly onWritten: (durationMs: number) => void;
  readonly onCompacted: (revision: Revision) => void;
  readonly onDamage: (error: DiskError) => void;
  readonly onFailure: (error: unknown) => void;
}

/** Observes every change of a replica's machine. Its methods must be quick and must not throw. */
export interface ReplicaFollower {
  /** Called when the machine has just applied `entry`. The entry's data must be copied to be retained. */
  applied(entry: Entry): void;
  /** Called when a snapshot has replaced the machine. */
  replaced(): void;
  /** Returns the name under which it has last stored entries, or ''. Peers find it in the member's status. */
  lastUpload?(): string;
  /** Returns the memory of the entries that it retains. */
  memoryBytes?(): number;
}

/** This member's copy of the store: the state machine, its backend, and the queue of entries to apply. */
export class Replica {
  readonly applied: AppliedIndex;
  readonly writer: BackendWriter;
  readonly #options: ReplicaOptions;
  readonly #valueOptions: EntryValuesOptions;
  #queue: Entry[] = [];
  #busy = false;
  #stopped = false;
  /** Set while no entry may be applied: on request, or after one has failed. Replacing the machine clears both. */
  #isHeld = false;
  #hasFailed = false;
  /** Counts the replacements. A run of an earlier one may still be waiting for its backend, and has no effect. */
  #generation = 0;
  /** Resolves when the compaction steps in progress are done. */
  #compacting: Promise<void> | undefined;
  /** Whether a caller waits for them. */
  #isCompactionAwaited = false;
  #compactedTo: Revision;
  #follower: ReplicaFollower | undefined;

  constructor(machine: Machine, backend: Backend, options: ReplicaOptions) {
    this.#compactedTo = machine.compactRevision;
    this.#options = options;
    this.applied = new AppliedIndex(machine.applied);
    this.writer = new BackendWriter(backend, machine, options);
    const read: EntryValuesOptions['read'] = (revisions) => fetchRevisions(this.writer, revisions);
    this.#valueOptions = { ...options, read };
  }

  /** It changes together with the backend, so that no caller combines one's index with the other's rows. */
  get machine(): Machine {
    return this.writer.machine;
  }

  /** The newest compact revision with no compaction steps left. A freshly restored machine has none left in memory. */
  get compactedTo(): Revision {
    return this.#compactedTo;
  }

  /** See `ReplicaFollower`. */
  get lastUpload(): string {
    return this.#follower?.lastUpload?.() ?? '';
  }

  /** Sets the one follower, which sees every change from now on. */
  follow(follower: ReplicaFollower | undefined): void {
    this.#follower = follower;
  }

  /** The memory that the follower holds. */
  get followerBytes(): number {
    return this.#follower?.memoryBytes?.() ?? 0;
  }

  /** Queues committed entries. Applying starts now or, if `later` is given, when it calls back. */
  push(entries: readonly Entry[], later?: (run: () => void) => void): void {
    for (const entry of entries) this.#queue.push(entry);
    if (this.#busy) return;
    this.#busy = true;
    const generation = this.#generation;
    if (later === undefined) void this.#run(generation);
    else later(() => void this.#run(generation));
  }

  /** Applies no more entries until `resume` or `replace`. */
  hold(): void {
    this.#isHeld = true;
  }

  resume(): void {
    this.#isHeld = false;
    this.push([]);
  }

  /**
   * Switches to the machine and backend that `load` returns, for a snapshot that covers everything applied so far. The
   * queued entries are dropped.
   */
  async replace(load: () => Promise<{ readonly machine: Machine; readonly backend: Backend }>): Promise<void> {
    this.#generation++;
    this.#queue = [];
    const machine = await this.writer.replace(load);
    this.#busy = this.#isHeld = this.#hasFailed = false;
    this.#compactedTo = machine.compactRevision;
    this.#follower?.replaced();
    this.applied.advance(machine.applied);
    this.compact();
  }

  /** Discards superseded revisions from the index in small steps until none remain. */
  compact(): void {
    if (!this.#stopped) this.#compacting ??= this.#compactAll();
  }

  /** Resolves when all compaction steps are done. They make no pauses meanwhile. */
  async compactedPhysically(): Promise<void> {
    this.#isCompactionAwaited = this.#compacting !== undefined;
    await this.#compacting;
    await this.writer.reached(this.machine.applied);
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    this.#queue = [];
    this.applied.failAll(new StoreError('STOPPED'));
    await this.writer.stop();
  }

  async #run(generation: number): Promise<void> {
    try {
      while (this.#queue.length > 0 && this.#mayApply(generation)) {
        const batch = this.#queue;
        this.#queue = [];
        await this.#applyAll(batch, generation);
      }
    } catch (error) {
      if (generation !== this.#generation) return;
      this.#hasFailed = true;
      this.#options.onFailure(error);
    }
    if (generation === this.#generation) this.#busy = false;
  }

  #mayApply(generation: number): boolean {
    return !this.#stopped && !this.#isHeld && !this.#hasFailed && generation === this.#generation;
  }

  async #applyAll(batch: readonly Entry[], generation: number): Promise<void> {
    const values = new EntryValues(this.machine, this.#valueOptions);
    // The keys that the entries of this turn delete, or undefined before its first entry.
    let turnKeys: number | undefined;
    let i = 0;
    while (i < batch.length && this.#mayApply(generation)) {
      const keys = this.machine.deletedKeys(batch[i] as Entry);
      if (turnKeys !== undefined && turnKeys + keys > MEMBER_LIMITS.turnDeletedKeys) {
        // The clients of the earlier entries get their responses first, and garbage can be collected.
        this.#report();
        await pause(this.#options.clock, 0);
        turnKeys = undefined;
        continue;
      }
      const input = this.writer.isFull ? this.writer.waitForCapacity() : values.prepare(batch, i);
      if (input instanceof Promise) {
        this.#report();
        await input;
      } else {
        this.#applyOne(batch[i++] as Entry, input);
        turnKeys = (turnKeys ?? 0) + keys;
      }
    }
    if (this.#stopped || generation !== this.#generation) return;
    if (i < batch.length) this.#queue = batch.slice(i).concat(this.#queue);
    this.#report();
  }

  #applyOne(entry: Entry, input: EntryInput): void {
    const { onApplied, onConfChange } = this.#options;
    const applied = this.machine.apply(entry, input);
    this.#follower?.applied(entry);
    const change = this.machine.confChange();
    if (change !== undefined) onConfChange(change);
    onApplied(applied, entry);
    const changes = applied.events.length + applied.omittedEvents;
    this.writer.applied(Math.max(entry.data.length, writtenBytesOf(applied)), changes);
    if (applied.outcome.type === 'compact' || applied.outcome.type === 'raised') this.compact();
  }

  #report(): void {
    const index = this.machine.applied;
    if (index === this.applied.index) return;
    this.applied.advance(index);
    this.#options.onBatch(index);
  }

  async #compactAll(): Promise<void> {
    try {
      while (!this.#stopped) {
        const machine = this.machine;
        const revision = machine.compactRevision;
        const isOwed = await this.#compactOnce(machine);
        if (this.#stopped || this.machine !== machine) continue;
        this.#compactedTo = revision;
        if (isOwed) this.#options.onCompacted(revision);
        if (machine.compactRevision === revision) break; // no newer compaction arrived meanwhile
      }
    } catch (error) {
      if (!this.#stopped) this.#options.onFailure(error);
    }
    this.#compacting = undefined;
    this.#isCompactionAwaited = false;
  }

  /** Runs all pending compaction steps. Returns false if there were none. */
  async #compactOnce(machine: Machine): Promise<boolean> {
    const { clock } = this.#options;
    let isOwed = false;
    // A compaction's own row is written before any of the deletes that it allows.
    await this.writer.reached(machine.applied);
    for (;;) {
      if (this.#stopped || this.machine !== machine) return isOwed;
      if (!machine.compactionStep(MEMBER_LIMITS.compactionBatchKeys)) return isOwed;
      isOwed = true;
      await (this.#isCompactionAwaited ? clock.turn() : pause(clock, MEMBER_LIMITS.compactionPauseMs));
    }
  }
}

/** Returns the memory of an entry's rows. With `ignore_value` or a deletion, that can far exceed the entry's own. */
function writtenBytesOf({ events, omittedEvents }: Applied): number {
  let bytes = omittedEvents * MVCC_LIMITS.tombstoneBytes;
  for (const { event } of events)
    bytes += (event.kv?.length ?? 0) + (event.type === EventType.PUT ? 0 : MVCC_LIMITS.tombstoneBytes);
  return bytes;
}
