import type { Index } from '../../base/brand.ts';
import { StoreError } from '../../base/store-error.ts';
import type { Clock, Disk } from '../../io/interfaces.ts';
import type { RaftNode, Ready, SnapshotMeta } from '../../raft/types.ts';
import type { BackendView } from '../../storage/backend/backend.ts';
import { beginRestore } from '../../storage/machine/restore.ts';
import type { BackendDirectory } from '../../storage/snapshots/backend-directory.ts';
import { removeStaleSnapshots } from '../../storage/snapshots/files.ts';
import { type ReceivedSnapshot, SnapshotSink } from '../../storage/snapshots/sink.ts';
import { SnapshotError } from '../../storage/snapshots/snapshot-error.ts';
import { SnapshotSource } from '../../storage/snapshots/source.ts';
import type { Replica } from '../apply/replica.ts';
import type { CheckedSnapshot } from '../driver.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import { progressMeter } from '../progress.ts';
import { IncomingState } from './incoming-state.ts';

export interface SnapshotTransferOptions {
  readonly clock: Clock;
  readonly disk: Disk;
  readonly dir: string;
  readonly clusterId: bigint;
  readonly backends: BackendDirectory;
  readonly replica: Replica;
  /** See IncomingStateOptions. */
  readonly cacheBytes: number;
  readonly onProgress: (index: number, doneBytes: number) => void;
  /** Reports whether the log continues from this index. */
  readonly isInLog: (index: Index) => boolean;
  /** Called when a received snapshot is rejected. */
  readonly onRefused: (error: SnapshotError) => void;
}

/** Another member's request for part of this member's state. */
export interface SnapshotRead {
  /** The snapshot's index. 0 selects the newest snapshot, at `minIndex` or later if possible. */
  readonly index: Index;
  readonly offset: number;
  readonly maxBytes: number;
  readonly minIndex: Index;
}

export type SnapshotPart = NonNullable<Parameters<RaftNode['provideSnapshotChunk']>[1]>;

const NEWEST = 0 as Index;

/**
 * Creates snapshots for followers that need compacted entries, and installs the snapshots that this member receives.
 */
export class SnapshotTransfer {
  readonly #options: SnapshotTransferOptions;
  readonly #sink: SnapshotSink<IncomingState>;
  /** The state that is being received or waits to be installed. */
  #state: IncomingState | undefined;
  #onBytes: (bytes: number) => void = () => undefined;
  /** A verified snapshot that is not installed yet. */
  #received: ReceivedSnapshot<IncomingState> | undefined;
  /** The error with which the incoming snapshot will be rejected after its last chunk. */
  #refusal: SnapshotError | undefined;
  #source: SnapshotSource | undefined;
  #cancelClosing: () => void = () => undefined;
  /** Serialize the work on the incoming snapshot and on the outgoing one. */
  #incoming: Promise<unknown> = Promise.resolve();
  #outgoing: Promise<unknown>;

  constructor(options: SnapshotTransferOptions) {
    this.#options = options;
    const { disk, dir, clusterId } = options;
    this.#outgoing = removeStaleSnapshots(disk, dir).catch(() => undefined);
    this.#sink = new SnapshotSink({ clusterId, begin: () => this.#beginIncoming() });
  }

  /** The memory of the state that is being received. */
  get incomingBytes(): number {
    return this.#state?.memoryBytes ?? 0;
  }

  async #beginIncoming(): Promise<IncomingState> {
    const { backends, clock, onProgress } = this.#options;
    this.#onBytes = progressMeter(clock, (doneBytes) => onProgress(this.#sink.meta?.index ?? 0, doneBytes));
    this.#state = await IncomingState.begin(backends, this.#options);
    return this.#state;
  }

  /** Stores received chunks, and verifies the snapshot after the last one. Errors: DiskError. */
  keep(chunks: Ready['snapshotChunks']): Promise<CheckedSnapshot | undefined> {
    const kept = this.#incoming.then(async () => {
      let checked: CheckedSnapshot | undefined;
      for (const chunk of chunks) checked = (await this.#keepOne(chunk)) ?? checked;
      return checked;
    });
    this.#incoming = kept.catch(() => undefined);
    return kept;
  }

  /** Called when `index` is applied. Discards any incoming snapshot at or below it. */
  applied(index: Index): void {
    if (!this.#isNeedless(index)) return;
    const forgotten = this.#incoming.then(() => (this.#isNeedless(index) ? this.#forget() : undefined));
    this.#incoming = forgotten.catch(() => undefined);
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
      if (chunk.offset === 0) await this.#forget();
      await this.#sink.write(chunk);
      this.#onBytes(chunk.data.length);
      if (!chunk.done) return undefined;
      this.#received = await this.#sink.finish();
      return { meta: chunk.meta, isWhole: true };
    } catch (error) {
      if (!(error instanceof SnapshotError)) throw error;
      this.#refusal ??= error; // keep the first error; later chunks fail too
      if (!chunk.done) return undefined;
      this.#options.onRefused(this.#refusal);
      return { meta: chunk.meta, isWhole: false };
    }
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
    await this.#closeSource();
  }

  /**
   * Returns a chunk of the snapshot that a follower has started, or of the newest. Undefined if that snapshot is gone.
   */
  read({ meta, offset, maxBytes }: Ready['snapshotReads'][number]): Promise<SnapshotPart | undefined> {
    return this.readFor({ index: meta?.index ?? NEWEST, offset, maxBytes, minIndex: NEWEST });
  }

  /** Like `read`, for any caller. Errors: DiskError, after which the next read begins a new snapshot. */
  readFor(wanted: SnapshotRead): Promise<SnapshotPart | undefined> {
    const part = this.#outgoing.then(async () => {
      this.#cancelClosing();
      return this.#read(wanted).finally(() => this.#closeWhenIdle());
    });
    this.#outgoing = part.catch(() => undefined);
    return part;
  }

  async close(): Promise<void> {
    this.#cancelClosing();
    await this.#source?.close(); // first, so that a read in progress ends
    await this.#outgoing;
    this.#cancelClosing();
    await this.#closeSource();
    await this.#incoming;
    await this.#forget();
  }

  async #read(wanted: SnapshotRead): Promise<SnapshotPart | undefined> {
    const source = await this.#sourceOf(wanted);
    if (source === undefined) return undefined;
    try {
      const { data, done } = await source.read(wanted.offset, wanted.maxBytes);
      return { meta: source.meta, offset: wanted.offset, data, done };
    } catch (error) {
      await this.#closeSource();
      throw error;
    }
  }

  /** Closes the snapshot once it is idle, because it pins old data on disk. */
  #closeWhenIdle(): void {
    if (this.#source === undefined) return;
    this.#cancelClosing = this.#options.clock.after(MEMBER_LIMITS.snapshotIdleMs, () => {
      this.#outgoing = this.#outgoing.then(() => this.#closeSource()).catch(() => undefined);
    });
  }

  async #sourceOf({ index, minIndex }: SnapshotRead): Promise<SnapshotSource | undefined> {
    const { isInLog } = this.#options;
    const present = this.#source;
    if (index !== NEWEST) return present?.meta.index === index ? present : undefined;
    if (present !== undefined && isInLog(present.meta.index) && present.meta.index >= minIndex) return present;
    await this.#closeSource();
    this.#source = await this.#make();
    return this.#source;
  }

  async #make(): Promise<SnapshotSource> {
    const { clusterId, replica } = this.#options;
    const view = replica.writer.backend.view();
    const meta = await metaOf(view).catch(async (error: unknown) => {
      await view.close();
      throw error;
    });
    return new SnapshotSource(view, { clusterId, meta });
  }

  async #closeSource(): Promise<void> {
    const source = this.#source;
    this.#source = undefined;
    await source?.close();
  }
}

/** Returns a view's applied index, term and configuration. */
async function metaOf(view: BackendView): Promise<SnapshotMeta> {
  const restore = beginRestore();
  for (const { key, value } of await view.scan('meta', { limit: 4096, maxBytes: 1024 * 1024 }))
    restore.row('meta', key, value);
  const machine = restore.finish();
  return { index: machine.applied, term: machine.appliedTerm, conf: machine.conf() };
}
