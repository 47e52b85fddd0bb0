import { join } from 'node:path';
import type { Backend, BackendOp, BackendStore } from '../backend/backend.ts';
import type { SnapshotTarget } from './sink.ts';

const INCOMING_NAME = 'incoming';

/**
 * The backend that an incoming snapshot is loaded into, next to the numbered ones of a BackendDirectory. There is at
 * most one. Leftovers from a crash are removed when the directory is opened.
 */
export class IncomingBackend implements SnapshotTarget {
  readonly #store: BackendStore;
  readonly #path: string;
  readonly #backend: Backend;

  private constructor(store: BackendStore, path: string, backend: Backend) {
    this.#store = store;
    this.#path = path;
    this.#backend = backend;
  }

  static async open(dir: string, store: BackendStore): Promise<IncomingBackend> {
    await IncomingBackend.remove(dir, store);
    const path = join(dir, INCOMING_NAME);
    return new IncomingBackend(store, path, await store.open(path));
  }

  static remove(dir: string, store: Pick<BackendStore, 'remove'>): Promise<void> {
    return store.remove(join(dir, INCOMING_NAME));
  }

  get packKeys(): Backend['packKeys'] {
    return this.#backend.packKeys;
  }

  write(rows: readonly BackendOp[]): Promise<void> {
    return this.#backend.write(rows);
  }

  /** Closes and removes the backend. On failure it is removed before the next snapshot or at the next start. */
  async abandon(): Promise<void> {
    await this.#backend.close().catch(() => undefined);
    await this.#store.remove(this.#path).catch(() => undefined);
  }

  /** Syncs and closes the backend and durably moves it to `path`. Errors: DiskError. */
  async moveTo(path: string): Promise<void> {
    await this.#backend.sync();
    await this.#backend.close();
    await this.#store.remove(path); // a failed installation may have left files
    await this.#store.rename(this.#path, path);
  }
}
