import type { Index } from '../../base/brand.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { messageOf } from '../../base/error-message.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Applied, CheckpointOf } from '../../storage/machine/machine.ts';
import { indexBytesOf } from '../../storage/machine/memory-size.ts';
import { deadlineOf, pause, withDeadline } from '../clients/deadline.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import type { LocalMember } from '../local-member.ts';
import { freeBytesAt } from '../member-io.ts';
import type { MemberEvent } from '../observer.ts';
import { CheckpointFile, removeCheckpoint } from '../start/checkpoint.ts';
import { markDamaged } from '../start/marks.ts';
import type { OpenedMember } from '../start/startup.ts';

/**
 * Saves the index from time to time and at a clean stop, so that a start reads only the later rows. Invariant: none of
 * those rows is deleted from a packed backend, because the start would miss a tombstone among them.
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
  #isSaving = false;
  #isDamaged = false;

  constructor(member: LocalMember, opened: OpenedMember, onEvent: (event: MemberEvent) => void) {
    this.#member = member;
    this.#opened = opened;
    this.#onEvent = onEvent;
    this.#backendNumber = opened.backends.number;
    this.#saved = opened.loaded.checkpoint && { ...opened.loaded.checkpoint, backendNumber: this.#backendNumber };
    this.#laterBytes = opened.loaded.bytes + opened.loaded.rows * MEMBER_LIMITS.checkpointRowBytes;
  }

  applied({ events }: Applied): void {
    for (const { event } of events) this.#laterBytes += (event.kv?.length ?? 0) + MEMBER_LIMITS.checkpointRowBytes;
  }

  tick(): void {
    const { machine, limits, io } = this.#member;
    if (this.#isSaving || this.#isDamaged || io.clock.nowMs() < this.#restUntilMs) return;
    if (this.#backendNumber !== this.#opened.backends.number) {
      // A snapshot or a copy has replaced the backend, so a start would read all rows.
      this.#backendNumber = this.#opened.backends.number;
      const { keys, liveBytes } = machine.size();
      this.#laterBytes = Math.max(this.#laterBytes, liveBytes + keys * MEMBER_LIMITS.checkpointRowBytes);
    }
    if (this.#laterBytes < Math.max(limits.checkpointEveryBytes, indexBytesOf(machine.memory()))) return;
    this.#isSaving = true;
    void this.#serially(() => this.#save(MEMBER_LIMITS.checkpointPauseMs)).finally(() => {
      this.#isSaving = false;
    });
  }

  /** Resolves when rows up to `revision` may be deleted from the backend. Errors: DiskError. */
  beforeSweep(revision: number): Promise<void> {
    return this.#serially(async () => {
      if (this.#saved === undefined || this.#saved.revision >= revision) return;
      if (this.#isWorthwhile && (await this.#save(MEMBER_LIMITS.checkpointPauseMs))) return;
      await removeCheckpoint(this.#member.io.disk, this.#member.config.dataDir);
      this.#saved = undefined;
      this.#backendNumber = 0; // the next tick counts all rows again
    });
  }

  /** Makes the next start read all rows, so that it finds the damage. If that fails, the next run finds it again. */
  damaged(): void {
    if (this.#isDamaged) return;
    this.#isDamaged = true;
    const { io, config } = this.#member;
    void this.#serially(() => removeCheckpoint(io.disk, config.dataDir)).catch(() => undefined);
  }

  /** Makes the next start distrust the backend. From the other rows, it could not detect that one is missing. */
  rowMissing(reason: string): void {
    const { io, config } = this.#member;
    if (!this.#isDamaged) void this.#serially(() => markDamaged(io.disk, config, reason)).catch(() => undefined);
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
      if (saves && this.#isWorthwhile && isWritten && !isCurrent) await this.#save(MEMBER_LIMITS.checkpointWriteMs);
    });
  }

  get #isWorthwhile(): boolean {
    const { keys, liveBytes } = this.#member.machine.size();
    return keys >= this.#member.limits.checkpointKeys || liveBytes >= MEMBER_LIMITS.checkpointStopBytes;
  }

  #serially<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#turn.then(work);
    this.#turn = done.catch(() => undefined);
    return done;
  }

  /** Writes a checkpoint, and reports whether it did. A failure is only logged. */
  async #save(maxPauseMs: number): Promise<boolean> {
    const { io, config, fenced } = this.#member;
    if (this.#isDamaged || fenced !== undefined) return false;
    let file: CheckpointFile | undefined;
    try {
      await this.#assertSpace();
      file = await CheckpointFile.create(io.disk, config.dataDir);
      return await this.#write(file, maxPauseMs);
    } catch (error) {
      this.#restUntilMs = Math.max(this.#restUntilMs, io.clock.nowMs() + MEMBER_LIMITS.checkpointRetryMs);
      if (!(error instanceof StoreError && error.code === 'STOPPED'))
        this.#onEvent({ type: 'checkpointFailed', reason: messageOf(error) });
      return false;
    } finally {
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

  async #write(file: CheckpointFile, maxPauseMs: number): Promise<boolean> {
    const { io, replica } = this.#member;
    const { backends, identity } = this.#opened;
    const { machine, backend } = replica.writer;
    if (backend !== backends.backend) return false;
    const checkpoint = machine.checkpoint();
    const backendNumber = backends.number;
    const coveredBytes = this.#laterBytes;
    const startMs = io.clock.nowMs();
    const written = replica.writer.reached(checkpoint.applied as Index);
    written.catch(() => undefined); // awaited later
    await replica.whilePaused(async () => {
      const deadline = deadlineOf(io.clock, undefined, maxPauseMs);
      const late = (): StoreError => new StoreError('UNKNOWN', `it took more than ${maxPauseMs} ms`);
      for (const block of checkpoint.blocks) await withDeadline(io.clock, deadline, file.add(block), late);
    });
    const pausedMs = io.clock.nowMs() - startMs;
    this.#restUntilMs = io.clock.nowMs() + pausedMs * MEMBER_LIMITS.checkpointRestShare;
    await written;
    await file.add(backend.packKeys?.save() ?? EMPTY_BYTES);
    // A checkpoint that is ahead of its backend after a crash would be useless.
    await backend.sync();
    await file.commit({ ...identity, backendNumber }, checkpoint);
    const { applied, appliedTerm, revision, compactRevision } = checkpoint;
    this.#saved = { applied, appliedTerm, revision, compactRevision, backendNumber };
    this.#laterBytes -= coveredBytes;
    this.#onEvent({ type: 'checkpointSaved', revision, bytes: file.sizeBytes, pausedMs });
    return true;
  }
}
