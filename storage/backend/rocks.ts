import { dirname } from 'node:path';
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
  KeyOrder,
  Keyspace,
} from './backend.ts';
import { EarlySync } from './early-sync.ts';
import { DatabaseKeys } from './keyspaces.ts';
import { BACKEND_LIMITS } from './limits.ts';
import { removeDatabase } from './remove-database.ts';
import { type OpenDatabase, openDatabase, type RocksOptions } from './rocks-database.ts';
import { toBackendError } from './rocks-error.ts';
import { RocksView } from './rocks-view.ts';
import { WriteQueue } from './write-queue.ts';

/**
 * Opens the RocksDB database in the directory `path`, made if it is not there (its parent must be). What the end of a
 * process that did not close it, or a power cut, took is a suffix of the writes since the last sync. `order`: how a new
 * one orders its keyspaces, and how one that is there must have ordered them. Errors: DiskError, LOCKED among them, and
 * CORRUPT when it did otherwise.
 */
export async function openRocksBackend(
  disk: Disk,
  path: string,
  order: KeyOrder,
  options: RocksOptions = {},
): Promise<Backend> {
  return new RocksBackend(disk, path, await openDatabase(path, order, options), new DatabaseKeys(order));
}

/** RocksDB databases by directory, which no other process may have open. */
export function rocksStore(disk: Disk, options: RocksOptions = {}): BackendStore {
  return {
    open: (path, order) => openRocksBackend(disk, path, order, options),
    remove: (path) => removeDatabase(disk, path),
    rename: async (from, to) => {
      if (!(await disk.exists(from))) return;
      await disk.rename(from, to);
      await disk.syncDirectory(dirname(to));
    },
  };
}

class RocksBackend implements Backend {
  readonly isPacked = false;
  readonly #path: string;
  readonly #open: OpenDatabase;
  readonly #keys: DatabaseKeys;
  readonly #queue: WriteQueue;
  readonly #views = new Set<RocksView>();
  /** Callers that wait until no view is open. */
  readonly #whenUnread: (() => void)[] = [];
  readonly #earlySync: EarlySync;
  #underWay = 0;
  #whenDone: (() => void) | undefined;
  #closing: Promise<void> | undefined;

  constructor(disk: Disk, path: string, open: OpenDatabase, keys: DatabaseKeys) {
    this.#path = path;
    this.#open = open;
    this.#keys = keys;
    this.#queue = new WriteQueue(path, (writes, sync) => this.#commit(writes, sync));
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
    return this.#call(async () => database.getManyBinary(wanted));
  }

  view(): BackendView {
    return this.#callSync(() => {
      const snapshot = this.#open.transaction({ hasSnapshot: true });
      const { others } = this.#open;
      const view: RocksView = new RocksView({ path: this.#path, keys: this.#keys, snapshot, others }, () => {
        this.#views.delete(view);
        if (this.#views.size === 0) for (const resolve of this.#whenUnread.splice(0)) resolve();
      });
      this.#views.add(view);
      return view;
    });
  }

  async sync(): Promise<void> {
    await this.#queue.add([], true);
  }

  /** The range's share of the rows of its keyspace, as if there were no others: nearly everything is revisions. */
  async storedBytes(space: Keyspace, range: BackendRange): Promise<number> {
    const all = this.#keys.range(space, {});
    const some = this.#keys.range(space, range);
    const database = this.#familyOf(space);
    const share = this.#callSync(() => {
      let count = ([start, end]: readonly [Buffer, Buffer]): number => database.estimateCount({ start, end }).count;
      // An estimate is as fine as a block of a table file, which has the keys of a hundred packs.
      if (count(all) < BACKEND_LIMITS.countedRows) count = ([start, end]) => database.getKeysCount({ start, end });
      return Math.min(1, count(some) / Math.max(1, count(all)));
    });
    return Math.round(share * (await this.size()).totalBytes);
  }

  /** RocksDB writes the memtable out, and works on its own threads; a thread of the pool waits for it. */
  async reclaim(space: Keyspace, range: BackendRange): Promise<void> {
    const [start, end] = this.#keys.range(space, range);
    this.#earlySync.wake();
    // Of values that lie in files of their own only a compaction of the last level gives back all that is useless.
    await this.#call(() => this.#familyOf(space).compact({ start, end, bottommost: true }));
  }

  async size(): Promise<BackendSize> {
    return this.#callSync(() => {
      const memoryBytes = this.#property('cur-size-all-mem-tables'); // will be on disk
      const sortedBytes = this.#property('total-sst-files-size');
      return {
        sortedBytes,
        totalBytes: sortedBytes + this.#property('total-blob-file-size') + memoryBytes,
        liveBytes:
          this.#property('estimate-live-data-size') - this.#property('live-blob-file-garbage-size') + memoryBytes,
      };
    });
  }

  async unread(): Promise<void> {
    while (this.#views.size > 0) await new Promise<void>((resolve) => this.#whenUnread.push(resolve));
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  /** Of all column families. */
  #property(name: string): number {
    const { revisions, others } = this.#open;
    const families = revisions === others ? [revisions] : [revisions, others];
    return families.reduce((sum, family) => sum + (family.getDBIntProperty(`rocksdb.${name}`) ?? 0), 0);
  }

  #familyOf(space: Keyspace): RocksDatabase {
    return space === 'revision' ? this.#open.revisions : this.#open.others;
  }

  /** One call of the database that close() waits for. */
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

  /** One call that the database answers at once. Errors: DiskError, like those of all others. */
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

  /** The native side frees the database at once: nothing may be under way any more. */
  async #close(): Promise<void> {
    await this.#queue.close();
    for (const view of this.#views) await view.close();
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
    const { revisions, others } = this.#open;
    const batch = this.#open.transaction({ hasSnapshot: false });
    const inBatch = { transaction: batch };
    let key: Buffer | undefined; // the binding copies it at once, and most keys have the size of the one before
    for (const ops of writes) {
      for (const op of ops) {
        key = this.#keys.of(op.space, op.key, key);
        if (op.space === 'revision' || revisions === others) {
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
