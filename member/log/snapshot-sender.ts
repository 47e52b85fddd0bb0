import type { Index } from '../../base/brand.ts';
import type { Clock, Disk } from '../../io/interfaces.ts';
import type { MemoryBudget } from '../../io/memory-budget.ts';
import type { RaftNode, Ready, SnapshotMeta } from '../../raft/types.ts';
import type { BackendView, FrozenView } from '../../storage/backend/backend.ts';
import { freeze } from '../../storage/backend/frozen.ts';
import { beginRestore } from '../../storage/machine/restore.ts';
import { removeStaleSnapshots } from '../../storage/snapshots/files.ts';
import { SNAPSHOT_READER, type SnapshotBytes, type SnapshotRange } from '../../storage/snapshots/source.ts';
import type { Replica } from '../apply/replica.ts';
import { MEMBER_LIMITS } from '../limits.ts';

export interface SnapshotSenderOptions {
  readonly clock: Clock;
  readonly disk: Disk;
  readonly dir: string;
  readonly clusterId: bigint;
  readonly budget: Pick<MemoryBudget, 'passed'>;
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
  /** Adds the compressed form, if the bytes have a shorter one. */
  readonly compresses?: boolean;
}

export type SnapshotPart = NonNullable<Parameters<RaftNode['provideSnapshotChunk']>[1]>;

/** An open snapshot. */
interface Source {
  readonly view: FrozenView;
  readonly meta: SnapshotMeta;
  readonly read: (request: SnapshotRange) => Promise<SnapshotBytes>;
}

const NEWEST = 0 as Index;

/** Creates snapshots for followers that need compacted entries. */
export class SnapshotSender {
  readonly #options: SnapshotSenderOptions;
  #source: Source | undefined;
  /** The number of reads in progress. */
  #reads = 0;
  #cancelClosing: () => void = () => undefined;
  /** Serializes the opening and closing of snapshots. */
  #outgoing: Promise<unknown>;

  constructor(options: SnapshotSenderOptions) {
    this.#options = options;
    this.#outgoing = removeStaleSnapshots(options.disk, options.dir).catch(() => undefined);
  }

  /**
   * Returns a chunk of the snapshot that a follower has started, or of the newest. Undefined if that snapshot is gone.
   */
  read({ meta, offset, maxBytes }: Ready['snapshotReads'][number]): Promise<SnapshotPart | undefined> {
    return this.readFor({ index: meta?.index ?? NEWEST, offset, maxBytes, minIndex: NEWEST, compresses: true });
  }

  /** Like `read`, for any caller. Errors: DiskError, after which the next read begins a new snapshot. */
  async readFor(wanted: SnapshotRead): Promise<SnapshotPart | undefined> {
    this.#cancelClosing();
    this.#reads++;
    // Only the choice of the snapshot is serialized, so that its thread always has the next request.
    const chosen = this.#outgoing.then(() => this.#sourceOf(wanted));
    this.#outgoing = chosen.catch(() => undefined);
    try {
      const source = await chosen;
      return source && (await this.#read(source, wanted));
    } finally {
      if (--this.#reads === 0) this.#closeWhenIdle();
    }
  }

  /** Closes the current snapshot. The next read from the start begins a new one. */
  async release(): Promise<void> {
    const source = this.#source;
    this.#source = undefined;
    this.#cancelClosing();
    await source?.view.close().catch(() => undefined);
  }

  async close(): Promise<void> {
    await this.#outgoing;
    await this.release();
  }

  async #read(source: Source, { offset, maxBytes, compresses = false }: SnapshotRead): Promise<SnapshotPart> {
    try {
      const bytes = await source.read({ offset, maxBytes, compresses });
      this.#options.budget.passed(bytes.data.length);
      return { meta: source.meta, offset, ...bytes };
    } catch (error) {
      if (this.#source === source) await this.release();
      throw error;
    }
  }

  /** Closes the snapshot once it is idle, because it pins old data on disk. */
  #closeWhenIdle(): void {
    if (this.#source === undefined) return;
    this.#cancelClosing = this.#options.clock.after(MEMBER_LIMITS.snapshotIdleMs, () => {
      this.#outgoing = this.#outgoing.then(() => this.release());
    });
  }

  async #sourceOf({ index, minIndex }: SnapshotRead): Promise<Source | undefined> {
    const { isInLog } = this.#options;
    const present = this.#source;
    if (index !== NEWEST) return present?.meta.index === index ? present : undefined;
    if (present !== undefined && isInLog(present.meta.index) && present.meta.index >= minIndex) return present;
    await this.release();
    this.#source = await this.#make();
    return this.#source;
  }

  async #make(): Promise<Source> {
    const { clusterId, replica } = this.#options;
    const view = await freeze(replica.writer.backend);
    const meta = await metaOf(view).catch(async (error: unknown) => {
      await view.close();
      throw error;
    });
    return { view, meta, read: view.start(SNAPSHOT_READER, { clusterId, meta }) };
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
