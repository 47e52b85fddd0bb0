import type { Index, Revision } from '../../base/brand.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { messageOf } from '../../base/error-message.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Applied, Checkpoint, CheckpointOf } from '../../storage/machine/machine.ts';
import { indexBytesOf } from '../../storage/machine/memory-size.ts';
import { deadlineOf, pause, withDeadline } from '../clients/deadline.ts';
import { MEMBER_LIMITS, MEMORY_LIMITS } from '../limits.ts';
import type { LocalMember } from '../local-member.ts';
import { freeBytesAt } from '../member-io.ts';
import type { MemberEvent } from '../observer.ts';
import { CheckpointFile, removeCheckpoint } from '../start/checkpoint.ts';
import { damageMarkPath, markDamaged } from '../start/marks.ts';
import type { OpenedMember } from '../start/opened-member.ts';

/**
 * Saves the index from time to time and at a clean stop, so that a start reads only the later rows. Entries are applied
 * meanwhile. Invariant: none of those rows is deleted from a packed backend, because the start would miss a tombstone
 * among them.
 */
export class Checkpointer {
  readonly #member: LocalMember;
  readonly #opened: OpenedMember;
  readonly #onEvent: (event: MemberEvent) => void;
  /** The checkpoint on disk, and the number of its backend. */
  #saved: (CheckpointOf & { readonly backendNumber: number }) | undefined;
  /** What the rows since that checkpoint cost a start. */
  #laterBytes: number;
  #backendNumber: number;
  #restUntilMs = 0;
  #turn: Promise<unknown> = Promise.resolve();
  /** The number of calls that are queued in `#turn` or running. */
  #turns = 0;
  /** The index that is being written. */
  #frozen: Checkpoint | undefined;
  /** Why that must not be completed. */
  #abandoned: StoreError | undefined;
  #isStopping = false;
  #isDamaged = false;

  constructor(member: LocalMember, opened: OpenedMember, onEvent: (event: MemberEvent) => void) {
    this.#member = member;
    this.#opened = opened;
    this.#onEvent = onEvent;
    this.#backendNumber = opened.backends.number;
    this.#saved = opened.loaded.checkpoint && { ...opened.loaded.checkpoint, backendNumber: this.#backendNumber };
    this.#laterBytes = opened.loaded.bytes + opened.loaded.rows * MEMBER_LIMITS.checkpointRowBytes;
  }

  get isSaving(): boolean {
    return this.#turns > 0;
  }

  /** The memory that the checkpoint in progress holds. */
  get memoryBytes(): number {
    return this.#frozen?.undoBytes() ?? 0;
  }

  applied({ events, omittedEvents }: Applied): void {
    this.#laterBytes += omittedEvents * MEMBER_LIMITS.checkpointRowBytes;
    for (const { event } of events) this.#laterBytes += (event.kv?.length ?? 0) + MEMBER_LIMITS.checkpointRowBytes;
  }

  tick(): void {
    const { machine, limits, io } = this.#member;
    this.#limitMemory();
    if (this.isSaving || this.#isDamaged || io.clock.nowMs() < this.#restUntilMs) return;
    if (this.#backendNumber !== this.#opened.backends.number) {
      // A snapshot or a copy has replaced the backend, so a start would read all rows.
      this.#backendNumber = this.#opened.backends.number;
      const { keys, liveBytes } = machine.size();
      this.#laterBytes = Math.max(this.#laterBytes, liveBytes + keys * MEMBER_LIMITS.checkpointRowBytes);
    }
    if (this.#laterBytes < Math.max(limits.checkpointEveryBytes, indexBytesOf(machine.memory()))) return;
    void this.#serially(() => this.#save());
  }

  /**
   * Returns the revision up to which rows may be deleted from the present backend, at most `revision`. It saves the
   * index only if the rows that the checkpoint protects are as large as that, or if all of them are needed
   * (`isExact`). Only a stop limits the latter. Errors: DiskError.
   */
  async beforeSweep(revision: Revision, { isExact }: { readonly isExact: boolean }): Promise<Revision> {
    const isDue = (): boolean =>
      this.#sweepable() < revision && (isExact || this.#laterBytes >= indexBytesOf(this.#member.machine.memory()));
    if (isDue()) {
      await this.#serially(async () => {
        if (!isDue() || (this.#isWorthwhile && (await this.#save())) || this.#isStopping) return;
        await removeCheckpoint(this.#member.io.disk, this.#member.config.dataDir);
        this.#saved = undefined;
        this.#backendNumber = 0; // the next tick counts all rows again
      });
    }
    return Math.min(revision, this.#sweepable()) as Revision;
  }

  /** Returns the revision of the oldest checkpoint that a start could use. A later one has all compacted revisions. */
  #sweepable(): number {
    const saved = this.#saved?.backendNumber === this.#opened.backends.number ? this.#saved : undefined;
    return (saved ?? this.#frozen)?.revision ?? Number.POSITIVE_INFINITY;
  }

  #limitMemory(): void {
    if (this.memoryBytes <= MEMBER_LIMITS.checkpointUndoShare * this.#member.budget.plan.callBytes) return;
    this.#abandoned = new StoreError('UNKNOWN', 'the keys changed faster than the disk could save their index');
    this.#frozen?.release();
  }

  /** Makes the next start read all rows, so that it finds the damage. If that fails, the next run finds it again. */
  damaged(): void {
    if (this.#isDamaged) return;
    this.#isDamaged = true;
    const { io, config } = this.#member;
    void this.#serially(() => removeCheckpoint(io.disk, config.dataDir)).catch(() => undefined);
  }

  /** Called when the damaged backend is replaced. If its mark stays, the next start repairs the member again. */
  repaired(): void {
    this.#isDamaged = false;
    const { io, config } = this.#member;
    void this.#serially(() => io.disk.removeTree(damageMarkPath(config))).catch(() => undefined);
  }

  /** Makes the next start distrust the backend. From the other rows, it could not detect that one is missing. */
  rowMissing(reason: string): void {
    const { io, config } = this.#member;
    if (!this.#isDamaged) void this.#serially(() => markDamaged(io.disk, config, reason)).catch(() => undefined);
  }

  /** Abandons the checkpoint in progress, and begins no other before `stop`. */
  interrupt(): void {
    this.#isStopping = true;
    this.#abandoned = new StoreError('STOPPED');
  }

  /** Lets the backend of a stopping member catch up for a checkpoint. `isDriven` resolves when no more entries come. */
  async settle(isDriven: Promise<void>): Promise<void> {
    if (!this.#isWorthwhile) return;
    await isDriven;
    const { machine, replica, io } = this.#member;
    const written = replica.writer.reached(machine.applied).catch(() => undefined);
    await Promise.race([written, pause(io.clock, MEMBER_LIMITS.checkpointWaitMs)]);
  }

  /** Resolves when nothing is being written. With `saves`, it saves the index of the stopped replica if that is worthwhile. */
  stop({ saves }: { readonly saves: boolean }): Promise<void> {
    return this.#serially(async () => {
      const { machine, replica } = this.#member;
      const isCurrent =
        this.#saved?.applied === machine.applied && this.#saved.backendNumber === this.#opened.backends.number;
      const isWritten = replica.writer.writtenIndex === machine.applied;
      if (saves && this.#isWorthwhile && isWritten && !isCurrent) await this.#save({ isLast: true });
    });
  }

  get #isWorthwhile(): boolean {
    const { keys, liveBytes } = this.#member.machine.size();
    return keys >= this.#member.limits.checkpointKeys || liveBytes >= MEMBER_LIMITS.checkpointStopBytes;
  }

  #serially<T>(work: () => Promise<T>): Promise<T> {
    this.#turns++;
    const done = this.#turn.then(work).finally(() => this.#turns--);
    this.#turn = done.catch(() => undefined);
    return done;
  }

  /** Writes a checkpoint, and reports whether it did. A failure is only logged. */
  async #save({ isLast = false } = {}): Promise<boolean> {
    const { io, config, fenced } = this.#member;
    if (this.#isDamaged || fenced !== undefined || (this.#isStopping && !isLast)) return false;
    this.#abandoned = undefined;
    let file: CheckpointFile | undefined;
    try {
      await this.#assertSpace();
      file = await CheckpointFile.create(io.disk, config.dataDir);
      return await this.#write(file, { isLast });
    } catch (error) {
      this.#restUntilMs = Math.max(this.#restUntilMs, io.clock.nowMs() + MEMBER_LIMITS.checkpointRetryMs);
      if (!(error instanceof StoreError && error.code === 'STOPPED'))
        this.#onEvent({ type: 'checkpointFailed', reason: messageOf(error) });
      return false;
    } finally {
      this.#frozen?.release();
      this.#frozen = undefined;
      await file?.close();
    }
  }

  async #assertSpace(): Promise<void> {
    const { io, config, machine, limits } = this.#member;
    const freeBytes = await freeBytesAt(io, config.dataDir);
    const memory = machine.memory();
    if (freeBytes < 2 * (indexBytesOf(memory) + memory.spare + limits.minFreeDiskBytes))
      throw new StoreError('NO_SPACE', 'the disk has too little free space for it');
  }

  async #write(file: CheckpointFile, { isLast }: { readonly isLast: boolean }): Promise<boolean> {
    const { io, replica, budget } = this.#member;
    const { backends, identity } = this.#opened;
    const startMs = io.clock.nowMs();
    while (replica.writer.machine.repackStep(MEMORY_LIMITS.repackKeys)) await pause(io.clock, 0);
    const { machine, backend } = replica.writer;
    if (backend !== backends.backend) return false;
    const checkpoint = machine.checkpoint();
    this.#frozen = checkpoint;
    const backendNumber = backends.number;
    const coveredBytes = this.#laterBytes;
    const written = replica.writer.reached(checkpoint.applied as Index);
    written.catch(() => undefined); // awaited later
    const deadline = deadlineOf(io.clock, undefined, MEMBER_LIMITS.checkpointWriteMs);
    const late = (): StoreError => new StoreError('UNKNOWN', `it took more than ${MEMBER_LIMITS.checkpointWriteMs} ms`);
    for (const block of checkpoint.blocks) {
      if (isLast) await withDeadline(io.clock, deadline, file.add(block), late);
      else await file.add(block).then(() => file.syncSome());
      budget.passed(block.length);
      if (this.#abandoned !== undefined) throw this.#abandoned;
      if (backend !== backends.backend) return false;
    }
    await written;
    await file.add(backend.packKeys?.save() ?? EMPTY_BYTES);
    // A checkpoint that is ahead of its backend after a crash would be useless.
    await backend.sync();
    await file.commit({ ...identity, backendNumber }, checkpoint);
    const { applied, appliedTerm, revision, compactRevision } = checkpoint;
    this.#saved = { applied, appliedTerm, revision, compactRevision, backendNumber };
    this.#laterBytes -= coveredBytes;
    const durationMs = io.clock.nowMs() - startMs;
    this.#restUntilMs = io.clock.nowMs() + durationMs * MEMBER_LIMITS.checkpointRestShare;
    this.#onEvent({ type: 'checkpointSaved', revision, bytes: file.sizeBytes, durationMs });
    return true;
  }
}
