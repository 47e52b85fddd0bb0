import { link } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf } from '../../base/error-message.ts';
import { type Disk, DiskError } from '../../io/interfaces.ts';
import { planDescriptors } from '../../io/node/descriptors.ts';
import type { BackendRow, FrozenView } from './backend.ts';
import { FrozenThread, type ThreadCall } from './frozen-thread.ts';
import { BACKEND_LIMITS } from './limits.ts';
import type { RocksOptions } from './rocks-database.ts';

/** The folder of the checkpoints. It is inside the database, so it is moved and deleted with that. */
const FOLDER = 'frozen';

/** Deletes the checkpoints that a killed process has left in the database at `path`. Errors: DiskError. */
export function removeCheckpoints(disk: Disk, path: string): Promise<void> {
  return disk.removeTree(join(path, FOLDER));
}

export interface CheckpointsOptions {
  readonly disk: Disk;
  /** The database's directory and options. */
  readonly path: string;
  readonly options: RocksOptions;
  /** Flushes the database and links its files into a new directory. */
  readonly create: (target: string) => Promise<void>;
  /** Called when a checkpoint has been deleted. */
  readonly onRemoved: () => void;
}

/** The frozen views of one database. Each is a checkpoint, and they share a thread, which exists only while they do. */
export class Checkpoints {
  readonly #options: CheckpointsOptions;
  /** The function that closes each checkpoint, from before its creation until after its deletion. */
  readonly #open = new Set<() => Promise<void>>();
  readonly #maxOpen = Math.max(1, Math.floor(planDescriptors().databaseFiles / BACKEND_LIMITS.checkpointFiles));
  #thread: FrozenThread | undefined;
  #lastNumber = 0;
  #hasWarned = false;

  constructor(options: CheckpointsOptions) {
    this.#options = options;
  }

  get count(): number {
    return this.#open.size;
  }

  /** Returns a new view, or undefined if too many are open, or if the disk or the system does not allow one. Errors: CORRUPT. */
  async freeze(): Promise<FrozenView | undefined> {
    if (this.#open.size >= this.#maxOpen) return undefined;
    const { path: database, options } = this.#options;
    const path = join(database, FOLDER, String(++this.#lastNumber));
    let closing: Promise<void> | undefined;
    const close = (): Promise<void> => (closing ??= this.#remove(path, opening, close));
    this.#open.add(close);
    const opening = this.#create(path);
    try {
      const thread = await opening;
      const assertOpen = (): void => {
        if (closing !== undefined) throw new DiskError('CLOSED', path, 'the view is closed');
      };
      return viewOf(close, async (call) => {
        assertOpen();
        return thread.call(path, call).finally(assertOpen);
      });
    } catch (error) {
      if (error instanceof DiskError && error.code === 'CORRUPT') {
        await close();
        throw error;
      }
      if (!this.#hasWarned && closing === undefined) options.onUnthreaded?.(messageOf(error));
      this.#hasWarned = true;
      await close();
      return undefined;
    }
  }

  async close(): Promise<void> {
    await Promise.all([...this.#open].map((close) => close()));
  }

  async #create(path: string): Promise<FrozenThread> {
    const { disk, path: database, create } = this.#options;
    const { onUnthreaded: _, ...options } = this.#options.options;
    if (this.#thread?.isLost !== false) this.#thread = new FrozenThread(options);
    const thread = this.#thread;
    await disk.makeDirectory(join(database, FOLDER));
    // On a file system without hard links, RocksDB would copy the whole database.
    await link(join(database, 'CURRENT'), path);
    await disk.remove(path);
    await create(path);
    await thread.call(path, { type: 'open' });
    return thread;
  }

  /** Ignores errors, because the next start deletes any leftovers. */
  async #remove(path: string, opening: Promise<FrozenThread>, close: () => Promise<void>): Promise<void> {
    const { disk, onRemoved } = this.#options;
    await opening.then((thread) => thread.call(path, { type: 'close' })).catch(() => undefined);
    // One at a time, so that the log's syncs find a free pool thread. Truncating a link would destroy the database's file.
    for (const name of await disk.list(path).catch(() => []))
      await disk.remove(join(path, name)).catch(() => undefined);
    await disk.removeTree(path).catch(() => undefined);
    // Another view may begin or end during each wait.
    while (this.#open.size === 1 && this.#thread !== undefined) {
      const thread = this.#thread;
      this.#thread = undefined;
      await thread.end();
    }
    this.#open.delete(close);
    onRemoved();
  }
}

function viewOf(close: () => Promise<void>, call: (call: ThreadCall) => Promise<unknown>): FrozenView {
  let readers = 0;
  return {
    close,
    scan: (space, range) => call({ type: 'scan', space, range }) as Promise<readonly BackendRow[]>,
    start: ({ module, name }, setup) => {
      const reader = readers++;
      let requests = 0;
      return (request) => {
        const start = requests++ === 0 ? { module, name, setup } : undefined;
        return call({ type: 'read', reader, start, request }) as Promise<never>;
      };
    },
  };
}
