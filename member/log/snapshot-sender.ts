import type { Index } from '../../base/brand.ts';
import type { Clock, Disk } from '../../io/interfaces.ts';
import type { RaftNode, Ready, SnapshotMeta } from '../../raft/types.ts';
import type { BackendView } from '../../storage/backend/backend.ts';
import { beginRestore } from '../../storage/machine/restore.ts';
import { removeStaleSnapshots } from '../../storage/snapshots/files.ts';
import { SnapshotSource } from '../../storage/snapshots/source.ts';
import type { Replica } from '../apply/replica.ts';
import { MEMBER_LIMITS } from '../limits.ts';

export interface SnapshotSenderOptions {
  readonly clock: Clock;
  readonly disk: Disk;
  readonly dir: string;
  readonly clusterId: bigint;
  readonly replica: Replica;
  /** Reports whether the log continues from this index. */
  readonly isInLog: (index: Index) => boolean;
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

/** Creates snapshots for followers that need compacted entries. */
export class SnapshotSender {
  readonly #options: SnapshotSenderOptions;
  #source: SnapshotSource | undefined;
  #cancelClosing: () => void = () => undefined;
  /** Serializes the work on the outgoing snapshot. */
  #outgoing: Promise<unknown>;

  constructor(options: SnapshotSenderOptions) {
    this.#options = options;
    this.#outgoing = removeStaleSnapshots(options.disk, options.dir).catch(() => undefined);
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
    await this.release();
  }

  async #read(wanted: SnapshotRead): Promise<SnapshotPart | undefined> {
    const source = await this.#sourceOf(wanted);
    if (source === undefined) return undefined;
    try {
      const { data, done } = await source.read(wanted.offset, wanted.maxBytes);
      return { meta: source.meta, offset: wanted.offset, data, done };
    } catch (error) {
      await this.release();
      throw error;
    }
  }

  /** Closes the snapshot once it is idle, because it pins old data on disk. */
  #closeWhenIdle(): void {
    if (this.#source === undefined) return;
    this.#cancelClosing = this.#options.clock.after(MEMBER_LIMITS.snapshotIdleMs, () => {
      this.#outgoing = this.#outgoing.then(() => this.release()).catch(() => undefined);
    });
  }

  async #sourceOf({ index, minIndex }: SnapshotRead): Promise<SnapshotSource | undefined> {
    const { isInLog } = this.#options;
    const present = this.#source;
    if (index !== NEWEST) return present?.meta.index === index ? present : undefined;
    if (present !== undefined && isInLog(present.meta.index) && present.meta.index >= minIndex) return present;
    await this.release();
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

  /** Closes the current snapshot. The next read from the start begins a new one. */
  async release(): Promise<void> {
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
