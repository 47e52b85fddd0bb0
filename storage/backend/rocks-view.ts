import type { RocksDatabase, Transaction } from '@harperfast/rocksdb-js';
import { DiskError } from '../../io/interfaces.ts';
import type { BackendRow, BackendView, Keyspace } from './backend.ts';
import type { DatabaseKeys } from './keyspaces.ts';
import { BACKEND_LIMITS } from './limits.ts';
import { toBackendError } from './rocks-error.ts';

interface Range {
  readonly from?: Uint8Array;
  readonly to?: Uint8Array;
  readonly limit: number;
  readonly maxBytes: number;
}

interface ViewOf {
  readonly path: string;
  readonly keys: DatabaseKeys;
  readonly snapshot: Transaction;
  /** The column family of the keyspaces other than revisions. */
  readonly others: RocksDatabase;
}

interface Row {
  readonly key: Buffer;
  readonly value: Buffer;
}

const NOTHING = new Uint8Array(0);
/** A key outside every keyspace. */
const NO_KEY = Buffer.of(0);
/** The options of an iterator. Only the lookup of a single row is likely to be repeated. */
const LOOKUP = { fillCache: true };
const FULL_SCAN = { fillCache: false, readaheadSize: BACKEND_LIMITS.scanBytes };

/**
 * A read-only transaction. Unless it is live, it holds a RocksDB snapshot, so all of its scans see the same state. A scan that continues
 * where the previous one stopped reuses its iterator. Scans read synchronously and block the event loop, so the view
 * yields between consecutive scans.
 */
export class RocksView implements BackendView {
  readonly #path: string;
  readonly #snapshot: Transaction;
  readonly #others: RocksDatabase;
  readonly #keys: DatabaseKeys;
  readonly #onClosed: () => void;
  #iterator: Iterator<Row> | undefined;
  /** The last key returned, while the iterator is positioned directly after it. */
  #lastKey: Buffer | undefined;
  /** A row that was read but belongs to the next scan. */
  #ahead: Row | undefined;
  #isClosed = false;
  /** When this view last yielded to the event loop. */
  #yieldedMs = performance.now();

  constructor({ path, keys, snapshot, others }: ViewOf, onClosed: () => void) {
    this.#path = path;
    this.#snapshot = snapshot;
    this.#others = others;
    this.#keys = keys;
    this.#onClosed = onClosed;
    snapshot.getBinarySync(NO_KEY); // the first read takes the snapshot
  }

  async scan(space: Keyspace, range: Range): Promise<readonly BackendRow[]> {
    if (this.#isClosed) throw new DiskError('CLOSED', this.#path, 'the view is closed');
    let rows: readonly BackendRow[];
    try {
      rows = this.#scan(space, range);
    } catch (error) {
      this.#leave();
      throw toBackendError(error, this.#path);
    }
    if (performance.now() - this.#yieldedMs >= BACKEND_LIMITS.scanTurnMs) {
      await new Promise((resolve) => setImmediate(resolve));
      this.#yieldedMs = performance.now();
    }
    return rows;
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#leave();
    this.#snapshot.abort();
    this.#onClosed();
  }

  #scan(space: Keyspace, { from = NOTHING, to, limit, maxBytes }: Range): readonly BackendRow[] {
    const rows: BackendRow[] = [];
    const end = to === undefined ? undefined : this.#keys.of(space, to);
    let bytes = 0;
    if (limit > 0 && maxBytes > 0) this.#position(space, this.#keys.of(space, from), limit === 1 ? LOOKUP : FULL_SCAN);
    while (rows.length < limit && bytes < maxBytes) {
      const row = this.#next();
      if (row === undefined) break;
      if (end !== undefined && row.key.compare(end) >= 0) {
        this.#ahead = row;
        break;
      }
      rows.push({ key: row.key.subarray(1), value: row.value });
      this.#lastKey = row.key;
      bytes += row.key.length + row.value.length;
    }
    return rows;
  }

  #next(): Row | undefined {
    const ahead = this.#ahead;
    this.#ahead = undefined;
    if (ahead !== undefined) return ahead;
    const next = this.#iterator?.next();
    if (next !== undefined && !next.done) return next.value;
    this.#iterator = undefined; // at the end of the keyspace
    return undefined;
  }

  /** Positions the iterator before the first key of the keyspace that is at or after `start`. */
  #position(space: Keyspace, start: Buffer, options: typeof LOOKUP | typeof FULL_SCAN): void {
    const last = this.#lastKey;
    const follows =
      last !== undefined &&
      start.length === last.length + 1 &&
      start[last.length] === 0 &&
      last.equals(start.subarray(0, -1));
    if (follows) return;
    this.#leave();
    const range = { start: start.subarray(0, BACKEND_LIMITS.shortKeyBytes), end: this.#keys.endOf(space), ...options };
    const found =
      space === 'revision'
        ? this.#snapshot.getRange(range)
        : this.#others.getRange({ ...range, transaction: this.#snapshot });
    this.#iterator = found[Symbol.iterator]() as Iterator<Row>;
    if (start.length <= BACKEND_LIMITS.shortKeyBytes) return;
    let row = this.#next();
    while (row !== undefined && row.key.compare(start) < 0) row = this.#next();
    this.#ahead = row;
  }

  #leave(): void {
    this.#iterator?.return?.();
    this.#iterator = undefined;
    this.#ahead = undefined;
    this.#lastKey = undefined;
  }
}
