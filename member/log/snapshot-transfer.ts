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
import { openSnapshotSource, type SnapshotSource } from '../../storage/snapshots/source.ts';
import type { Replica } from '../apply/replica.ts';
import type { CheckedSnapshot } from '../driver.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import { IncomingState } from './incoming-state.ts';

export interface SnapshotTransferOptions {
  readonly clock: Clock;
  readonly disk: Disk;
  readonly dir: string;
  readonly clusterId: bigint;
  /** The member's; see MemberConfig. */
  readonly format: number;
  readonly backends: BackendDirectory;
  readonly replica: Replica;
  /** Whether the log goes on after this index. */
  readonly isInLog: (index: Index) => boolean;
  /** A snapshot that came is no good, and is not used. */
  readonly onRefused: (error: SnapshotError) => void;
}

/** A piece of this member's state that another member asked for. */
export interface SnapshotRead {
  /** 0: of the newest snapshot, which is of `minIndex` or later if there is one. */
  readonly index: Index;
  readonly offset: number;
  readonly maxBytes: number;
  readonly minIndex: Index;
}

export type SnapshotPart = NonNullable<Parameters<RaftNode['provideSnapshotChunk']>[1]>;

const NEWEST = 0 as Index;

/**
 * Snapshots between members: made for followers that the log cannot help any more, and installed when one arrives here.
 */
export class SnapshotTransfer {
  readonly #options: SnapshotTransferOptions;
  readonly #sink: SnapshotSink<IncomingState>;
  /** Has arrived whole, and is not installed yet. */
  #received: ReceivedSnapshot<IncomingState> | undefined;
  /** Why the snapshot that is arriving will be refused when its last chunk has come. */
  #refusal: SnapshotError | undefined;
  #source: SnapshotSource | undefined;
  #cancelClosing: () => void = () => undefined;
  /** Work on the incoming file, and on the outgoing one, is done one after the other. */
  #incoming: Promise<unknown> = Promise.resolve();
  #outgoing: Promise<unknown>;

  constructor(options: SnapshotTransferOptions) {
    this.#options = options;
    const { disk, dir, clusterId, backends } = options;
    this.#outgoing = removeStaleSnapshots(disk, dir).catch(() => undefined); // of a process that was killed
    this.#sink = new SnapshotSink({ clusterId, begin: () => IncomingState.begin(backends, options) });
  }

  /** Keeps chunks that arrived; they are checked once the last one is kept. Errors: DiskError. */
  keep(chunks: Ready['snapshotChunks']): Promise<CheckedSnapshot | undefined> {
    const kept = this.#incoming.then(async () => {
      let checked: CheckedSnapshot | undefined;
      for (const chunk of chunks) checked = (await this.#keepOne(chunk)) ?? checked;
      return checked;
    });
    this.#incoming = kept.catch(() => undefined);
    return kept;
  }

  /**
   * Everything up to `index` is applied: a snapshot of no more than that, on its way or here, is not needed any more.
   */
  applied(index: Index): void {
    if (!this.#isNeedless(index)) return;
    const forgotten = this.#incoming.then(() => (this.#isNeedless(index) ? this.#forget() : undefined));
    this.#incoming = forgotten.catch(() => undefined);
  }

  #isNeedless(applied: Index): boolean {
    const meta = this.#received?.meta ?? this.#sink.meta;
    return meta !== undefined && meta.index <= applied;
  }

  /** What is wrong with a snapshot is its sender's business: it is refused as a whole. */
  async #keepOne(chunk: Ready['snapshotChunks'][number]): Promise<CheckedSnapshot | undefined> {
    try {
      if (chunk.offset === 0) await this.#forget();
      await this.#sink.write(chunk);
      if (!chunk.done) return undefined;
      this.#received = await this.#sink.finish();
      return { meta: chunk.meta, isWhole: true };
    } catch (error) {
      if (!(error instanceof SnapshotError)) throw error;
      this.#refusal ??= error; // the chunks behind this one will not fit either
      if (!chunk.done) return undefined;
      this.#options.onRefused(this.#refusal);
      return { meta: chunk.meta, isWhole: false };
    }
  }

  /** There is one place for a snapshot that arrives. */
  async #forget(): Promise<void> {
    this.#refusal = undefined;
    const received = this.#received;
    this.#received = undefined;
    await received?.target.abandon();
    await this.#sink.abandon();
  }

  /** Puts the snapshot that arrived in place of machine and backend; durable when it resolves. */
  async install(meta: SnapshotMeta): Promise<void> {
    const received = this.#received;
    if (received?.meta.index !== meta.index)
      throw new StoreError('CORRUPT', `no snapshot at index ${meta.index} has arrived`);
    this.#received = undefined;
    const { backends, replica } = this.#options;
    await replica.replace(() => received.target.install(backends));
    await this.#closeSource();
  }

  /**
   * A chunk for a follower: of the snapshot it has begun with, or of the newest. Undefined when that one is not there
   * any more.
   */
  read({ meta, offset, maxBytes }: Ready['snapshotReads'][number]): Promise<SnapshotPart | undefined> {
    return this.readFor({ index: meta?.index ?? NEWEST, offset, maxBytes, minIndex: NEWEST });
  }

  /**
   * As `read`, for any caller. Errors: SnapshotError when this member's own file is damaged: it is gone then, and the
   * next is a new one.
   */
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
    await this.#source?.close(); // nobody waits for what is not written yet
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

  /** It is as large as the store: mostly it is gone before the system has written it to the disk. */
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
    const { disk, dir, clusterId, replica } = this.#options;
    const view = replica.writer.backend.view();
    const meta = await metaOf(view).catch(async (error: unknown) => {
      await view.close();
      throw error;
    });
    return openSnapshotSource(disk, dir, view, { clusterId, meta });
  }

  async #closeSource(): Promise<void> {
    const source = this.#source;
    this.#source = undefined;
    await source?.close();
  }
}

/** What a view says it has applied, in which term, and the members. */
async function metaOf(view: BackendView): Promise<SnapshotMeta> {
  const restore = beginRestore();
  for (const { key, value } of await view.scan('meta', { limit: 4096, maxBytes: 1024 * 1024 }))
    restore.row('meta', key, value);
  const machine = restore.finish();
  return { index: machine.applied, term: machine.appliedTerm, conf: machine.conf() };
}
