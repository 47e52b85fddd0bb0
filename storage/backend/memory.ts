import { byteString } from '../../base/bytes.ts';
import { OrderedMap } from '../../base/ordered-map.ts';
import type { Prng } from '../../base/prng.ts';
import { DiskError, type DiskErrorCode } from '../../io/interfaces.ts';
import type {
  Backend,
  BackendOp,
  BackendRow,
  BackendSize,
  BackendStore,
  BackendView,
  Extent,
  Keyspace,
} from './backend.ts';
import { DatabaseKeys } from './keyspaces.ts';
import { WriteQueue } from './write-queue.ts';

type Row = { readonly key: Uint8Array; readonly value: Uint8Array };

const EXTENT_ROWS = 8;

export interface MemoryOptions {
  /** Awaited inside every operation to simulate latency. */
  readonly pause?: () => Promise<void>;
  /** Keeps one copy of the data and does not simulate power failures. For processes that persist nothing. */
  readonly isVolatile?: boolean;
}

/**
 * In-memory backends by path, for the simulator and for clusters embedded in tests. Data survives closing a backend. A
 * simulated crash keeps what RocksDB would keep: all batches up to some point at or after the last sync.
 */
export class MemoryBackends implements BackendStore {
  readonly #states = new Map<string, MemoryState>();
  readonly #options: MemoryOptions;
  #failure: DiskErrorCode | undefined;
  /** Incremented by each crash, so that operations started before it have no effect. */
  #epoch = 0;

  constructor(options: MemoryOptions = {}) {
    this.#options = options;
  }

  async open(path: string): Promise<Backend> {
    await this.#pause(path);
    const state = this.#states.get(path) ?? new MemoryState(this.#options.isVolatile === true);
    if (state.holder !== undefined) throw new DiskError('LOCKED', path, 'the backend is open');
    this.#states.set(path, state);
    const backend = new MemoryBackend(path, state, { ...this.#options, failure: () => this.#failure });
    state.holder = backend;
    return backend;
  }

  async remove(path: string): Promise<void> {
    await this.#pause(path);
    const state = this.#states.get(path);
    if (state?.holder !== undefined) throw new DiskError('LOCKED', path, 'the backend is open');
    this.#states.delete(path);
  }

  async rename(from: string, to: string): Promise<void> {
    await this.#options.pause?.();
    const state = this.#states.get(from);
    if (state?.holder !== undefined) throw new DiskError('LOCKED', from, 'the backend is open');
    if (state === undefined) return;
    this.#states.delete(from);
    this.#states.set(to, state);
  }

  /**
   * Simulates bit rot by flipping one random bit of one value in a backend whose path `matches`. Returns a description
   * of the row, or undefined if no row has a value.
   */
  rot(chance: Prng, matches: (path: string) => boolean): string | undefined {
    const states = [...this.#states].filter(([path, { rows }]) => matches(path) && rows.size > 0);
    if (states.length === 0) return undefined;
    const [path, state] = chance.pick(states);
    return state.rot(chance, path);
  }

  /**
   * Makes every write fail with `code`, or succeed again if it is undefined. Unsynced data is still lost in a crash.
   */
  fail(code: DiskErrorCode | undefined): void {
    this.#failure = code;
  }

  /**
   * Simulates a kill or a power failure. Open backends fail with CLOSED from then on. Of the batches since the last
   * sync, a prefix of random length is kept, or none if `chance` is omitted.
   */
  crash(chance?: Prng): void {
    this.#epoch++;
    for (const state of this.#states.values()) {
      state.holder?.die();
      state.holder = undefined;
      state.loseUnsynced(chance);
    }
  }

  /** Adds copies of another store's backends, like an image of its disk. */
  copyFrom(source: MemoryBackends): void {
    for (const [path, state] of source.#states) this.#states.set(path, state.copy());
  }

  async #pause(path: string): Promise<void> {
    const epoch = this.#epoch;
    await this.#options.pause?.();
    if (epoch !== this.#epoch) throw new DiskError('CLOSED', path, 'the process was killed');
  }
}

/** The contents of one path. Invariant: `rows` equals `durable` with `unsynced` applied in order. */
class MemoryState {
  readonly keys = new DatabaseKeys('revisionsApart');
  rows = new OrderedMap<Row>();
  #durable = new Map<string, Row>();
  #unsynced: (readonly BackendOp[])[] = [];
  holder: MemoryBackend | undefined;

  readonly #isVolatile: boolean;

  constructor(isVolatile: boolean) {
    this.#isVolatile = isVolatile;
  }

  apply(batch: readonly BackendOp[], sync: boolean): void {
    applyTo(this.rows, batch, this.keys);
    if (this.#isVolatile) return;
    this.#unsynced.push(batch);
    if (sync) this.#settle();
  }

  rot(chance: Prng, path: string): string | undefined {
    const keys: string[] = [];
    for (const cursor = this.rows.cursor(''); cursor.valid; cursor.next())
      if (cursor.value.value.length > 0) keys.push(cursor.key);
    if (keys.length === 0) return undefined;
    const at = chance.pick(keys);
    const row = this.rows.get(at);
    if (row === undefined) return undefined;
    const value = Uint8Array.from(row.value);
    const byte = chance.between(0, value.length - 1);
    value[byte] = (value[byte] ?? 0) ^ (1 << chance.between(0, 7));
    this.rows.set(at, { key: row.key, value });
    this.#durable.set(at, { key: row.key, value });
    return `${path} row ${at.charCodeAt(0).toString(16)}+${at.length - 1}`;
  }

  copy(): MemoryState {
    const copy = new MemoryState(this.#isVolatile);
    copy.#durable = new Map(this.#durable);
    copy.loseUnsynced(undefined);
    return copy;
  }

  loseUnsynced(chance: Prng | undefined): void {
    this.#unsynced.length = chance?.between(0, this.#unsynced.length) ?? 0;
    this.#settle();
    this.rows = new OrderedMap<Row>();
    for (const [key, row] of this.#durable) this.rows.set(key, row);
  }

  #settle(): void {
    for (const batch of this.#unsynced) applyTo(this.#durable, batch, this.keys);
    this.#unsynced = [];
  }
}

function applyTo(
  rows: { set(key: string, row: Row): unknown; delete(key: string): unknown },
  batch: readonly BackendOp[],
  keys: DatabaseKeys,
): void {
  for (const op of batch) {
    const key = byteString(keys.of(op.space, op.key));
    if (op.op === 'delete') rows.delete(key);
    else rows.set(key, { key: new Uint8Array(op.key), value: new Uint8Array(op.value) });
  }
}

interface OpenOptions extends MemoryOptions {
  readonly failure: () => DiskErrorCode | undefined;
}

class MemoryBackend implements Backend {
  readonly #path: string;
  readonly #state: MemoryState;
  readonly #options: OpenOptions;
  readonly #queue: WriteQueue;
  #closed = false;

  constructor(path: string, state: MemoryState, options: OpenOptions) {
    this.#path = path;
    this.#state = state;
    this.#options = options;
    this.#queue = new WriteQueue(path, async (writes, sync) => {
      await this.#pause();
      const code = options.failure();
      if (code !== undefined) throw new DiskError(code, path, 'injected failure of a write');
      state.apply(writes.flat(), sync);
    });
  }

  async write(ops: readonly BackendOp[], options?: { readonly sync?: boolean }): Promise<void> {
    if (ops.length > 0 || options?.sync) await this.#queue.add(ops, options?.sync ?? false);
  }

  async get(space: Keyspace, key: Uint8Array): Promise<Uint8Array | undefined> {
    return (await this.getMany(space, [key]))[0];
  }

  async getMany(space: Keyspace, keys: readonly Uint8Array[]): Promise<readonly (Uint8Array | undefined)[]> {
    await this.#pause();
    const { rows, keys: stored } = this.#state;
    return keys.map((key) => rows.get(byteString(stored.of(space, key)))?.value);
  }

  view(): BackendView {
    if (this.#closed) throw this.#closedError();
    const frozen: { readonly at: string; readonly row: Row }[] = [];
    for (const cursor = this.#state.rows.cursor(''); cursor.valid; cursor.next())
      frozen.push({ at: cursor.key, row: cursor.value });
    return new MemoryView(frozen, this.#state.keys, () => this.#pause());
  }

  async sync(): Promise<void> {
    await this.#queue.add([], true);
  }

  seal(): Promise<void> {
    return this.sync();
  }

  /** Frees nothing, because deleted rows take no space here. */
  async reclaim(): Promise<void> {
    await this.#pause();
  }

  async clearRevisions(): Promise<void> {
    await this.write(this.#revisionKeys().map((key) => ({ op: 'delete', space: 'revision', key })));
  }

  /** Divides the rows into small extents, so that the simulator has several. */
  extents(): readonly Extent[] {
    const ends = this.#revisionKeys().filter((_, i, { length }) => (i + 1) % EXTENT_ROWS === 0 || i === length - 1);
    return ends.map((last) => ({ last, hasGarbage: false }));
  }

  #revisionKeys(): readonly Uint8Array[] {
    const [from = '', to = ''] = this.#state.keys.range('revision', {}).map(byteString);
    const keys: Uint8Array[] = [];
    for (const cursor = this.#state.rows.cursor(from); cursor.valid && cursor.key < to; cursor.next())
      keys.push(cursor.value.key);
    return keys;
  }

  async size(): Promise<BackendSize> {
    await this.#pause();
    let bytes = 0;
    for (const cursor = this.#state.rows.cursor(''); cursor.valid; cursor.next()) {
      bytes += cursor.key.length + cursor.value.value.length;
    }
    return { totalBytes: bytes, liveBytes: bytes };
  }

  /** Does not wait for views, because each has its own copy of the rows. */
  async unread(): Promise<void> {
    await this.#pause();
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    await this.#queue.close();
    this.#closed = true;
    this.#state.holder = undefined;
  }

  /** Prevents pending and future operations from reaching the state. */
  die(): void {
    this.#closed = true;
  }

  async #pause(): Promise<void> {
    if (this.#closed) throw this.#closedError();
    await this.#options.pause?.();
    if (this.#closed) throw this.#closedError();
  }

  #closedError(): DiskError {
    return new DiskError('CLOSED', this.#path, 'the backend is closed');
  }
}

class MemoryView implements BackendView {
  #rows: readonly { readonly at: string; readonly row: Row }[] | undefined;
  readonly #keys: DatabaseKeys;
  readonly #pause: () => Promise<void>;

  constructor(
    rows: readonly { readonly at: string; readonly row: Row }[],
    keys: DatabaseKeys,
    pause: () => Promise<void>,
  ) {
    this.#rows = rows;
    this.#keys = keys;
    this.#pause = pause;
  }

  async scan(space: Keyspace, range: Parameters<BackendView['scan']>[1]): Promise<readonly BackendRow[]> {
    await this.#pause();
    if (this.#rows === undefined) throw new DiskError('CLOSED', 'view', 'the view is closed');
    const [first, end] = this.#keys.range(space, range);
    const from = byteString(first);
    const to = byteString(end);
    const found: Row[] = [];
    let bytes = 0;
    for (const { at, row } of this.#rows) {
      if (at < from) continue;
      if (at >= to || found.length >= range.limit || bytes >= range.maxBytes) break;
      found.push(row);
      bytes += at.length + row.value.length;
    }
    return found;
  }

  async close(): Promise<void> {
    this.#rows = undefined;
  }
}
