import { compareBytes, EMPTY_BYTES, keyBehind } from '../../base/bytes.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { Backend, BackendOp, BackendRow } from '../../storage/backend/backend.ts';
import { BACKEND_LIMITS } from '../../storage/backend/limits.ts';
import { piecesOf } from '../../storage/backend/pieces.ts';
import type { Machine } from '../../storage/machine/machine.ts';
import { decodeRevisionKey } from '../../storage/mvcc/revision-key.ts';
import { pause } from '../clients/deadline.ts';
import { MEMBER_LIMITS } from '../limits.ts';

export interface SweepOptions {
  readonly clock: Clock;
  /** Only dead rows before this key of the `revision` keyspace are deleted. */
  readonly to: Uint8Array;
  /** Rows read at a time. */
  readonly sweepRows: number;
  /** The pause after each read, as a multiple of its duration. */
  readonly restShare: number;
  readonly isStopped: () => boolean;
  readonly onBytes: (bytes: number) => void;
}

/** What a sweep needs on a disk without space for a copy. */
export interface TightDisk {
  readonly freeBytes: () => Promise<number>;
  /** Runs work while the member writes nothing to the backend. */
  readonly withoutWrites: (work: () => Promise<void>) => Promise<void>;
}

interface Range {
  readonly from: Uint8Array;
  readonly to?: Uint8Array;
}

/**
 * Deletes the dead rows of a packed backend in place, in key order. After a crash, a tombstone is therefore missing only
 * if all the rows that it hides are too, and no key reappears. Errors: DiskError.
 */
export class Sweep {
  /** The number of deleted rows. */
  rows = 0;
  readonly #backend: Backend;
  readonly #machine: Machine;
  readonly #options: SweepOptions;
  /** Whether this pass has left dead rows behind, so that it must keep the later tombstones. */
  #hasSkipped = false;

  constructor({ backend, machine }: { readonly backend: Backend; readonly machine: Machine }, options: SweepOptions) {
    this.#backend = backend;
    this.#machine = machine;
    this.#options = options;
  }

  /** Deletes all dead rows. Their space stays in use until the backend reclaims it. */
  all(): Promise<void> {
    return this.#delete({ from: EMPTY_BYTES, to: this.#options.to }, this.#options.restShare);
  }

  /**
   * Frees one extent after the other, so that a nearly full disk needs space only for the live rows of one. Returns the
   * free space that the first extent left out would need, or 0 if none is left out.
   */
  async byExtents(disk: TightDisk): Promise<number> {
    for (;;) {
      const before = this.rows;
      const neededBytes = await this.#pass(disk);
      if (neededBytes === 0 || this.rows === before || this.#options.isStopped()) return neededBytes;
    }
  }

  async #pass({ freeBytes, withoutWrites }: TightDisk): Promise<number> {
    const backend = this.#backend;
    await backend.sync();
    this.#hasSkipped = false;
    let lackedBytes = 0;
    for (let from: Uint8Array | undefined = EMPTY_BYTES; from !== undefined; ) {
      await this.#untilUnread();
      if (compareBytes(from, this.#options.to) >= 0 || this.#options.isStopped()) break;
      const range = this.#extentAt(from);
      const { deadRows, neededBytes } = await this.#measure(range);
      if (deadRows > 0 && neededBytes > (await freeBytes())) {
        this.#hasSkipped = true;
        lackedBytes ||= neededBytes;
      } else if (deadRows > 0) {
        // A file with both these deletes and a new revision would join all extents between them.
        await withoutWrites(async () => {
          await backend.seal();
          await this.#delete(range, 0);
          await backend.sync();
        });
        await backend.reclaim('revision', range);
      }
      from = range.to;
    }
    return lackedBytes;
  }

  /** The database may have joined or added extents since the last call. */
  #extentAt(from: Uint8Array): Range {
    const last = this.#backend.extents('revision').find((end) => compareBytes(end, from) >= 0);
    return { from, ...(last && { to: keyBehind(last) }) };
  }

  /** While a snapshot or a base is read, a reclaim would copy the dead rows too, and free nothing. */
  async #untilUnread(): Promise<void> {
    const { clock, isStopped } = this.#options;
    let isUnread = false;
    const unread = this.#backend.unread().then(() => {
      isUnread = true;
    });
    while (!isUnread && !isStopped()) await Promise.race([unread, pause(clock, MEMBER_LIMITS.sweepWaitMs)]);
  }

  /**
   * Returns the dead rows of a range, and the disk space that reclaiming them needs. The reclaim writes each live row
   * once, and one that shares a pack with a dead row twice.
   */
  async #measure(range: Range): Promise<{ readonly deadRows: number; readonly neededBytes: number }> {
    let deadRows = 0;
    let keptBytes = 0;
    await this.#scan(range, this.#options.restShare, async (rows) => {
      for (const row of rows) {
        if (this.#isDead(row)) deadRows++;
        else keptBytes += row.key.length + row.value.length;
      }
    });
    const repackedBytes = Math.min(keptBytes, deadRows * BACKEND_LIMITS.packBytes);
    const floorBytes = Math.min(MEMBER_LIMITS.sweepFloorBytes, MEMBER_LIMITS.leastSweepBytes + keptBytes);
    return { deadRows, neededBytes: keptBytes + repackedBytes + floorBytes };
  }

  #delete(range: Range, restShare: number): Promise<void> {
    return this.#scan(range, restShare, async (rows) => {
      const deletes = rows
        .filter((row) => this.#isDead(row))
        .map(({ key }): BackendOp => ({ op: 'delete', space: 'revision', key }));
      if (deletes.length > 0) await this.#backend.write(deletes);
      this.rows += deletes.length;
      this.#options.onBytes(rows.reduce((sum, { value }) => sum + value.length, 0));
    });
  }

  #isDead({ key, value }: BackendRow): boolean {
    if (compareBytes(key, this.#options.to) >= 0) return false;
    if (this.#hasSkipped && decodeRevisionKey(key)?.tombstone === true) return false;
    return !this.#machine.isWanted(key, value);
  }

  async #scan(range: Range, restShare: number, visit: (rows: readonly BackendRow[]) => Promise<void>): Promise<void> {
    const { clock, sweepRows: limit, isStopped } = this.#options;
    const view = this.#backend.view({ isLive: true });
    try {
      let startMs = clock.nowMs();
      for await (const rows of piecesOf(view, 'revision', { ...range, limit, maxBytes: MEMBER_LIMITS.sweepBytes })) {
        if (isStopped()) break;
        await visit(rows);
        await pause(clock, Math.max(1, clock.nowMs() - startMs) * restShare);
        startMs = clock.nowMs();
      }
    } finally {
      await view.close();
    }
  }
}
