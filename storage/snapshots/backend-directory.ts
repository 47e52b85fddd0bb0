import { join } from 'node:path';
import { keyBehind, utf8Bytes, utf8Text } from '../../base/bytes.ts';
import { type Disk, DiskError } from '../../io/interfaces.ts';
import type { Backend, BackendOp, BackendStore } from '../backend/backend.ts';
import { KEYSPACES } from '../backend/keyspaces.ts';
import { type BackendForm, FORMS, type FormedStore, formedStore } from './backend-forms.ts';
import { IncomingBackend } from './incoming-backend.ts';

const CURRENT_NAME = 'CURRENT';

/** What `CURRENT` says: the backend in force, and its form. */
interface Pointer {
  readonly number: number;
  readonly form: BackendForm;
}

const POINTER = /^([1-9]\d{0,14})( checked| ordered| packed| apart)?\n?$/;

/** Rows copied at a time when a backend is upgraded. */
const COPY_ROWS = { limit: 4096, maxBytes: 1024 * 1024 } as const;

export interface BackendDirectoryOptions {
  /** Of a new backend, and of one that is copied. The newest unless given. */
  readonly form?: BackendForm;
  /** Told of damage when it is read, which only checksums can tell. */
  readonly onDamage?: (error: DiskError) => void;
  /** Leaves a backend of before there were checksums as it is, so that an older version can go on with it. */
  readonly keepsForm?: boolean;
}

/**
 * The directory in which the backend lives, as one of two numbered neighbours: `CURRENT` names the one in force. A
 * snapshot is loaded beside them, gets the next number, and comes into force with one atomic write of `CURRENT`, so a crash at any
 * step leaves the whole old state or the whole new one. What is not in force is removed at the next start. A backend of
 * before there were checksums is copied in the same way, once, when it is opened, unless it is to be kept; one with
 * checksums stays in its form.
 */
export class BackendDirectory {
  readonly #disk: Disk;
  readonly #dir: string;
  readonly #store: FormedStore;
  #number: number;
  #backend: Backend;
  /** Is being filled with what the backend in force holds. */
  #copy: Backend | undefined;
  /** The backend that was replaced last, until it is gone. */
  #former: { readonly backend: Backend; readonly number: number } | undefined;
  /** Settles when the former backend is gone; undefined while it is still to be used. */
  #retired: Promise<void> | undefined;
  #turn: Promise<unknown> = Promise.resolve();
  #isClosed = false;
  /** Of the backend in force, and of those that replace it. */
  readonly form: BackendForm;

  private constructor(disk: Disk, dir: string, store: FormedStore, current: Pointer & { readonly backend: Backend }) {
    this.#disk = disk;
    this.#dir = dir;
    this.#store = store;
    this.#number = current.number;
    this.form = current.form;
    this.#backend = current.backend;
  }

  /**
   * Opens the backend in force, an empty one in a new directory. Errors: DiskError; CORRUPT when it or the pointer to
   * it is damaged.
   */
  static async open(
    disk: Disk,
    dir: string,
    store: BackendStore,
    { form = 'apart', onDamage = () => undefined, keepsForm = false }: BackendDirectoryOptions = {},
  ): Promise<BackendDirectory> {
    await disk.makeDirectory(dir);
    const found = await readPointer(disk, dir);
    const stays = found !== undefined && (found.form !== 'plain' || keepsForm);
    const stores = (of: BackendForm): FormedStore => formedStore(store, of, onDamage);
    let pointer = found ?? (await writePointer(disk, dir, { number: 1, form }));
    // A process that was killed in the middle of an install may have left a pointer that is not durable yet: it must
    // be, before the backend that it does not name goes.
    await disk.syncDirectory(dir);
    if (pointer.number > 1) await store.remove(pathOf(dir, pointer.number - 1));
    await store.remove(pathOf(dir, pointer.number + 1));
    await IncomingBackend.remove(dir, store);
    if (!stays && pointer.form !== form) {
      const former = pointer;
      await copyRows(disk, dir, { from: stores(former.form), to: stores(form), number: former.number });
      pointer = await writePointer(disk, dir, { number: former.number + 1, form });
      await store.remove(pathOf(dir, former.number));
    }
    const formed = stores(pointer.form);
    const backend = await formed.open(pathOf(dir, pointer.number));
    return new BackendDirectory(disk, dir, formed, { ...pointer, backend });
  }

  /**
   * Puts the backend in force out of the way, where nothing ever reads or removes it, so that the next `open` begins
   * with an empty one; it must not be open. Returns the path that it has now.
   */
  static async setAside(disk: Disk, dir: string, store: BackendStore): Promise<string> {
    const pointer = await readPointer(disk, dir).catch(() => undefined);
    const names = await disk.list(dir);
    const aside = join(dir, `damaged-${1 + names.filter((name) => name.startsWith('damaged-')).length}`);
    if (pointer !== undefined) {
      await store.rename(pathOf(dir, pointer.number), aside);
      // RocksDB may refuse the path of a database that it could not close until this process ends.
      await writePointer(disk, dir, { number: pointer.number + 1, form: pointer.form });
    } else if (await disk.exists(join(dir, CURRENT_NAME))) await disk.remove(join(dir, CURRENT_NAME));
    return aside;
  }

  /**
   * An empty backend for a snapshot that `replaceDamaged` puts in place of one that cannot be opened. `form`: as for
   * `open`.
   */
  static async beginReplacement(
    disk: Disk,
    dir: string,
    store: BackendStore,
    form: BackendForm,
  ): Promise<IncomingBackend> {
    const found = await readPointer(disk, dir).catch(() => undefined);
    const kept = found === undefined || found.form === 'plain' ? form : found.form;
    return IncomingBackend.open(
      dir,
      formedStore(store, kept, () => undefined),
    );
  }

  /** Sets the backend in force aside, and puts `incoming` in its place. Returns the path that the former has now. */
  static async replaceDamaged(
    disk: Disk,
    dir: string,
    store: BackendStore,
    incoming: IncomingBackend,
  ): Promise<string> {
    const aside = await BackendDirectory.setAside(disk, dir, store);
    const number = (await readPointer(disk, dir))?.number ?? 1;
    await writePointer(disk, dir, { number, form: incoming.form });
    await incoming.moveTo(pathOf(dir, number));
    return aside;
  }

  /** The backend in force. */
  get backend(): Backend {
    return this.#backend;
  }

  /** An empty backend for the rows of a snapshot. The one before it must be installed or abandoned. */
  beginIncoming(): Promise<IncomingBackend> {
    return IncomingBackend.open(this.#dir, this.#store);
  }

  /**
   * Replaces the whole state by that of a snapshot: durable when this resolves. The former backend is closed (views
   * included), and removed afterwards. Nothing may be written to it meanwhile. Errors: DiskError, after which the member
   * must stop: the next start finds out which state is in force.
   */
  install(incoming: IncomingBackend): Promise<Backend> {
    return this.#inTurn(async () => {
      if (this.#isClosed) throw new DiskError('CLOSED', this.#dir, 'the backend is closed');
      await this.#abandon(this.#copy);
      await this.#endFormer();
      const number = this.#number + 1;
      const path = pathOf(this.#dir, number);
      await incoming.moveTo(path);
      const next = await this.#store.open(path);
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
   * Opens an empty backend beside the one in force, for a copy of what that one holds; undefined while the one before it
   * is still there: somebody may read that for long.
   */
  beginCopy(): Promise<Backend | undefined> {
    return this.#inTurn(async () => {
      if (this.#former !== undefined || this.#isClosed) return undefined;
      const path = pathOf(this.#dir, this.#number + 1);
      await this.#store.remove(path);
      this.#copy = await this.#store.open(path);
      return this.#copy;
    });
  }

  /**
   * Puts the copy in force, durably: it holds all that the present backend does, to which nothing is written any more.
   * That one stays open until `retireFormer`. False, with the present one in force, when it was abandoned or cannot be
   * pointed to. Errors: DiskError, after which the member must stop, as with `install`.
   */
  adoptCopy(copy: Backend): Promise<boolean> {
    return this.#inTurn(async () => {
      if (this.#copy !== copy || !(await this.#isDurable(copy))) return false;
      this.#copy = undefined; // from here on it may be in force: nobody removes it
      const former = { backend: this.#backend, number: this.#number };
      const number = former.number + 1;
      try {
        await writePointer(this.#disk, this.#dir, { number, form: this.form });
      } catch (error) {
        const found = await readPointer(this.#disk, this.#dir).catch(() => undefined);
        if (found?.number !== former.number)
          throw new DiskError('IO', this.#dir, `which backend is in force? ${error}`);
        this.#copy = copy;
        return false;
      }
      this.#former = former;
      this.#number = number;
      this.#backend = copy;
      return true;
    });
  }

  /** Closes and removes the backend that was replaced, when nobody reads it any more. */
  retireFormer(): void {
    const former = this.#former;
    if (former === undefined || this.#retired !== undefined) return;
    this.#retired = this.#retire(former).then(() => {
      this.#former = undefined;
      this.#retired = undefined;
    });
  }

  /** Removes the copy unless it is in force. */
  abandonCopy(copy: Backend): Promise<void> {
    return this.#inTurn(() => this.#abandon(copy));
  }

  /** After an installation that is under way: the backend that it opens is closed, too. */
  close(): Promise<void> {
    return this.#inTurn(async () => {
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

  /** It may be there because it could not be written: then it cannot be closed well, either. */
  async #abandon(copy: Backend | undefined): Promise<void> {
    if (copy === undefined || this.#copy !== copy) return;
    this.#copy = undefined;
    await copy.close().catch(() => undefined);
    await this.#store.remove(pathOf(this.#dir, this.#number + 1)).catch(() => undefined); // the next one's start does
  }

  /** One after the other: a snapshot and a copy take the same number. */
  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#turn.then(work);
    this.#turn = done.catch(() => undefined);
    return done;
  }

  /** What is left of it the next start removes. */
  async #retire({ backend, number }: { readonly backend: Backend; readonly number: number }): Promise<void> {
    try {
      await backend.unread();
      await backend.close();
      await this.#store.remove(pathOf(this.#dir, number));
    } catch {}
  }

  /** Its views are closed. */
  async #endFormer(): Promise<void> {
    await this.#former?.backend.close();
    this.retireFormer();
    await this.#retired;
  }

  async #point(number: number, next: Backend): Promise<void> {
    try {
      await writePointer(this.#disk, this.#dir, { number, form: this.form });
    } catch (error) {
      await next.close();
      throw error;
    }
  }
}

/** Undefined in a new directory. Errors: DiskError CORRUPT. */
async function readPointer(disk: Disk, dir: string): Promise<Pointer | undefined> {
  const path = join(dir, CURRENT_NAME);
  if (!(await disk.exists(path))) return undefined;
  const match = POINTER.exec(utf8Text(await disk.readFile(path)));
  if (match === null) throw new DiskError('CORRUPT', path, 'this file should hold a number');
  const form = FORMS.find((name) => match[2] === ` ${name}`) ?? 'plain';
  return { number: Number(match[1]), form };
}

async function writePointer(disk: Disk, dir: string, pointer: Pointer): Promise<Pointer> {
  const text = `${pointer.number}${pointer.form === 'plain' ? '' : ` ${pointer.form}`}\n`;
  await disk.writeFileAtomically(join(dir, CURRENT_NAME), utf8Bytes(text));
  return pointer;
}

/** Copies every row of a backend into its next neighbour, which is durable when this resolves. */
async function copyRows(
  disk: Disk,
  dir: string,
  { from, to, number }: { readonly from: FormedStore; readonly to: FormedStore; readonly number: number },
): Promise<void> {
  const source = await from.open(pathOf(dir, number));
  const target = await to.open(pathOf(dir, number + 1));
  const view = source.view();
  try {
    for (const space of KEYSPACES) {
      for (let start: Uint8Array = new Uint8Array(0); ; ) {
        const rows = await view.scan(space, { from: start, ...COPY_ROWS });
        const last = rows.at(-1);
        if (last === undefined) break;
        await target.write(rows.map(({ key, value }): BackendOp => ({ op: 'put', space, key, value })));
        start = keyBehind(last.key);
      }
    }
    await target.sync();
    await disk.syncDirectory(dir);
  } finally {
    await view.close();
    await target.close();
    await source.close();
  }
}

function pathOf(dir: string, number: number): string {
  return join(dir, String(number));
}
