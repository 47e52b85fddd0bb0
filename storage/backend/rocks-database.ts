import { createRequire } from 'node:module';
import type { RocksDatabase, Store, Transaction } from '@harperfast/rocksdb-js';
import { DiskError } from '../../io/interfaces.ts';
import { planDescriptors } from '../../io/node/descriptors.ts';
import type { KeyOrder } from './backend.ts';
import { STRANGE } from './keyspaces.ts';
import { BACKEND_LIMITS } from './limits.ts';
import { toBackendError } from './rocks-error.ts';

type Binding = typeof import('@harperfast/rocksdb-js');

export interface RocksOptions {
  readonly writeBufferBytes?: number;
  /** Lowers the size of the block cache. All databases of a process share it, and the first to open sets it. */
  readonly maxCacheBytes?: number;
  /** Replaces BACKEND_LIMITS.leastThreadedBytes. */
  readonly leastThreadedBytes?: number;
  /** Called the first time that a database cannot be frozen for another thread. It is then read on the calling one. */
  readonly onUnthreaded?: (reason: string) => void;
  /** Called with the size of each batch, once the database has it. */
  readonly onWritten?: (sizeBytes: number) => void;
  /** Opens a checkpoint: only for reading, and with the fewest descriptors that RocksDB allows. */
  readonly isCheckpoint?: boolean;
}

/** The parts of an open database that this module uses. The package shares one database among all opens of a path. */
export interface OpenDatabase {
  /** The column family that holds the revisions. */
  readonly revisions: RocksDatabase;
  /** The column family of all other keyspaces. It equals `revisions` in the earlier orders. */
  readonly others: RocksDatabase;
  /**
   * Starts an atomic transaction. With `hasSnapshot`, it reads the state as of its first read. Iterate only through
   * one: the package keeps other iterators in a pool, where they pin the files of their time.
   */
  transaction(options: { readonly hasSnapshot: boolean }): Transaction;
  /** Flushes the memtables of all column families atomically. Occupies a pool thread until done. */
  flush(): Promise<void>;
  /** Flushes and closes. The explicit flush avoids the package's own, which blocks the event loop. */
  close(): Promise<void>;
}

/** Paths that are open in this process. */
const openPaths = new Set<string>();

/** Databases that failed to close, by path. The binding keeps their files open until they are destroyed. */
const unclosed = new Map<string, { destroy(): void }>();

/** Deletes the database at `path` if it has failed to close, so that its disk space is freed. */
export function destroyUnclosed(path: string): void {
  const database = unclosed.get(path);
  unclosed.delete(path);
  database?.destroy();
}

let binding: Promise<Binding> | undefined;

/** The column family of the other keyspaces under `revisionsApart`. Revisions are in the default column family. */
const OTHERS = 'others';

/** Opens the database in the directory `path`, creating it if necessary. Errors: DiskError. */
export async function openDatabase(
  path: string,
  order: KeyOrder,
  options: RocksOptions & { readonly readOnly: boolean },
): Promise<OpenDatabase> {
  binding ??= loadBinding(options);
  const { RocksDatabase, Store, Transaction } = await binding;
  if (openPaths.has(path)) throw new DiskError('LOCKED', path, 'this process has the database open already');
  openPaths.add(path);
  try {
    const store = new (withLongKeys(withSlabs(Store)))(path, {
      keyEncoding: 'binary',
      encoding: false,
      readOnly: options.readOnly,
      // Skips conflict checks for transactions without a snapshot. There is only one writer.
      pessimistic: true,
      compression: 'lz4',
      adviseRandomOnOpen: false, // lets the system read ahead for scans
      writeBufferSize: options.writeBufferBytes ?? BACKEND_LIMITS.writeBufferBytes,
      maxWriteBufferNumber: BACKEND_LIMITS.writeBuffers,
      maxWriteBufferSizeToMaintain: 1, // conflict history is not used
      maxOpenFiles: options.isCheckpoint ? 20 : planDescriptors().databaseFiles,
      bloomFilterBitsPerKey: 0, // nearly all reads are range scans
      parallelismThreads: BACKEND_LIMITS.backgroundThreads,
      infoLogLevel: 2, // warnings
      disableWAL: true, // the member's WAL covers everything not yet flushed
    });
    const revisions = new RocksDatabase(store).open();
    const isApart = order === 'revisionsApart';
    const transaction: OpenDatabase['transaction'] = ({ hasSnapshot }) =>
      new Transaction(store, { disableSnapshot: !hasSnapshot });
    try {
      assertOrder({ revisions, transaction }, path, order);
    } catch (error) {
      revisions.close();
      throw error;
    }
    const others = isApart
      ? revisions.use(OTHERS, {
          writeBufferSize: BACKEND_LIMITS.othersBufferBytes,
          disableWAL: true,
          // The package rejects a change of this family's compression, so 0.7.0 and this version must agree on it.
          compression: 'none',
        })
      : revisions;
    // Do not wait for a write stall to end: flushing is what ends it.
    const flush = (): Promise<void> => revisions.flush({ allowWriteStall: true });
    return {
      revisions,
      others,
      flush,
      transaction,
      close: async () => {
        try {
          await flush();
        } finally {
          openPaths.delete(path);
          unclosed.set(path, revisions);
          try {
            if (isApart) others.close();
          } finally {
            revisions.close();
          }
          unclosed.delete(path);
        }
      },
    };
  } catch (error) {
    openPaths.delete(path);
    throw toBackendError(error, path);
  }
}

/**
 * Throws CORRUPT if the database uses another key order. Read in the wrong order it would appear to have no revisions
 * or no applied index, and the member would start with all data lost.
 */
function assertOrder(open: Pick<OpenDatabase, 'revisions' | 'transaction'>, path: string, order: KeyOrder): void {
  const [start, end] = STRANGE[order];
  const reader = open.transaction({ hasSnapshot: false });
  try {
    const isOther =
      (order !== 'revisionsApart' && open.revisions.columns.includes(OTHERS)) ||
      [...reader.getRange({ start, end, limit: 1, values: false })].length > 0;
    if (isOther) throw new DiskError('CORRUPT', path, 'this database has an unexpected keyspace order');
  } finally {
    reader.abort();
  }
}

/**
 * Loads the native binding lazily. Only processes that open a database need it, and it is not built for every platform.
 */
async function loadBinding({ maxCacheBytes = Number.POSITIVE_INFINITY }: RocksOptions): Promise<Binding> {
  try {
    // Outside a bundle, the package does not find the copy of its binary that Node 20 may need (tools/bundle.mjs).
    const loaded = await import('@harperfast/rocksdb-js').catch(
      (): Binding => createRequire(import.meta.url)('../../bundle/rocksdb.cjs'),
    );
    loaded.RocksDatabase.config({
      blockCacheSize: Math.min(BACKEND_LIMITS.blockCacheBytes, maxCacheBytes),
      commitThreads: 1, // there is only one writer
      verificationTableEntries: 0,
      shutdownOnExit: false, // close() does the flushing
    });
    return loaded;
  } catch (error) {
    const system = `${process.platform}-${process.arch}`;
    throw new DiskError(
      'IO',
      '@harperfast/rocksdb-js',
      `RocksDB's native library for ${system} cannot be loaded; "npm install" installs it (contributing/decisions/rocksdb.md): ${error}`,
    );
  }
}

/** Copies the values of scans into slabs. That costs much less than a buffer for each, but a value keeps its slab alive. */
function withSlabs(Base: typeof Store): typeof Store {
  return class extends Base {
    override decoderCopies = true;
    #slab = Buffer.alloc(0);

    override decodeValue(value: Parameters<Store['decodeValue']>[0]): Buffer {
      const { end } = value as { readonly end?: number };
      if (end === undefined) return value; // too large for the shared buffer
      if (this.#slab.length < end) this.#slab = Buffer.allocUnsafeSlow(Math.max(end, BACKEND_LIMITS.scanBytes));
      const copy = this.#slab.subarray(0, value.copy(this.#slab, 0, 0, end));
      this.#slab = this.#slab.subarray(end);
      return copy;
    }
  };
}

/** Supports long keys, such as user names, by bypassing the package's 4 KiB key buffer. */
function withLongKeys(Base: typeof Store): typeof Store {
  return class extends Base {
    override encodeKey(key: Parameters<Store['encodeKey']>[0]): ReturnType<Store['encodeKey']> {
      if (!(key instanceof Buffer) || key.length <= BACKEND_LIMITS.shortKeyBytes) return super.encodeKey(key);
      return Object.assign(key, { start: 0, end: key.length, dataView: new DataView(key.buffer, key.byteOffset) });
    }
  };
}
