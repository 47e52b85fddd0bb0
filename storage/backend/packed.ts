import { compareBytes, keyBehind } from '../../base/bytes.ts';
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
import { checkedStore } from './checked.ts';
import { BACKEND_LIMITS } from './limits.ts';
import { PackKeys } from './pack-keys.ts';
import { PackedView, rowsOfPack } from './packed-view.ts';
import { PACKED_SPACE, type PackPut, packed } from './packs.ts';
import { piecesOf } from './pieces.ts';
import { sizeOfWrite } from './write-queue.ts';

type Ops = readonly BackendOp[];
type PackOp = PackPut | Extract<BackendOp, { op: 'delete' }>;

/**
 * Wraps a store so that the revisions of each write are stored in packs (`packs.ts`) and other values get checksums
 * (`checked.ts`). A pack costs the database as much as a row, so a hundred small rows in one pack cost little more than
 * one. Rows that sort after all existing rows, as new revisions do, are simply appended. Any other put or delete reads
 * and rewrites the affected packs, which is cheap only for many rows at once in key order. A damaged pack fails the
 * read with DiskError CORRUPT and is reported to `onDamage`.
 */
export function packedStore(store: BackendStore, onDamage: (error: DiskError) => void): BackendStore<PackedBackend> {
  const checked = checkedStore(store, onDamage, PACKED_SPACE);
  return {
    ...checked,
    open: async (path, order) => new PackedBackend(await checked.open(path, order), path, onDamage),
  };
}

export class PackedBackend implements Backend {
  readonly packKeys = new PackKeys();
  readonly #inner: Backend;
  readonly #path: string;
  readonly #onDamage: (error: DiskError) => void;
  /** An upper bound on all row keys, or undefined if it is not known yet. */
  #lastKey: Uint8Array | undefined;
  /** The most recent write to the database. */
  #newest: Promise<void> = Promise.resolve();
  /** The most recent pending write that must read packs first. Later writes wait for it. */
  #rewriting: Promise<void> | undefined;
  /** Size of the pending writes that read packs first or wait for one that does. */
  #waitingBytes = 0;
  /** The error of a failed rewrite. All later writes fail with it, so that the stored writes have no gap. */
  #failure: unknown;
  #isClosing = false;
  #deletedPacks = 0;

  constructor(inner: Backend, path: string, onDamage: (error: DiskError) => void) {
    this.#inner = inner;
    this.#path = path;
    this.#onDamage = onDamage;
  }

  write(ops: Ops, options?: { readonly sync?: boolean }): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    if (this.#isClosing) return Promise.reject(new DiskError('CLOSED', this.#path, 'the backend is closed'));
    const packs = this.#rewriting === undefined ? this.#newPacks(ops) : undefined;
    if (packs !== undefined) return this.#writePacked(ops, packs, options);
    const sizeBytes = sizeOfWrite(ops);
    if (this.#waitingBytes > 0 && this.#waitingBytes + sizeBytes > BACKEND_LIMITS.maxQueuedBytes)
      return Promise.reject(
        new DiskError('IO', this.#path, `${this.#waitingBytes} bytes of writes are already queued`),
      );
    this.#waitingBytes += sizeBytes;
    const rewritten: Promise<void> = (this.#rewriting ?? Promise.resolve())
      .then(() => this.#rewrite(ops, options))
      .finally(() => {
        this.#waitingBytes -= sizeBytes;
        if (this.#rewriting === settled) this.#rewriting = undefined;
      });
    const settled = rewritten.catch(() => undefined);
    this.#rewriting = settled;
    return rewritten;
  }

  async get(space: Keyspace, key: Uint8Array): Promise<Uint8Array | undefined> {
    return (await this.getMany(space, [key]))[0];
  }

  /** Keys in the same pack share one read. */
  async getMany(space: Keyspace, keys: readonly Uint8Array[]): Promise<readonly (Uint8Array | undefined)[]> {
    if (space !== PACKED_SPACE || keys.length === 0) return this.#inner.getMany(space, keys);
    const found: (Uint8Array | undefined)[] = keys.map(() => undefined);
    const wanted = keys.map((key, position) => ({ key, position })).sort((a, b) => compareBytes(a.key, b.key));
    await this.#lookUp(wanted, found);
    const rest = wanted.filter(({ position }) => found[position] === undefined);
    if (rest.length > 0) await this.#seek(rest, found);
    return found;
  }

  /** Reads the packs that `packKeys` names for the sorted keys. */
  async #lookUp(wanted: readonly Wanted[], found: (Uint8Array | undefined)[]): Promise<void> {
    const groups: { readonly key: Uint8Array; readonly wanted: Wanted[] }[] = [];
    for (const each of wanted) {
      const last = groups.at(-1);
      const key =
        last !== undefined && compareBytes(each.key, last.key) <= 0 ? last.key : this.packKeys.ceiling(each.key);
      if (key === undefined) continue;
      if (key === last?.key) last.wanted.push(each);
      else groups.push({ key, wanted: [each] });
    }
    if (groups.length === 0) return;
    const values = await this.#inner.getMany(
      PACKED_SPACE,
      groups.map(({ key }) => key),
    );
    for (const [i, group] of groups.entries()) {
      const value = values[i];
      if (value === undefined) this.packKeys.delete(group.key);
      else pick(this.#opened({ key: group.key, value }).rows, group.wanted, found);
    }
  }

  /** Finds the packs of the sorted keys with seeks, which block this thread. */
  async #seek(wanted: readonly Wanted[], found: (Uint8Array | undefined)[]): Promise<void> {
    const view = this.#inner.view({ isLive: true });
    try {
      for (let first = 0; first < wanted.length; ) {
        const [row] = await view.scan(PACKED_SPACE, { from: (wanted[first] as Wanted).key, limit: 1, maxBytes: 1 });
        if (row === undefined) break;
        const end = firstBehind(wanted, first, row.key);
        pick(this.#learned(row).rows, wanted.slice(first, end), found);
        first = end;
      }
    } finally {
      await view.close();
    }
  }

  view(options?: ViewOptions): BackendView {
    const deleted = this.#deletedPacks;
    // A view may still see a pack that was deleted later, whose key must not return.
    const open = (row: BackendRow): Pack => (deleted === this.#deletedPacks ? this.#learned(row) : this.#opened(row));
    return new PackedView(this.#inner.view(options), (row) => open(row).rows);
  }

  async freezeOnThread(): Promise<FrozenView | undefined> {
    return this.#inner.freezeOnThread?.();
  }

  async sync(): Promise<void> {
    await this.#rewriting;
    await this.#inner.sync();
  }

  async seal(): Promise<void> {
    await this.#rewriting;
    await this.#inner.seal();
  }

  /** Counts the rows before their compression, as a snapshot and the quota do. */
  async size(): Promise<BackendSize> {
    const { totalBytes, liveBytes } = await this.#inner.size();
    const rowBytes = this.packKeys.totalBytes;
    return { totalBytes: Math.max(totalBytes, rowBytes), liveBytes: Math.max(liveBytes, rowBytes) };
  }

  /** Reports whether `purge` would delete a row. Errors: DiskError. */
  async hasRow(range: Required<BackendRange>, isDead: (row: BackendRow) => boolean): Promise<boolean> {
    for await (const packs of this.#packsIn(range)) if (packs.some(({ rows }) => rows.some(isDead))) return true;
    return false;
  }

  /**
   * Deletes the dead rows of the packs whose keys are in the range, in order, and returns their number. Other writes
   * may only append meanwhile. Errors: DiskError.
   */
  async purge(range: Required<BackendRange>, isDead: (row: BackendRow) => boolean): Promise<number> {
    let deleted = 0;
    let ops: PackOp[] = [];
    for await (const packs of this.#packsIn(range)) {
      /** The remaining rows of each run of changed packs. */
      const runs: BackendRow[][] = [[]];
      for (const { key, rows } of packs) {
        const kept = rows.filter((row) => !isDead(row));
        deleted += rows.length - kept.length;
        if (kept.length === rows.length) runs.push([]);
        else {
          ops.push({ op: 'delete', space: PACKED_SPACE, key });
          runs.at(-1)?.push(...kept);
        }
      }
      ops.push(...runs.flatMap(packed));
      if (ops.length < BACKEND_LIMITS.purgeOps && sizeOfWrite(ops) < BACKEND_LIMITS.purgeBytes) continue;
      await this.#writePacked([], ops);
      ops = [];
    }
    await this.#writePacked([], ops);
    return deleted;
  }

  /** Yields the packs whose keys are in the range, and corrects `packKeys`, which a checkpoint may have from before a purge. */
  async *#packsIn(range: Required<BackendRange>): AsyncGenerator<readonly Pack[], void> {
    const view = this.#inner.view({ isLive: true });
    let { from } = range;
    try {
      for await (const rows of piecesOf(view, PACKED_SPACE, { from, to: range.to })) {
        const to = keyBehind((rows.at(-1) as BackendRow).key);
        this.packKeys.deleteRange(from, to);
        from = to;
        yield rows.map((row) => this.#learned(row));
      }
      this.packKeys.deleteRange(from, range.to);
    } finally {
      await view.close();
    }
  }

  reclaim(range: BackendRange): Promise<void> {
    return this.#inner.reclaim(range);
  }

  clearRevisions(): Promise<void> {
    this.packKeys.load(new Uint8Array(0));
    return this.#inner.clearRevisions();
  }

  extents(): readonly Extent[] {
    return this.#inner.extents();
  }

  unread(): Promise<void> {
    return this.#inner.unread();
  }

  async close(): Promise<void> {
    this.#isClosing = true;
    await this.#rewriting;
    await this.#inner.close();
  }

  /**
   * Returns the packs for a write that only appends after all existing rows, or undefined if it may do anything else.
   */
  #newPacks(ops: Ops): readonly PackOp[] | undefined {
    const rows: BackendRow[] = [];
    let last = this.#lastKey;
    for (const op of ops) {
      if (op.space !== PACKED_SPACE) continue;
      if (op.op === 'delete' || last === undefined || compareBytes(last, op.key) >= 0) return undefined;
      rows.push(op);
      last = op.key;
    }
    this.#lastKey = last;
    return packed(rows);
  }

  #writePacked(ops: Ops, ofPacks: readonly PackOp[], options?: { readonly sync?: boolean }): Promise<void> {
    const others = ops.filter(({ space }) => space !== PACKED_SPACE);
    for (const pack of ofPacks) {
      if (pack.op === 'put') this.packKeys.add(pack);
      else {
        this.packKeys.delete(pack.key);
        this.#deletedPacks++;
      }
    }
    const written = this.#inner.write([...ofPacks, ...others], options);
    this.#newest = written.catch(() => undefined);
    return written;
  }

  async #rewrite(ops: Ops, options?: { readonly sync?: boolean }): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    let packs: readonly PackOp[];
    try {
      packs = this.#newPacks(ops) ?? (await this.#changedPacks(ops));
    } catch (error) {
      this.#failure = error;
      throw error;
    }
    await this.#writePacked(ops, packs, options);
  }

  /**
   * Returns the operations that rewrite the packs affected by a write. Deletes come first, since a pack's key may be
   * reused.
   */
  async #changedPacks(ops: Ops): Promise<readonly PackOp[]> {
    const changes = sortedChanges(ops);
    const puts: PackOp[] = [];
    const deletes: PackOp[] = [];
    /** Consecutive rows of the packs being rewritten. */
    let rows: BackendRow[] = [];
    const pack = (): void => {
      for (const put of packed(rows)) puts.push(put);
      rows = [];
    };
    await this.#newest;
    const view = this.#inner.view({ isLive: true }); // nothing else writes the packs
    let next = 0;
    try {
      while (next < changes.length) {
        const from = (changes[next] as BackendOp).key;
        const found = await view.scan(PACKED_SPACE, { from, ...BACKEND_LIMITS.rewriteBounds });
        pack(); // unchanged packs may precede the ones just found
        if (found.length === 0) break;
        for (const row of found) {
          const end = firstBehind(changes, next, row.key);
          if (end === next) {
            pack();
            if (next === changes.length) break;
            continue;
          }
          deletes.push({ op: 'delete', space: PACKED_SPACE, key: row.key });
          for (const each of merged(this.#opened(row).rows, changes.slice(next, end))) rows.push(each);
          next = end;
        }
      }
    } finally {
      await view.close();
    }
    const behindAll = changes.slice(next);
    rows = rows.concat(merged([], behindAll)); // no spread: one deletion may have millions of rows
    pack();
    const last = behindAll.at(-1)?.key;
    if (last !== undefined && (this.#lastKey === undefined || compareBytes(this.#lastKey, last) < 0))
      this.#lastKey = last;
    return [...deletes, ...puts];
  }

  /** Opens a pack that a scan has found, and records its key. Errors: CORRUPT. */
  #learned(row: BackendRow): Pack {
    const pack = this.#opened(row);
    this.packKeys.add(pack);
    return pack;
  }

  /** Errors: CORRUPT. */
  #opened({ key, value }: BackendRow): Pack {
    try {
      return { key, rows: rowsOfPack({ key, value }, this.#path) };
    } catch (error) {
      if (error instanceof DiskError) this.#onDamage(error);
      throw error;
    }
  }
}

interface Pack {
  readonly key: Uint8Array;
  readonly rows: readonly BackendRow[];
}

/** A key of a lookup, and its position in the result. */
interface Wanted {
  readonly key: Uint8Array;
  readonly position: number;
}

/** Stores in `found` the values that a pack's rows have for the sorted keys, none of which is after its last row. */
function pick(rows: readonly BackendRow[], wanted: readonly Wanted[], found: (Uint8Array | undefined)[]): void {
  let at = 0;
  for (const { key, position } of wanted) {
    while (compareBytes((rows[at] as BackendRow).key, key) < 0) at++;
    const row = rows[at] as BackendRow;
    if (compareBytes(row.key, key) === 0) found[position] = row.value;
  }
}

/** Returns the last change of each packed row, in key order. */
function sortedChanges(ops: Ops): Ops {
  const sorted = ops.filter(({ space }) => space === PACKED_SPACE).sort((a, b) => compareBytes(a.key, b.key));
  return sorted.filter((op, i) => {
    const next = sorted[i + 1];
    return next === undefined || compareBytes(op.key, next.key) !== 0;
  });
}

/** Returns the index of the first change from `start` on whose key is greater than `key`. */
function firstBehind(changes: readonly { readonly key: Uint8Array }[], start: number, key: Uint8Array): number {
  let i = start;
  while (i < changes.length && compareBytes(changes[i]?.key ?? key, key) <= 0) i++;
  return i;
}

function merged(rows: readonly BackendRow[], changes: Ops): readonly BackendRow[] {
  const result: BackendRow[] = [];
  let i = 0;
  for (const change of changes) {
    for (; i < rows.length && compareBytes((rows[i] as BackendRow).key, change.key) < 0; i++)
      result.push(rows[i] as BackendRow);
    if (i < rows.length && compareBytes((rows[i] as BackendRow).key, change.key) === 0) i++;
    if (change.op === 'put') result.push({ key: change.key, value: change.value });
  }
  for (; i < rows.length; i++) result.push(rows[i] as BackendRow);
  return result;
}
