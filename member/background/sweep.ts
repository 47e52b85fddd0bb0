import { compareBytes, keyBehind } from '../../base/bytes.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { Backend, BackendOp, BackendRow } from '../../storage/backend/backend.ts';
import { BACKEND_LIMITS } from '../../storage/backend/limits.ts';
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
    return this.#delete({ from: new Uint8Array(0), to: this.#options.to });
  }

  /**
   * Frees one extent after the other, so that a nearly full disk needs space only for the live rows of one. Returns the
   * free space that the first extent left out would need, or 0 if none is left out.
   */
  async byExtents(freeBytes: () => Promise<number>): Promise<number> {
    for (;;) {
      const before = this.rows;
      const neededBytes = await this.#pass(freeBytes);
      if (neededBytes === 0 || this.rows === before || this.#options.isStopped()) return neededBytes;
    }
  }

  async #pass(freeBytes: () => Promise<number>): Promise<number> {
    await this.#backend.sync();
    this.#hasSkipped = false;
    let from: Uint8Array = new Uint8Array(0);
    let lackedBytes: number = 0;
    for (const last of [...this.#backend.extents('revision'), undefined]) {
      if (compareBytes(from, this.#options.to) >= 0 || this.#options.isStopped()) break;
      const range = { from, ...(last && { to: keyBehind(last) }) };
      const { deadRows, neededBytes } = await this.#measure(range);
      if (deadRows > 0 && neededBytes > (await freeBytes())) {
        this.#hasSkipped = true;
        lackedBytes ||= neededBytes;
      } else if (deadRows > 0) {
        await this.#delete(range);
        await this.#backend.reclaim('revision', range);
      }
      from = range.to ?? from;
    }
    return lackedBytes;
  }

  /**
   * Returns the dead rows of a range, and the disk space that reclaiming them needs. The reclaim writes each live row
   * once, and one that shares a pack with a dead row twice.
   */
  async #measure(range: Range): Promise<{ readonly deadRows: number; readonly neededBytes: number }> {
    let deadRows = 0;
    let keptBytes = 0;
    await this.#scan(range, async (rows) => {
      for (const row of rows) {
        if (this.#isDead(row)) deadRows++;
        else keptBytes += row.key.length + row.value.length;
      }
    });
    const repackedBytes = Math.min(keptBytes, deadRows * BACKEND_LIMITS.packBytes);
    const floorBytes = Math.min(MEMBER_LIMITS.sweepFloorBytes, MEMBER_LIMITS.leastSweepBytes + keptBytes);
    return { deadRows, neededBytes: keptBytes + repackedBytes + floorBytes };
  }

  #delete(range: Range): Promise<void> {
    return this.#scan(range, async (rows) => {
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

  async #scan({ from: start, to }: Range, visit: (rows: readonly BackendRow[]) => Promise<void>): Promise<void> {
    const { clock, sweepRows, restShare, isStopped } = this.#options;
    const bounds = { ...(to && { to }), limit: sweepRows, maxBytes: MEMBER_LIMITS.sweepBytes };
    const view = this.#backend.view({ isLive: true });
    try {
      for (let from = start; !isStopped(); ) {
        const startMs = clock.nowMs();
        const rows = await view.scan('revision', { from, ...bounds });
        const last = rows.at(-1);
        if (last === undefined) break;
        await visit(rows);
        from = keyBehind(last.key);
        await pause(clock, Math.max(1, clock.nowMs() - startMs) * restShare);
      }
    } finally {
      await view.close();
    }
  }
}
