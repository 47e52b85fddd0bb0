import { allocateBytes, hexOf } from '../../base/bytes.ts';
import { crc32c } from '../../base/crc32c.ts';
import { DiskError } from '../../io/interfaces.ts';
import type {
  Backend,
  BackendOp,
  BackendRange,
  BackendRow,
  BackendSize,
  BackendStore,
  BackendView,
  Extent,
  FrozenView,
  Keyspace,
  ViewOptions,
} from './backend.ts';
import { PREFIX_OF } from './keyspaces.ts';

/** Size of the checksum appended to each value: the CRC-32C of keyspace, key and value, little endian. */
export const CHECKSUM_BYTES = 4;

/**
 * Wraps a store so that every value is written with a checksum and verified on every read. The checksum covers the key,
 * so a value under the wrong key fails too. It is end-to-end, unlike RocksDB's block checksums, which are also not
 * verified during iteration. A damaged row fails the read with DiskError CORRUPT. `onDamage` is called for those errors
 * and for corruption that the database itself reports. Rows of the keyspace `except` are passed through unchanged.
 */
export function checkedStore(
  store: BackendStore,
  onDamage: (error: DiskError) => void,
  except?: Keyspace,
): BackendStore {
  return {
    open: (path, order) =>
      reportDamage(onDamage, async () => new CheckedBackend(await store.open(path, order), { path, onDamage, except })),
    remove: (path) => store.remove(path),
    rename: (from, to) => store.rename(from, to),
  };
}

class CheckedBackend implements Backend {
  readonly #inner: Backend;
  readonly #path: string;
  readonly #onDamage: (error: DiskError) => void;
  readonly #except: Keyspace | undefined;

  constructor(
    inner: Backend,
    options: {
      readonly path: string;
      readonly onDamage: (error: DiskError) => void;
      readonly except: Keyspace | undefined;
    },
  ) {
    this.#inner = inner;
    this.#path = options.path;
    this.#onDamage = options.onDamage;
    this.#except = options.except;
  }

  write(ops: readonly BackendOp[], options?: { readonly sync?: boolean }): Promise<void> {
    const checksummed = withChecksums(ops, this.#except);
    return this.#reportDamage(() => this.#inner.write(checksummed, options));
  }

  async get(space: Keyspace, key: Uint8Array): Promise<Uint8Array | undefined> {
    return (await this.getMany(space, [key]))[0];
  }

  getMany(space: Keyspace, keys: readonly Uint8Array[]): Promise<readonly (Uint8Array | undefined)[]> {
    return this.#reportDamage(async () => {
      const values = await this.#inner.getMany(space, keys);
      if (space === this.#except) return values;
      return values.map((value, i) => value && this.#checked(space, keys[i] as Uint8Array, value));
    });
  }

  view(options?: ViewOptions): BackendView {
    const view = this.#inner.view(options);
    return {
      scan: (space, range) =>
        this.#reportDamage(async () => {
          const rows = await view.scan(space, range);
          if (space === this.#except) return rows;
          return rows.map(({ key, value }): BackendRow => ({ key, value: this.#checked(space, key, value) }));
        }),
      close: () => view.close(),
    };
  }

  async freezeOnThread(): Promise<FrozenView | undefined> {
    const view = await this.#reportDamage(async () => this.#inner.freezeOnThread?.());
    if (view === undefined) return undefined;
    return {
      scan: (space, range) => this.#reportDamage(() => view.scan(space, range)),
      start: (reader, setup) => {
        const respond = view.start(reader, setup);
        return (request) => this.#reportDamage(() => respond(request));
      },
      close: () => view.close(),
    };
  }

  sync(): Promise<void> {
    return this.#reportDamage(() => this.#inner.sync());
  }

  seal(): Promise<void> {
    return this.#reportDamage(() => this.#inner.seal());
  }

  size(): Promise<BackendSize> {
    return this.#inner.size();
  }

  reclaim(range: BackendRange): Promise<void> {
    return this.#reportDamage(() => this.#inner.reclaim(range));
  }

  clearRevisions(): Promise<void> {
    return this.#inner.clearRevisions();
  }

  extents(): readonly Extent[] {
    return this.#inner.extents();
  }

  unread(): Promise<void> {
    return this.#inner.unread();
  }

  close(): Promise<void> {
    return this.#inner.close();
  }

  #reportDamage<T>(work: () => Promise<T>): Promise<T> {
    return reportDamage(this.#onDamage, work);
  }

  /** Verifies the checksum and returns the value without it. Errors: CORRUPT. */
  #checked(space: Keyspace, key: Uint8Array, checksummed: Uint8Array): Uint8Array {
    const end = checksummed.length - CHECKSUM_BYTES;
    const value = checksummed.subarray(0, Math.max(0, end));
    if (end >= 0 && checksumOf(space, key, value) === readUint32(checksummed, end)) return value;
    throw new DiskError('CORRUPT', this.#path, `the row ${hexOf(key)} of the keyspace ${space} is damaged`);
  }
}

async function reportDamage<T>(onDamage: (error: DiskError) => void, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof DiskError && error.code === 'CORRUPT') onDamage(error);
    throw error;
  }
}

/** Appends a checksum to each put. The values share one allocation because they are written together. */
function withChecksums(ops: readonly BackendOp[], except: Keyspace | undefined): readonly BackendOp[] {
  let sizeBytes = 0;
  for (const op of ops) if (op.op === 'put' && op.space !== except) sizeBytes += op.value.length + CHECKSUM_BYTES;
  const memory = allocateBytes(sizeBytes);
  const checksummed: BackendOp[] = [];
  let start = 0;
  for (const op of ops) {
    if (op.op === 'delete' || op.space === except) {
      checksummed.push(op);
      continue;
    }
    const { space, key, value } = op;
    const end = start + value.length;
    memory.set(value, start);
    const checksum = checksumOf(space, key, value);
    for (let i = 0; i < CHECKSUM_BYTES; i++) memory[end + i] = checksum >>> (8 * i);
    checksummed.push({ op: 'put', space, key, value: memory.subarray(start, end + CHECKSUM_BYTES) });
    start = end + CHECKSUM_BYTES;
  }
  return checksummed;
}

function checksumOf(space: Keyspace, key: Uint8Array, value: Uint8Array): number {
  return crc32c(value, checksumOfKey(space, key));
}

/**
 * Seeds the checksum with the keyspace and the key length. The length detects a shifted boundary between key and value.
 */
function checksumOfKey(space: Keyspace, key: Uint8Array): number {
  return crc32c(key, (PREFIX_OF[space] << 16) ^ key.length);
}

function readUint32(bytes: Uint8Array, at: number): number {
  let value = 0;
  for (let i = CHECKSUM_BYTES - 1; i >= 0; i--) value = value * 256 + (bytes[at + i] ?? 0);
  return value;
}
