import type { Disk } from '../../io/interfaces.ts';
import { BACKEND_LIMITS } from './limits.ts';

export interface EarlySyncOptions {
  readonly disk: Disk;
  /** Has the files of the database. */
  readonly directory: string;
  readonly isCompacting: () => boolean;
}

const FILE = /^(\d+)\.(?:blob|sst)$/;

/**
 * Brings the files that a compaction writes to the disk while they grow. RocksDB syncs each at its end, when it may have
 * 256 MiB in memory only: until those are written, all else that the disk is asked to sync waits, and that is the log
 * of the member, so every write of a client. RocksDB has a setting for this, `bytes_per_sync`, which the package does not
 * pass on.
 */
export class EarlySync {
  readonly #options: EarlySyncOptions;
  /** How much of which file has been synced, of those that were looked at last. */
  #synced: ReadonlyMap<string, number> = new Map();
  #running: Promise<void> | undefined;
  #isAwake = false;
  #endPause: (() => void) | undefined;
  #stopped = false;

  constructor(options: EarlySyncOptions) {
    this.#options = options;
  }

  /** The database was written to, or asked to compact: it may begin to. */
  wake(): void {
    this.#isAwake = true;
    if (this.#running !== undefined || this.#stopped) return;
    // A database that cannot say whether it compacts fails the next write, too.
    const ended = (): void => {
      this.#running = undefined;
    };
    this.#running = this.#run().then(ended, ended);
  }

  /** Resolves when it has no file open any more. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#endPause?.();
    await this.#running;
  }

  /** Ends when nobody has written since the last look, and nothing is compacted. */
  async #run(): Promise<void> {
    while (!this.#stopped) {
      const isCompacting = this.#options.isCompacting();
      if (isCompacting) await this.#look();
      else if (!this.#isAwake) return;
      this.#isAwake = false;
      await this.#pause(isCompacting ? BACKEND_LIMITS.earlySyncMs : BACKEND_LIMITS.compactionLookMs);
    }
  }

  async #look(): Promise<void> {
    const names = await this.#newestFiles();
    const sizes = names.map(async (name) => [name, await this.#syncIfGrown(name)] as const);
    this.#synced = new Map(await Promise.all(sizes));
  }

  /** What is being written is among them. */
  async #newestFiles(): Promise<readonly string[]> {
    const names = await this.#options.disk.list(this.#options.directory).catch(() => []);
    const numbered = names.flatMap((name) => {
      const number = FILE.exec(name)?.[1];
      return number === undefined ? [] : [{ name, number: Number(number) }];
    });
    return numbered
      .sort((a, b) => b.number - a.number)
      .slice(0, BACKEND_LIMITS.growingFiles)
      .map(({ name }) => name);
  }

  /** Returns how much of it is synced. A failure is not told: it meets RocksDB, too, when that syncs the file. */
  async #syncIfGrown(name: string): Promise<number> {
    const { disk, directory } = this.#options;
    const syncedBytes = this.#synced.get(name) ?? 0;
    try {
      const file = await disk.open(`${directory}/${name}`, 'read');
      try {
        const sizeBytes = await file.size();
        if (sizeBytes - syncedBytes < BACKEND_LIMITS.earlySyncBytes) return syncedBytes;
        await file.sync();
        return sizeBytes;
      } finally {
        await file.close();
      }
    } catch {
      return syncedBytes;
    }
  }

  async #pause(ms: number): Promise<void> {
    if (this.#stopped) return;
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, ms).unref();
      this.#endPause = () => {
        clearTimeout(timer);
        resolve();
      };
    });
    this.#endPause = undefined;
  }
}
