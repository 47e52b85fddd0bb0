import { EMPTY_BYTES } from '../../base/bytes.ts';
import { type Disk, DiskError } from '../../io/interfaces.ts';
import type { BackendStore } from '../backend/backend.ts';
import { type PackedBackend, packedStore } from '../backend/packed.ts';
import { type ConversionOptions, convertBackend } from './conversion.ts';
import { IncomingBackend } from './incoming-backend.ts';
import { backendPath, readPointer, writePointer } from './pointer.ts';

export interface BackendDirectoryOptions extends ConversionOptions {
  /** Called when a read detects corruption. */
  readonly onDamage?: (error: DiskError) => void;
}

/**
 * The directory that holds the backend. Backends are numbered, and `CURRENT` names the current one. A snapshot is
 * loaded next to it, gets the next number, and becomes current with one atomic write of `CURRENT`, so a crash at any
 * step leaves either the whole old state or the whole new one. The other backend is removed at the next start.
 */
export class BackendDirectory {
  readonly #disk: Disk;
  readonly #dir: string;
  readonly #store: BackendStore<PackedBackend>;
  #number: number;
  #backend: PackedBackend;
  /** Resolves when the most recently replaced backend is removed. */
  #removed: Promise<void> | undefined;
  #turn: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  private constructor(
    disk: Disk,
    dir: string,
    store: BackendStore<PackedBackend>,
    current: { readonly number: number; readonly backend: PackedBackend },
  ) {
    this.#disk = disk;
    this.#dir = dir;
    this.#store = store;
    this.#number = current.number;
    this.#backend = current.backend;
  }

  /**
   * Opens the current backend, creating an empty one in a new directory. One of an earlier form is converted first.
   * Errors: DiskError; CORRUPT if the backend or `CURRENT` is damaged; NO_SPACE if a conversion does not fit.
   */
  static async open(
    disk: Disk,
    dir: string,
    store: BackendStore,
    { onDamage = () => undefined, ...conversion }: BackendDirectoryOptions = {},
  ): Promise<BackendDirectory> {
    await disk.makeDirectory(dir);
    const pointer = (await readPointer(disk, dir)) ?? (await writePointer(disk, dir, 1));
    // A process killed during an install may have left a pointer that is not durable yet. Sync it before removing the
    // backend that it no longer names.
    await disk.syncDirectory(dir);
    if (pointer.number > 1) await store.remove(backendPath(dir, pointer.number - 1));
    await store.remove(backendPath(dir, pointer.number + 1));
    await IncomingBackend.remove(dir, store);
    const { number } =
      pointer.form === 'apart' ? pointer : await convertBackend({ disk, dir, store }, { ...conversion, pointer });
    const packed = packedStore(store, onDamage);
    return new BackendDirectory(disk, dir, packed, { number, backend: await packed.open(backendPath(dir, number)) });
  }

  /** The current backend. */
  get backend(): PackedBackend {
    return this.#backend;
  }

  /** The number of the current backend, which changes whenever another replaces it. */
  get number(): number {
    return this.#number;
  }

  /** Creates an empty backend for a snapshot's rows. The previous one must have been installed or abandoned. */
  beginIncoming(): Promise<IncomingBackend> {
    return IncomingBackend.open(this.#dir, this.#store);
  }

  /**
   * Durably replaces the whole state with a snapshot. The former backend and its views are closed, and it is removed
   * afterwards; it must not be written during the call.
   * Errors: DiskError, after which the member must stop. The next start determines which state is current.
   */
  install(incoming: IncomingBackend): Promise<PackedBackend> {
    return this.#serially(async () => {
      if (this.#isClosed) throw new DiskError('CLOSED', this.#dir, 'the backend is closed');
      await this.#removed;
      const number = this.#number + 1;
      const path = backendPath(this.#dir, number);
      await incoming.moveTo(path);
      const next = await this.#store.open(path);
      next.packKeys.load(incoming.packKeys?.save() ?? EMPTY_BYTES);
      await this.#point(number, next);
      const former = this.#backend;
      this.#backend = next;
      this.#number = number;
      await former.close().catch(() => undefined); // a damaged one cannot be flushed
      // The next start removes any leftovers.
      this.#removed = this.#store.remove(backendPath(this.#dir, number - 1)).catch(() => undefined);
      return next;
    });
  }

  /** Closes the backend after any running installation, so that the backend that it opens is closed too. */
  close(): Promise<void> {
    return this.#serially(async () => {
      this.#isClosed = true;
      await this.#removed;
      await this.#backend.close();
    });
  }

  #serially<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#turn.then(work);
    this.#turn = done.catch(() => undefined);
    return done;
  }

  async #point(number: number, next: PackedBackend): Promise<void> {
    try {
      await writePointer(this.#disk, this.#dir, number);
    } catch (error) {
      await next.close();
      throw error;
    }
  }
}
