import type { RocksDatabase, Store, Transaction } from '@harperfast/rocksdb-js';
import { DiskError } from '../../io/interfaces.ts';
import type { KeyOrder } from './backend.ts';
import { STRANGE } from './keyspaces.ts';
import { BACKEND_LIMITS } from './limits.ts';
import { toBackendError } from './rocks-error.ts';

type Binding = typeof import('@harperfast/rocksdb-js');

export interface RocksOptions {
  readonly writeBufferBytes?: number;
  /** LZ4. Off unless asked for: `size()` is then what was stored, and compactions leave the CPU to the member. */
  readonly compression?: boolean;
}

/**
 * An open database: what this room uses of the package, which gives a process that opens a path twice the same
 * database.
 */
export interface OpenDatabase {
  /** Has the revisions. */
  readonly revisions: RocksDatabase;
  /** Has all other keyspaces: the same, or another column family, so that both are written in one transaction. */
  readonly others: RocksDatabase;
  /**
   * A transaction reads from the moment of its first read, if it has a snapshot, and writes all of its changes or none.
   */
  transaction(options: { readonly hasSnapshot: boolean }): Transaction;
  /** Writes the memtables out, those of all column families as they were at one moment; a thread of the pool waits. */
  flush(): Promise<void>;
  /** Writes the memtables out first: the package would do so while the process waits. */
  close(): Promise<void>;
}

/** Paths that are open in this process. */
const openPaths = new Set<string>();

let binding: Promise<Binding> | undefined;

/** The column family of all other keyspaces where revisions are apart from them; these are in the default one. */
const OTHERS = 'others';

/** Opens the database in the directory `path`, made if it is not there. Errors: DiskError. */
export async function openDatabase(path: string, order: KeyOrder, options: RocksOptions): Promise<OpenDatabase> {
  binding ??= loadBinding();
  const { RocksDatabase, Store, Transaction } = await binding;
  if (openPaths.has(path)) throw new DiskError('LOCKED', path, 'this process has the database open already');
  openPaths.add(path);
  try {
    const store = new (withLongKeys(Store))(path, {
      keyEncoding: 'binary',
      encoding: false,
      // Transactions that have no snapshot are written without a look for conflicts: there is one writer.
      pessimistic: true,
      compression: options.compression ? 'lz4' : 'none',
      writeBufferSize: options.writeBufferBytes ?? BACKEND_LIMITS.writeBufferBytes,
      maxWriteBufferNumber: BACKEND_LIMITS.writeBuffers,
      maxWriteBufferSizeToMaintain: 1, // the history of conflicts, which is not used
      maxOpenFiles: BACKEND_LIMITS.maxOpenFiles,
      bloomFilterBitsPerKey: 0, // nearly all reads are of ranges
      parallelismThreads: BACKEND_LIMITS.backgroundThreads,
      infoLogLevel: 2, // warnings
      disableWAL: true, // the log of the member has all that is not written out yet
    });
    const revisions = new RocksDatabase(store).open();
    const isApart = order === 'revisionsApart';
    try {
      assertOrder(revisions, path, order);
    } catch (error) {
      revisions.close();
      throw error;
    }
    const others = isApart
      ? revisions.use(OTHERS, { writeBufferSize: BACKEND_LIMITS.othersBufferBytes, disableWAL: true })
      : revisions;
    // A stall of writes must not keep it: what is written out ends one.
    const flush = (): Promise<void> => revisions.flush({ allowWriteStall: true });
    return {
      revisions,
      others,
      flush,
      transaction: ({ hasSnapshot }) => new Transaction(store, { disableSnapshot: !hasSnapshot }),
      close: async () => {
        try {
          await flush();
        } finally {
          openPaths.delete(path);
          try {
            if (isApart) others.close();
          } finally {
            revisions.close();
          }
        }
      },
    };
  } catch (error) {
    openPaths.delete(path);
    throw toBackendError(error, path);
  }
}

/**
 * Read in the wrong order it would have no revisions, or no applied index, and a member that starts with it would have
 * lost everything.
 */
function assertOrder(revisions: RocksDatabase, path: string, order: KeyOrder): void {
  const [start, end] = STRANGE[order];
  const isOther =
    (order !== 'revisionsApart' && revisions.columns.includes(OTHERS)) ||
    [...revisions.getRange({ start, end, limit: 1, values: false })].length > 0;
  if (isOther) throw new DiskError('CORRUPT', path, 'this database orders its keyspaces in another way than it should');
}

/**
 * Only processes that open a database need the package's binary, which exists for the systems that the package names.
 */
async function loadBinding(): Promise<Binding> {
  try {
    const loaded = await import('@harperfast/rocksdb-js');
    loaded.RocksDatabase.config({
      blockCacheSize: BACKEND_LIMITS.blockCacheBytes,
      commitThreads: 1, // there is one writer
      verificationTableEntries: 0,
      shutdownOnExit: false, // close() writes out what is to be
    });
    return loaded;
  } catch (error) {
    const system = `${process.platform}-${process.arch}`;
    throw new DiskError(
      'IO',
      '@harperfast/rocksdb-js',
      `RocksDB's program library for ${system} cannot be loaded; "npm install" brings it (docs/decisions/rocksdb.md): ${error}`,
    );
  }
}

/** The package copies keys into a buffer that ends at 4 KiB; longer ones (names of users) it takes as they are. */
function withLongKeys(Base: typeof Store): typeof Store {
  return class extends Base {
    override encodeKey(key: Parameters<Store['encodeKey']>[0]): ReturnType<Store['encodeKey']> {
      if (!(key instanceof Buffer) || key.length <= BACKEND_LIMITS.shortKeyBytes) return super.encodeKey(key);
      return Object.assign(key, { start: 0, end: key.length, dataView: new DataView(key.buffer, key.byteOffset) });
    }
  };
}
