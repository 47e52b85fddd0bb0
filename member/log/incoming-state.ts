import type { Backend, BackendOp, Keyspace } from '../../storage/backend/backend.ts';
import type { Machine, MachineRestore } from '../../storage/machine/machine.ts';
import { RESTORE_ORDER } from '../../storage/machine/machine.ts';
import { indexBytesOf } from '../../storage/machine/memory-size.ts';
import { beginRestore } from '../../storage/machine/restore.ts';
import type { BackendDirectory } from '../../storage/snapshots/backend-directory.ts';
import type { IncomingBackend } from '../../storage/snapshots/incoming-backend.ts';
import type { SnapshotTarget } from '../../storage/snapshots/sink.ts';

type Put = Extract<BackendOp, { op: 'put' }>;

/** The large keyspaces, which come last in a snapshot. */
const LAST_SPACES: readonly Keyspace[] = ['revision', 'auth'];

export interface IncomingStateOptions {
  /** The limit of the new machine's cache. */
  readonly cacheBytes: number;
}

/** Builds the backend and the machine of a snapshot while it arrives, so that nothing is read twice. */
export class IncomingState implements SnapshotTarget {
  readonly #backend: IncomingBackend;
  readonly #restore: MachineRestore;
  /** Rows buffered because the machine needs them in a different order than the snapshot's. */
  #first: Put[] | undefined = [];

  /** The most recent write to the backend. */
  #written: Promise<void> | undefined;

  private constructor(backend: IncomingBackend, options: IncomingStateOptions) {
    this.#backend = backend;
    this.#restore = beginRestore();
    this.#restore.limitCache(options.cacheBytes);
  }

  static async begin(backends: BackendDirectory, options: IncomingStateOptions): Promise<IncomingState> {
    return new IncomingState(await backends.beginIncoming(), options);
  }

  get memoryBytes(): number {
    const memory = this.#restore.memory();
    return indexBytesOf(memory) + memory.values;
  }

  /**
   * Resolves when the previous rows are written, so that the database works while the next are parsed. After a failed
   * write, the installation fails too. Errors: StoreError CORRUPT for a row that this version does not know; DiskError.
   */
  async write(rows: readonly BackendOp[]): Promise<void> {
    const previous = this.#written;
    this.#written = this.#backend.write(rows);
    this.#written.catch(() => undefined);
    for (const row of rows) if (row.op === 'put') this.#take(row);
    await previous;
  }

  abandon(): Promise<void> {
    return this.#backend.abandon();
  }

  /** Makes the new backend current and returns it with its machine. */
  async install(backends: BackendDirectory): Promise<{ readonly machine: Machine; readonly backend: Backend }> {
    try {
      await this.#written;
      this.#takeFirst();
      const machine = this.#restore.finish();
      return { machine, backend: await backends.install(this.#backend) };
    } catch (error) {
      await this.abandon(); // an open backend would block a restart in this process
      throw error;
    }
  }

  #take(row: Put): void {
    if (!LAST_SPACES.includes(row.space) && this.#first !== undefined) {
      this.#first.push(row);
      return;
    }
    this.#takeFirst();
    this.#restore.row(row.space, row.key, row.value);
  }

  #takeFirst(): void {
    const first = this.#first ?? [];
    this.#first = undefined;
    for (const space of RESTORE_ORDER) {
      for (const row of first) if (row.space === space) this.#restore.row(space, row.key, row.value);
    }
  }
}
