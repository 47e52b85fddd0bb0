import type { Index } from '../../base/brand.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { SnapshotChunk } from '../../raft/snapshot.ts';
import type { Ready, SnapshotMeta } from '../../raft/types.ts';
import type { BackendDirectory } from '../../storage/snapshots/backend-directory.ts';
import { type ReceivedSnapshot, SnapshotSink } from '../../storage/snapshots/sink.ts';
import { SnapshotError } from '../../storage/snapshots/snapshot-error.ts';
import type { Replica } from '../apply/replica.ts';
import type { CheckedSnapshot } from '../driver.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import { progressMeter } from '../progress.ts';
import { IncomingState } from './incoming-state.ts';

export interface SnapshotReceiverOptions {
  readonly clock: Clock;
  readonly clusterId: bigint;
  readonly backends: BackendDirectory;
  readonly replica: Replica;
  /** See IncomingStateOptions. */
  readonly cacheBytes: number;
  /** The leader counts as sending for this long after a chunk. */
  readonly sendingMs: number;
  /** Called before more of a large snapshot is stored. Errors: SnapshotError. */
  readonly reserve: (receivedBytes: number) => Promise<void>;
  readonly onProgress: (index: number, doneBytes: number) => void;
  /** Called when a received snapshot is rejected. */
  readonly onRefused: (error: SnapshotError) => void;
}

/** Stores and installs the snapshots that this member receives. */
export class SnapshotReceiver {
  readonly #options: SnapshotReceiverOptions;
  readonly #sink: SnapshotSink<IncomingState>;
  /** The state that is being received or waits to be installed. */
  #state: IncomingState | undefined;
  #onBytes: (bytes: number) => void = () => undefined;
  /** A verified snapshot that is not installed yet. */
  #received: ReceivedSnapshot<IncomingState> | undefined;
  /** The error with which the incoming snapshot will be rejected after its last chunk. */
  #refusal: SnapshotError | undefined;
  /** Serializes the work on the incoming snapshot. */
  #incoming: Promise<unknown> = Promise.resolve();
  /** The calls of `keep` that have begun and ended, and when the last one ended. */
  readonly #kept = { begun: 0, ended: 0, atMs: Number.NEGATIVE_INFINITY };

  constructor(options: SnapshotReceiverOptions) {
    this.#options = options;
    const { clusterId } = options;
    this.#sink = new SnapshotSink({ clusterId, begin: () => this.#beginIncoming() });
  }

  /** The memory of the state that is being received. */
  get incomingBytes(): number {
    return this.#state?.memoryBytes ?? 0;
  }

  /** Whether a snapshot is arriving from the leader. */
  get isLeaderSending(): boolean {
    const { begun, ended, atMs } = this.#kept;
    return begun > ended || this.#options.clock.nowMs() - atMs < this.#options.sendingMs;
  }

  async #beginIncoming(): Promise<IncomingState> {
    const { backends, clock, onProgress } = this.#options;
    this.#onBytes = progressMeter(clock, (doneBytes) => onProgress(this.#sink.meta?.index ?? 0, doneBytes));
    this.#state = await IncomingState.begin(backends, this.#options);
    return this.#state;
  }

  /** Stores received chunks, and verifies the snapshot after the last one. Errors: DiskError. */
  keep(chunks: Ready['snapshotChunks']): Promise<CheckedSnapshot | undefined> {
    if (chunks.length === 0) return this.#serially(async () => undefined);
    this.#kept.begun++;
    return this.#serially(async () => {
      let checked: CheckedSnapshot | undefined;
      for (const chunk of chunks) checked = (await this.#keepOne(chunk)) ?? checked;
      this.#kept.ended++;
      this.#kept.atMs = this.#options.clock.nowMs();
      return checked;
    });
  }

  /**
   * Stores a snapshot that this member downloads, after `check` has accepted each chunk. `adopt` must arrange for
   * `install`, or return false. The leader's chunks take precedence.
   * Errors, after which the snapshot is discarded: those of `chunks` and `check`; SnapshotError; DiskError; UNKNOWN.
   */
  async fetch(
    chunks: AsyncIterable<SnapshotChunk>,
    { check, adopt }: { check(chunk: SnapshotChunk): Promise<void>; adopt(meta: SnapshotMeta): boolean },
  ): Promise<void> {
    const { begun } = this.#kept;
    const isOwn = (): boolean => this.#kept.begun === begun;
    try {
      for await (const chunk of chunks) {
        await check(chunk);
        if (!isOwn()) break;
        await this.#serially(() => this.#store(chunk));
        if (chunk.done && isOwn() && adopt(chunk.meta)) return;
      }
      throw new StoreError('UNKNOWN', 'the log has moved past its snapshot');
    } catch (error) {
      if (isOwn()) await this.#serially(() => this.#forget());
      throw error;
    }
  }

  /** Called when `index` is applied. Discards any incoming snapshot at or below it. */
  applied(index: Index): void {
    if (!this.#isNeedless(index)) return;
    this.#serially(async () => (this.#isNeedless(index) ? this.#forget() : undefined)).catch(() => undefined);
  }

  #serially<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#incoming.then(work);
    this.#incoming = done.catch(() => undefined);
    return done;
  }

  #isNeedless(applied: Index): boolean {
    const meta = this.#received?.meta ?? this.#sink.meta;
    return meta !== undefined && meta.index <= applied;
  }

  /**
   * Stores one chunk. An invalid snapshot is the sender's fault, so it is rejected as a whole instead of failing this
   * member.
   */
  async #keepOne(chunk: Ready['snapshotChunks'][number]): Promise<CheckedSnapshot | undefined> {
    try {
      await this.#store(chunk);
      return chunk.done ? { meta: chunk.meta, isWhole: true } : undefined;
    } catch (error) {
      if (!(error instanceof SnapshotError)) throw error;
      this.#refusal ??= error; // keep the first error; later chunks fail too
      if (!chunk.done) return undefined;
      this.#options.onRefused(this.#refusal);
      return { meta: chunk.meta, isWhole: false };
    }
  }

  /** Errors: SnapshotError, DiskError. */
  async #store(chunk: SnapshotChunk): Promise<void> {
    if (chunk.offset === 0) await this.#forget();
    const end = chunk.offset + chunk.data.length;
    const stepOf = (offset: number): number => Math.floor(offset / MEMBER_LIMITS.snapshotSpaceCheckBytes);
    if (chunk.offset === this.#sink.nextOffset && stepOf(end) > stepOf(chunk.offset))
      await this.#options.reserve(end).catch(async (error: unknown) => {
        await this.#forget();
        throw error;
      });
    await this.#sink.write(chunk);
    this.#onBytes(chunk.data.length);
    if (chunk.done) this.#received = await this.#sink.finish();
  }

  /** Discards the incoming snapshot. There can be only one. */
  async #forget(): Promise<void> {
    this.#refusal = undefined;
    this.#state = undefined;
    const received = this.#received;
    this.#received = undefined;
    await received?.target.abandon();
    await this.#sink.abandon();
  }

  /** Durably replaces the machine and backend with the received snapshot. */
  async install(meta: SnapshotMeta): Promise<void> {
    const received = this.#received;
    if (received?.meta.index !== meta.index)
      throw new StoreError('CORRUPT', `no snapshot at index ${meta.index} has arrived`);
    this.#received = undefined;
    const { backends, replica } = this.#options;
    await replica.replace(() => received.target.install(backends));
    if (this.#state === received.target) this.#state = undefined;
  }

  async close(): Promise<void> {
    await this.#incoming;
    await this.#forget();
  }
}
