import { join } from 'node:path';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { type Disk, DiskError } from '../../io/interfaces.ts';
import type { Backend, BackendStore } from '../backend/backend.ts';
import { packedStore } from '../backend/packed.ts';
import { type ConversionOptions, convertBackend } from './conversion.ts';
import { IncomingBackend } from './incoming-backend.ts';
import { backendPath, pointerPath, readPointer, writePointer } from './pointer.ts';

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
  readonly #store: BackendStore;
  #number: number;
  #backend: Backend;
  /** The copy of the current backend that is being filled. */
  #copy: Backend | undefined;
  /** The most recently replaced backend, until it is removed. */
  #former: { readonly backend: Backend; readonly number: number } | undefined;
  /** Settles when the former backend is removed. Undefined until its retirement starts. */
  #retired: Promise<void> | undefined;
  #turn: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  private constructor(
    disk: Disk,
    dir: string,
    store: BackendStore,
    current: { readonly number: number; readonly backend: Backend },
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

  /**
   * Moves the current backend, which must be closed, to a path where it is never read, so that the next `open` starts
   * empty. Returns the new path. Earlier copies are removed, so that repairs cannot fill the disk.
   */
  static async setAside(disk: Disk, dir: string, store: BackendStore): Promise<string> {
    const pointer = await readPointer(disk, dir).catch(() => undefined);
    const earlier = (await disk.list(dir)).flatMap((name) => /^damaged-(\d+)$/.exec(name)?.[1] ?? []).map(Number);
    const aside = join(dir, `damaged-${Math.max(0, ...earlier) + 1}`);
    if (pointer !== undefined) {
      await store.rename(backendPath(dir, pointer.number), aside);
      // RocksDB may reject the path of a database that it failed to close until this process exits.
      await writePointer(disk, dir, pointer.number + 1);
      for (const number of earlier) await store.remove(join(dir, `damaged-${number}`));
    } else if (await disk.exists(pointerPath(dir))) await disk.remove(pointerPath(dir));
    return aside;
  }

  /** Creates an empty backend for a snapshot that will replace a damaged one (`replaceDamaged`). */
  static beginReplacement(dir: string, store: BackendStore): Promise<IncomingBackend> {
    return IncomingBackend.open(
      dir,
      packedStore(store, () => undefined),
    );
  }

  /** Sets the current backend aside and replaces it with `incoming`. Returns the new path of the old backend. */
  static async replaceDamaged(
    disk: Disk,
    dir: string,
    store: BackendStore,
    incoming: IncomingBackend,
  ): Promise<string> {
    const aside = await BackendDirectory.setAside(disk, dir, store);
    const number = (await readPointer(disk, dir))?.number ?? 1;
    await writePointer(disk, dir, number);
    await incoming.moveTo(backendPath(dir, number));
    return aside;
  }

  /** The current backend. */
  get backend(): Backend {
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
  install(incoming: IncomingBackend): Promise<Backend> {
    return this.#serially(async () => {
      if (this.#isClosed) throw new DiskError('CLOSED', this.#dir, 'the backend is closed');
      await this.#abandon(this.#copy);
      await this.#endFormer();
      const number = this.#number + 1;
      const path = backendPath(this.#dir, number);
      await incoming.moveTo(path);
      const next = await this.#store.open(path);
      next.packKeys?.load(incoming.packKeys?.save() ?? EMPTY_BYTES);
      await this.#point(number, next);
      const former = this.#backend;
      this.#backend = next;
      this.#number = number;
      await former.close();
      this.#former = { backend: former, number: number - 1 };
      this.retireFormer();
      return next;
    });
  }

  /**
   * Opens an empty backend for a copy of the current one. Returns undefined while the former backend still exists,
   * which a long read can prolong.
   */
  beginCopy(): Promise<Backend | undefined> {
    return this.#serially(async () => {
      if (this.#former !== undefined || this.#isClosed) return undefined;
      const path = backendPath(this.#dir, this.#number + 1);
      await this.#store.remove(path);
      this.#copy = await this.#store.open(path);
      return this.#copy;
    });
  }

  /**
   * Durably makes the copy current. It must be complete, and the current backend must receive no more writes; it stays
   * open until `retireFormer`. Returns false, leaving the current backend in place, if the copy was abandoned or
   * `CURRENT` could not be updated.
   * Errors: DiskError, after which the member must stop, as with `install`.
   */
  adoptCopy(copy: Backend): Promise<boolean> {
    return this.#serially(async () => {
      if (this.#copy !== copy || !(await this.#isDurable(copy))) return false;
      this.#copy = undefined; // it may become current now, so it must not be removed
      const former = { backend: this.#backend, number: this.#number };
      const number = former.number + 1;
      try {
        await writePointer(this.#disk, this.#dir, number);
      } catch (error) {
        const found = await readPointer(this.#disk, this.#dir).catch(() => undefined);
        if (found?.number !== former.number)
          throw new DiskError('IO', this.#dir, `cannot determine the current backend: ${error}`);
        this.#copy = copy;
        return false;
      }
      this.#former = former;
      this.#number = number;
      this.#backend = copy;
      return true;
    });
  }

  /** Closes and removes the replaced backend once its last view is closed. */
  retireFormer(): void {
    const former = this.#former;
    if (former === undefined || this.#retired !== undefined) return;
    this.#retired = this.#retire(former).then(() => {
      this.#former = undefined;
      this.#retired = undefined;
    });
  }

  /** Removes the copy unless it has become current. */
  abandonCopy(copy: Backend): Promise<void> {
    return this.#serially(() => this.#abandon(copy));
  }

  /** Closes the backend after any running installation, so that the backend that it opens is closed too. */
  close(): Promise<void> {
    return this.#serially(async () => {
      this.#isClosed = true;
      await this.#endFormer();
      await this.#backend.close();
    });
  }

  async #isDurable(copy: Backend): Promise<boolean> {
    try {
      await copy.sync();
      await this.#disk.syncDirectory(this.#dir);
      return true;
    } catch (error) {
      if (error instanceof DiskError) return false;
      throw error;
    }
  }

  /** Removes the copy. Errors are ignored, because a copy that failed to write may also fail to close. */
  async #abandon(copy: Backend | undefined): Promise<void> {
    if (copy === undefined || this.#copy !== copy) return;
    this.#copy = undefined;
    await copy.close().catch(() => undefined);
    // Otherwise beginCopy removes it.
    await this.#store.remove(backendPath(this.#dir, this.#number + 1)).catch(() => undefined);
  }

  /** Serializes operations, because a snapshot and a copy use the same next number. */
  #serially<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#turn.then(work);
    this.#turn = done.catch(() => undefined);
    return done;
  }

  /** Removes a former backend. Errors are ignored: the next start removes any leftovers. */
  async #retire({ backend, number }: { readonly backend: Backend; readonly number: number }): Promise<void> {
    try {
      await backend.unread();
      await backend.close();
      await this.#store.remove(backendPath(this.#dir, number));
    } catch {}
  }

  /** Removes the former backend now, closing its views. */
  async #endFormer(): Promise<void> {
    await this.#former?.backend.close();
    this.retireFormer();
    await this.#retired;
  }

  async #point(number: number, next: Backend): Promise<void> {
    try {
      await writePointer(this.#disk, this.#dir, number);
    } catch (error) {
      await next.close();
      throw error;
    }
  }
}
