import { join } from 'node:path';
import type { Index } from '../../base/brand.ts';
import { messageOf } from '../../base/error-message.ts';
import type { Clock, Disk, DiskFile } from '../../io/interfaces.ts';
import type { Entry, HardState, SnapshotMeta } from '../../raft/types.ts';
import { sizeOfFrame } from './frame.ts';
import { WAL_LIMITS } from './limits.ts';
import { LogTail } from './log-tail.ts';
import { segmentName } from './prologue.ts';
import { sizeOfRecords, type WalRecords } from './records.ts';
import {
  prepareSegmentFile,
  Scratch,
  type Segment,
  type SegmentOptions,
  startSegment,
  successorOf,
} from './segment.ts';
import type { Spans } from './spans.ts';
import type { Wal } from './wal.ts';
import { WalError } from './wal-error.ts';

/** Options of a WAL. */
export interface WalOptions {
  readonly segmentBytes?: number;
  readonly allocateStepBytes?: number;
  /** Called after each durable write or fdatasync with its duration and the number of appends that it covered. */
  readonly observer?: WalObserver;
}

export interface WalObserver {
  readonly clock: Clock;
  synced(durationMs: number, appends: number): void;
  /** Called when a write round, including its sync, begins; `ended` is called when it completes or fails. */
  began?(): void;
  ended?(): void;
}

/** A complete segment that is still kept. */
export interface SealedSegment {
  readonly sequence: number;
  readonly maxIndex: number;
}

/** The state from which the writer resumes. */
export interface WalState {
  readonly metadata: Uint8Array;
  readonly hardState: HardState;
  readonly snapshot: SnapshotMeta;
  readonly entries: readonly Entry[];
  readonly sealed: readonly SealedSegment[];
  readonly spans: Spans;
  /** Whether the last segment contains only its head. */
  readonly isFresh: boolean;
}

interface Pending {
  readonly records: WalRecords;
  /** The size including the frame; 0 if this only waits for a sync. */
  readonly frameBytes: number;
  readonly sync: boolean;
  /** The log's last index once this is written. */
  readonly lastIndex: number;
  readonly resolve: () => void;
  readonly reject: (error: WalError) => void;
}

/**
 * A WAL stored as a sequence of segments. A single loop takes all queued appends, writes them together and covers them
 * with one fdatasync. Appends that arrive meanwhile form the next round.
 *
 * Invariants: appends reach the file in call order, and a segment gets a successor only when it is fully durable. After
 * a disk failure nothing more is written, because the kernel may have dropped the dirty pages and a second fsync would
 * not report it.
 */
export class SegmentedWal implements Wal {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #options: SegmentOptions;
  readonly #observer: WalObserver | undefined;
  readonly #metadata: Uint8Array;
  readonly #tail: LogTail;
  readonly #sealed: SealedSegment[];
  readonly #spans: Spans;
  #segment: Segment;
  #next: Promise<DiskFile> | undefined;

  #queue: Pending[] = [];
  #queuedBytes = 0;
  #draining: Promise<void> | undefined;
  #releasing: Promise<void> = Promise.resolve();
  #failure: WalError | undefined;
  #closing: Promise<void> | undefined;

  /** A commit index update that no caller waits for. It is written with the next append. */
  #deferred: HardState | undefined;

  /** The latest written state, which the head of the next segment must repeat. */
  #hardState: HardState;
  #snapshot: SnapshotMeta;
  #lastIndex: number;
  /** Whether the current segment contains only its head. */
  #isFresh: boolean;

  constructor(disk: Disk, directory: string, segment: Segment, state: WalState, options: WalOptions) {
    this.#disk = disk;
    this.#directory = directory;
    this.#options = segmentOptions(options);
    this.#observer = options.observer;
    this.#segment = segment;
    this.#metadata = state.metadata;
    this.#hardState = state.hardState;
    this.#snapshot = state.snapshot;
    this.#sealed = [...state.sealed];
    this.#spans = state.spans;
    this.#isFresh = state.isFresh;
    this.#tail = new LogTail(state.snapshot.index, state.entries);
    this.#lastIndex = this.#tail.lastIndex;
  }

  append(records: Parameters<Wal['append']>[0], options: { readonly sync: boolean }): Promise<void> {
    const { hardState = this.#deferred, entries = [], snapshot } = records;
    const kept: WalRecords = { hardState, entries, snapshot };
    const bodyBytes = sizeOfRecords(kept);
    const refusal = this.#refusal(kept, bodyBytes);
    if (refusal !== undefined) return Promise.reject(refusal);
    const isDeferred = !options.sync && entries.length === 0 && snapshot === undefined;
    this.#deferred = isDeferred ? hardState : undefined;
    if (isDeferred) return Promise.resolve();
    this.#tail.add(entries, snapshot);
    return this.#enqueue(kept, { frameBytes: bodyBytes === 0 ? 0 : sizeOfFrame(kept), sync: options.sync });
  }

  read(from: Index): Promise<readonly Entry[]> {
    return this.#spans.read(this.#disk, this.#directory, from);
  }

  bytesBetween(after: number, upTo: number): number {
    return this.#spans.bytesBetween(after, upTo);
  }

  async releaseTo(index: Index): Promise<void> {
    const released = this.#releasing.then(() => this.#release(index));
    this.#releasing = released.catch(() => undefined);
    await released;
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  /** Returns the reason to reject an append, if any. */
  #refusal(records: WalRecords, bodyBytes: number): WalError | undefined {
    if (this.#failure !== undefined) return this.#failure;
    if (this.#closing !== undefined) return new WalError('CLOSED', 'the log is closed');
    if (bodyBytes > WAL_LIMITS.maxAppendBytes) {
      return new WalError(
        'TOO_LARGE',
        `an append of ${bodyBytes} bytes is over the limit of ${WAL_LIMITS.maxAppendBytes}`,
      );
    }
    const isFull =
      this.#queuedBytes + bodyBytes > WAL_LIMITS.maxQueuedBytes || this.#queue.length >= WAL_LIMITS.maxQueuedAppends;
    if (isFull) return new WalError('QUEUE_FULL', `${this.#queue.length} appends are waiting for the disk`);
    if (!this.#tail.accepts(records.entries ?? [], records.snapshot)) {
      const [first] = records.entries ?? [];
      return new WalError(
        'GAP',
        `entries from ${first?.index} on do not follow the log's last index ${this.#tail.lastIndex}`,
      );
    }
    return undefined;
  }

  #enqueue(
    records: WalRecords,
    { frameBytes, sync }: { readonly frameBytes: number; readonly sync: boolean },
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#queue.push({ records, frameBytes, sync, lastIndex: this.#tail.lastIndex, resolve, reject });
      this.#queuedBytes += frameBytes;
      this.#draining ??= this.#drain();
    });
  }

  async #drain(): Promise<void> {
    await Promise.resolve(); // batch the appends of the same event loop turn
    while (this.#queue.length > 0 && this.#failure === undefined) {
      const batch = this.#takeBatch();
      try {
        this.#observer?.began?.();
        await this.#writeBatch(batch);
      } catch (error) {
        this.#fail(error, batch);
        break;
      } finally {
        this.#observer?.ended?.();
      }
      for (const pending of batch) pending.resolve();
    }
    this.#draining = undefined;
  }

  #takeBatch(): readonly Pending[] {
    let bytes = 0;
    let count = 0;
    for (const pending of this.#queue) {
      if (count > 0 && bytes + pending.frameBytes > WAL_LIMITS.maxBatchBytes) break;
      bytes += pending.frameBytes;
      count++;
    }
    this.#queuedBytes -= bytes;
    const batch = this.#queue;
    this.#queue = count === batch.length ? [] : batch.splice(count);
    return batch;
  }

  async #writeBatch(batch: readonly Pending[]): Promise<void> {
    let left = batch;
    while (left.length > 0) {
      const fitting = this.#fitting(left);
      if (fitting.length === 0) await this.#roll();
      else await this.#writeFitting(fitting);
      left = fitting === left ? NONE : left.slice(fitting.length);
    }
    const waiting = this.#segment.isDurable ? 0 : syncsOf(batch);
    if (waiting > 0) await this.#sync(waiting);
    this.#prepareNext();
  }

  /** Returns the prefix of `batch` that fits in the current segment. */
  #fitting(batch: readonly Pending[]): readonly Pending[] {
    let bytes = 0;
    let isFirst = this.#isFresh;
    for (let i = 0; i < batch.length; i++) {
      const { frameBytes } = batch[i] as Pending;
      if (frameBytes > 0 && !this.#segment.hasRoomFor(bytes + frameBytes, isFirst)) return batch.slice(0, i);
      if (frameBytes > 0) isFirst = false;
      bytes += frameBytes;
    }
    return batch;
  }

  async #writeFitting(batch: readonly Pending[]): Promise<void> {
    const appends: WalRecords[] = [];
    for (const { frameBytes, records } of batch) if (frameBytes > 0) appends.push(records);
    if (appends.length === 0) return;
    const waiting = syncsOf(batch);
    const startMs = this.#observer?.clock.nowMs() ?? 0;
    let offset = this.#segment.endBytes;
    await this.#segment.write(appends, { durable: waiting > 0 });
    if (waiting > 0 && this.#segment.isDurable) this.#observer?.synced(this.#observer.clock.nowMs() - startMs, waiting);
    this.#isFresh = false;
    for (const { records, frameBytes } of batch) {
      const { hardState, snapshot, entries = [] } = records;
      if (hardState !== undefined) this.#hardState = hardState;
      if (snapshot !== undefined && snapshot.index >= this.#snapshot.index) this.#snapshot = snapshot;
      const last = entries.at(-1);
      if (last !== undefined) {
        this.#segment.maxIndex = Math.max(this.#segment.maxIndex, last.index);
        const first = last.index - entries.length + 1;
        this.#spans.add(this.#segment.prologue, { first, last: last.index, offset, end: offset + frameBytes });
      }
      offset += frameBytes;
    }
    this.#lastIndex = (batch.at(-1) as Pending).lastIndex;
  }

  async #sync(appends: number): Promise<void> {
    if (this.#segment.isDurable) return;
    const startMs = this.#observer?.clock.nowMs() ?? 0;
    await this.#segment.sync();
    this.#observer?.synced(this.#observer.clock.nowMs() - startMs, appends);
  }

  /** Seals the current segment and starts a new one, whose head repeats the state so that older ones can be deleted. */
  async #roll(): Promise<void> {
    const old = this.#segment;
    await old.write([{ seal: true }]);
    await this.#sync(0);
    const file = await this.#takeNext();
    const prologue = successorOf(old.prologue, { endBytes: old.endBytes, lastIndex: this.#lastIndex });
    const head = { metadata: this.#metadata, snapshot: this.#snapshot, hardState: this.#hardState };
    this.#segment = await startSegment(this.#disk, this.#directory, file, { prologue, head, options: this.#options });
    this.#isFresh = true;
    this.#sealed.push({ sequence: old.prologue.sequence, maxIndex: old.maxIndex });
    await old.close();
  }

  /** Creates the next segment's file in the background once the current one is half full. */
  #prepareNext(): void {
    if (this.#next !== undefined || this.#segment.endBytes < this.#options.segmentBytes / 2) return;
    this.#next = prepareSegmentFile(this.#disk, this.#directory, this.#options);
    this.#next.catch(() => undefined); // the roll that needs the file tries again
  }

  async #takeNext(): Promise<DiskFile> {
    const prepared = this.#next;
    this.#next = undefined;
    try {
      if (prepared !== undefined) return await prepared;
    } catch {
      // The disk may have been full then, so try again.
    }
    return prepareSegmentFile(this.#disk, this.#directory, this.#options);
  }

  #fail(cause: unknown, batch: readonly Pending[]): void {
    const reason = messageOf(cause);
    const error = new WalError('FAILED', `the log could not be written, this member must stop: ${reason}`, { cause });
    this.#failure = error;
    const waiting = this.#queue;
    this.#queue = [];
    this.#queuedBytes = 0;
    for (const pending of [...batch, ...waiting]) pending.reject(error);
  }

  /** Deletes segments oldest first, syncing each deletion before the next, so that a crash leaves no gap. */
  async #release(index: number): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#closing !== undefined) throw new WalError('CLOSED', 'the log is closed');
    if ((this.#sealed[0]?.maxIndex ?? Number.POSITIVE_INFINITY) > index) return;
    await this.#enqueue({}, { frameBytes: 0, sync: true }); // the snapshot marker must be durable first
    const upTo = Math.min(index, this.#snapshot.index);
    for (let oldest = this.#sealed[0]; oldest !== undefined && oldest.maxIndex <= upTo; oldest = this.#sealed[0]) {
      this.#spans.release(oldest.sequence);
      await this.#disk.remove(join(this.#directory, segmentName(oldest.sequence)));
      await this.#disk.syncDirectory(this.#directory);
      this.#sealed.shift();
    }
  }

  /**
   * Writes a final mark, which proves that all earlier frames are durable. Damage found at the next start then cannot
   * be mistaken for a torn write.
   */
  async #close(): Promise<void> {
    await this.#releasing;
    await this.#draining;
    try {
      const isUnwritten = this.#deferred !== undefined;
      if (this.#failure === undefined && (!this.#isFresh || isUnwritten)) {
        await this.#sync(0);
        await this.#segment.write([...(isUnwritten ? [{ hardState: this.#deferred }] : []), { mark: true }]);
        await this.#sync(0);
      }
    } finally {
      await this.#segment.close();
      await this.#next?.then((file) => file.close()).catch(() => undefined);
    }
  }
}

const NONE: readonly Pending[] = [];

/** Returns the number of appends that requested a sync. */
function syncsOf(batch: readonly Pending[]): number {
  let count = 0;
  for (const { sync } of batch) if (sync) count++;
  return count;
}

/** Returns `options` with the defaults from limits.ts filled in. */
export function segmentOptions(options: WalOptions): SegmentOptions {
  const segmentBytes = options.segmentBytes ?? WAL_LIMITS.segmentBytes;
  const allocateStepBytes = Math.min(options.allocateStepBytes ?? WAL_LIMITS.allocateStepBytes, segmentBytes);
  return { segmentBytes, allocateStepBytes, scratch: new Scratch() };
}
