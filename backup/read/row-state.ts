import type { MemoryPlan } from '../../io/memory-plan.ts';
import { assertIndexFits } from '../../member/memory-shares.ts';
import { forEachRow } from '../../member/start/restore-machine.ts';
import type { BackendOp, Keyspace } from '../../storage/backend/backend.ts';
import { type Machine, RESTORE_ORDER } from '../../storage/machine/machine.ts';
import { indexBytesOf } from '../../storage/machine/memory-size.ts';
import { beginRestore } from '../../storage/machine/restore.ts';
import type { Row } from '../format/records.ts';
import { ARCHIVE_LIMITS } from '../limits.ts';
import type { ReplayBackend } from './replay-space.ts';

/**
 * A store as its rows, without an index of keys. Revisions only ever grow at the end, so they stream to a backend. The
 * few rows of the other keyspaces are replaced and deleted, and stay in memory.
 */
export class RowState {
  /** The keys of revisions without a value, each of which records a raise of the revision. */
  readonly raises: Uint8Array[] = [];
  readonly #backend: ReplayBackend;
  readonly #others = new Map<string, Row>();
  #pending: BackendOp[] = [];
  #pendingBytes = 0;
  #writing: Promise<void> = Promise.resolve();

  /** The backend must have no revisions. */
  constructor(backend: ReplayBackend) {
    this.#backend = backend;
  }

  /** The bytes of revisions must stay unchanged; those of other rows are copied. */
  add(rows: readonly BackendOp[]): void {
    for (const row of rows) {
      const { space, key } = row;
      if (space === 'revision' && row.op === 'put') {
        this.#pending.push(row);
        this.#pendingBytes += key.length + row.value.length;
        if (row.value.length === 0) this.raises.push(Uint8Array.from(key));
      } else if (row.op === 'delete') this.#others.delete(nameOf(space, key));
      else this.#others.set(nameOf(space, key), { ...row, key: new Uint8Array(key), value: new Uint8Array(row.value) });
    }
  }

  meta(key: Uint8Array): Uint8Array | undefined {
    return this.#others.get(nameOf('meta', key))?.value;
  }

  /** Returns the rows that are not revisions, each keyspace in key order. */
  otherRows(): readonly Row[] {
    return [...this.#others].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, row]) => row);
  }

  /** Starts writing the added revisions if they fill a batch. It waits for the previous write. Errors: DiskError. */
  async drain(): Promise<void> {
    if (this.#pendingBytes >= ARCHIVE_LIMITS.batchBytes) await this.#write();
  }

  /** Resolves when all added revisions are in the backend. Errors: DiskError. */
  async flush(): Promise<void> {
    await this.#write();
    await this.#writing;
  }

  /** Builds the state machine, as a member does when it starts. Errors: StoreError CORRUPT, or from `assertIndexFits`; DiskError. */
  async machine(plan: MemoryPlan): Promise<Machine> {
    await this.flush();
    const restore = beginRestore();
    restore.limitCache(Math.floor(plan.limitBytes * ARCHIVE_LIMITS.replayCacheShare));
    const visit = (key: Uint8Array, value: Uint8Array): void => {
      restore.row('revision', key, value);
      assertIndexFits(plan, indexBytesOf(restore.memory()));
    };
    const others = this.otherRows();
    for (const space of RESTORE_ORDER) {
      if (space === 'revision') await forEachRow(this.#backend, space, visit);
      for (const row of others) if (row.space === space) restore.row(space, row.key, row.value);
    }
    return restore.finish();
  }

  async #write(): Promise<void> {
    await this.#writing;
    if (this.#pending.length > 0) this.#writing = started(this.#backend.write(this.#pending));
    this.#pending = [];
    this.#pendingBytes = 0;
  }
}

function nameOf(space: Keyspace, key: Uint8Array): string {
  return `${space}/${Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1')}`;
}

/** Marks a promise that is awaited later, or never, so that its rejection is not reported as unhandled. */
export function started<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => undefined);
  return promise;
}
