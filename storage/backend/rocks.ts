import { dirname, join } from 'node:path';
import type { RocksDatabase, Transaction } from '@harperfast/rocksdb-js';
import type { Disk } from '../../io/interfaces.ts';
import { DiskError } from '../../io/interfaces.ts';
import type {
  Backend,
  BackendOp,
  BackendRange,
  BackendSize,
  BackendStore,
  BackendView,
  Extent,
  FrozenView,
  KeyOrder,
  Keyspace,
  ViewOptions,
} from './backend.ts';
import { EarlySync } from './early-sync.ts';
import { DatabaseKeys } from './keyspaces.ts';
import { BACKEND_LIMITS } from './limits.ts';
import { LookupQueue } from './lookup-queue.ts';
import { removeDatabase } from './remove-database.ts';
import { destroyUnclosed, type OpenDatabase, openDatabase, type RocksOptions } from './rocks-database.ts';
import { toBackendError } from './rocks-error.ts';
import { extentsIn, loneNewFiles } from './rocks-extents.ts';
import { Checkpoints, removeCheckpoints } from './rocks-frozen.ts';
import { RocksView } from './rocks-view.ts';
import { WriteQueue } from './write-queue.ts';

/**
 * Opens the RocksDB database in the directory `path`, creating it if necessary; the parent must exist. A crash or power
 * failure loses only a suffix of the writes since the last sync. `order` must match that of an existing database. One
 * of an earlier order is opened only for reading, which changes none of its files.
 * Errors: DiskError, including LOCKED, and CORRUPT if the order differs.
 */
export async function openRocksBackend(
  disk: Disk,
  path: string,
  order: KeyOrder = 'revisionsApart',
  options: RocksOptions = {},
): Promise<Backend> {
  // A crash may have come before the database was created, and only an existing one can be opened for reading.
  const readOnly = options.isCheckpoint ?? (order !== 'revisionsApart' && (await disk.exists(join(path, 'CURRENT'))));
  const open = await openDatabase(path, order, { ...options, readOnly });
  // Only the holder of the database's lock may do this. Leftovers waste space, but do no other harm.
  if (!readOnly) await removeCheckpoints(disk, path).catch(() => undefined);
  return new RocksBackend(disk, path, open, { ...options, order });
}

/** Returns a store of RocksDB databases, one per directory. No other process may have them open. */
export function rocksStore(disk: Disk, options: RocksOptions = {}): BackendStore {
  return {
    open: (path, order) => openRocksBackend(disk, path, order, options),
    remove: async (path) => {
      destroyUnclosed(path);
      await removeDatabase(disk, path);
    },
    rename: async (from, to) => {
      if (!(await disk.exists(from))) return;
      await disk.rename(from, to);
      await disk.syncDirectory(dirname(to));
    },
  };
}

class RocksBackend implements Backend {
  readonly #path: string;
  readonly #open: OpenDatabase;
  readonly #keys: DatabaseKeys;
  readonly #queue: WriteQueue;
  readonly #lookups: LookupQueue;
  readonly #views = new Set<RocksView>();
  readonly #checkpoints: Checkpoints;
  readonly #leastThreadedBytes: number;
  /** Callers that wait for a view to close. */
  readonly #whenUnread: (() => void)[] = [];
  readonly #earlySync: EarlySync;
  #underWay = 0;
  #whenDone: (() => void) | undefined;
  #closing: Promise<void> | undefined;

  constructor(disk: Disk, path: string, open: OpenDatabase, options: RocksOptions & { readonly order: KeyOrder }) {
    this.#path = path;
    this.#open = open;
    this.#keys = new DatabaseKeys(options.order);
    this.#leastThreadedBytes = options.leastThreadedBytes ?? BACKEND_LIMITS.leastThreadedBytes;
    const create = (target: string): Promise<void> => this.#call(() => open.revisions.createCheckpoint(target));
    this.#checkpoints = new Checkpoints({ disk, path, options, create, onRemoved: () => this.#onViewClosed() });
    this.#queue = new WriteQueue(path, (writes, sync) => this.#commit(writes, sync), options.onWritten);
    this.#lookups = new LookupQueue(async (wanted) => open.revisions.getManyBinary(wanted));
    const isCompacting = (): boolean => this.#property('num-running-compactions') > 0;
    this.#earlySync = new EarlySync({ disk, directory: path, isCompacting });
  }

  async write(ops: readonly BackendOp[], options?: { readonly sync?: boolean }): Promise<void> {
    if (ops.length > 0 || options?.sync) await this.#queue.add(ops, options?.sync ?? false);
  }

  async get(space: Keyspace, key: Uint8Array): Promise<Uint8Array | undefined> {
    return (await this.getMany(space, [key]))[0];
  }

  async getMany(space: Keyspace, keys: readonly Uint8Array[]): Promise<readonly (Uint8Array | undefined)[]> {
    const wanted = keys.map((key) => this.#keys.of(space, key));
    const database = this.#familyOf(space);
    if (wanted.some((key) => key.length > BACKEND_LIMITS.shortKeyBytes))
      return this.#call(() => Promise.all(wanted.map(async (key) => asValue(await database.getBinary(key)))));
    return this.#call(async () => (space === 'revision' ? this.#lookups.get(wanted) : database.getManyBinary(wanted)));
  }

  view({ isLive = false }: ViewOptions = {}): BackendView {
    return this.#callSync(() => {
      const snapshot = this.#open.transaction({ hasSnapshot: !isLive });
      const { others } = this.#open;
      const view: RocksView = new RocksView({ path: this.#path, keys: this.#keys, snapshot, others }, () => {
        this.#views.delete(view);
        this.#onViewClosed();
      });
      this.#views.add(view);
      return view;
    });
  }

  async freezeOnThread(): Promise<FrozenView | undefined> {
    const { totalBytes } = await this.size();
    this.#assertOpen();
    return totalBytes < this.#leastThreadedBytes ? undefined : this.#checkpoints.freeze();
  }

  #onViewClosed(): void {
    for (const resolve of this.#whenUnread.splice(0)) resolve();
  }

  async sync(): Promise<void> {
    await this.#queue.add([], true);
  }

  /** Flushes the memtable and compacts on RocksDB's own threads, while a pool thread waits. */
  async reclaim(range: BackendRange): Promise<void> {
    const [start, end] = this.#keys.range('revision', range);
    this.#earlySync.wake();
    // Earlier releases kept values in blob files. One is deleted only when all table files that refer to it are rewritten.
    const isForced = (): boolean => this.#property('num-blob-files') > 0;
    await this.#call(() => this.#open.revisions.compact({ start, end, bottommost: isForced() }));
  }

  clearRevisions(): Promise<void> {
    return this.#call(() => this.#open.revisions.clear());
  }

  extents(): readonly Extent[] {
    return extentsIn(this.#tables()).map((extent) => ({ ...extent, last: extent.last.subarray(1) }));
  }

  /** RocksDB merges the small files of level 0, however far apart their keys are. It moves these without rewriting them. */
  async seal(): Promise<void> {
    await this.sync();
    for (const [start, end] of loneNewFiles(this.#tables()))
      await this.#call(() => this.#open.revisions.compact({ start, end }));
  }

  #tables(): string {
    return this.#callSync(() => this.#open.revisions.getDBProperty('rocksdb.sstables') ?? '');
  }

  async size(): Promise<BackendSize> {
    return this.#callSync(() => {
      const memoryBytes = this.#property('cur-size-all-mem-tables'); // will be on disk
      return {
        totalBytes: this.#property('total-sst-files-size') + this.#property('total-blob-file-size') + memoryBytes,
        liveBytes:
          this.#property('estimate-live-data-size') - this.#property('live-blob-file-garbage-size') + memoryBytes,
      };
    });
  }

  async unread(): Promise<void> {
    while (this.#views.size + this.#checkpoints.count > 0)
      await new Promise<void>((resolve) => this.#whenUnread.push(resolve));
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  /** Returns a property summed over all column families. */
  #property(name: string): number {
    const { revisions, others } = this.#open;
    const families = revisions === others ? [revisions] : [revisions, others];
    return families.reduce((sum, family) => sum + (family.getDBIntProperty(`rocksdb.${name}`) ?? 0), 0);
  }

  #familyOf(space: Keyspace): RocksDatabase {
    return space === 'revision' ? this.#open.revisions : this.#open.others;
  }

  /** Runs an asynchronous database call that close() waits for. */
  async #call<T>(work: () => Promise<T>): Promise<T> {
    this.#assertOpen();
    this.#underWay++;
    try {
      return await work();
    } catch (error) {
      throw toBackendError(error, this.#path);
    } finally {
      if (--this.#underWay === 0) this.#whenDone?.();
    }
  }

  /** Runs a synchronous database call. Errors: DiskError. */
  #callSync<T>(work: () => T): T {
    this.#assertOpen();
    try {
      return work();
    } catch (error) {
      throw toBackendError(error, this.#path);
    }
  }

  #assertOpen(): void {
    if (this.#closing !== undefined) throw new DiskError('CLOSED', this.#path, 'the backend is closed');
  }

  /** Waits for all pending calls before closing, because the native side frees the database immediately. */
  async #close(): Promise<void> {
    await this.#queue.close();
    for (const view of this.#views) await view.close();
    await this.#checkpoints.close();
    if (this.#underWay > 0) await new Promise<void>((resolve) => (this.#whenDone = resolve));
    await this.#earlySync.stop();
    try {
      await this.#open.close();
    } catch (error) {
      throw toBackendError(error, this.#path);
    }
  }

  async #commit(writes: readonly (readonly BackendOp[])[], sync: boolean): Promise<void> {
    this.#earlySync.wake();
    try {
      if (writes.some((ops) => ops.length > 0)) await this.#batchOf(writes).commit();
      if (sync) await this.#open.flush();
    } catch (error) {
      throw toBackendError(error, this.#path);
    }
  }

  #batchOf(writes: readonly (readonly BackendOp[])[]): Transaction {
    const { others } = this.#open;
    const batch = this.#open.transaction({ hasSnapshot: false });
    const inBatch = { transaction: batch };
    let key: Buffer | undefined; // reused: the binding copies it, and most keys have the same size
    for (const ops of writes) {
      for (const op of ops) {
        key = this.#keys.of(op.space, op.key, key);
        if (op.space === 'revision') {
          if (op.op === 'put') batch.putSync(key, op.value);
          else batch.removeSync(key);
        } else if (op.op === 'put') others.putSync(key, op.value, inBatch);
        else others.removeSync(key, inBatch);
      }
    }
    return batch;
  }
}

function asValue(found: Buffer | number | undefined): Buffer | undefined {
  return typeof found === 'number' ? undefined : found;
}
