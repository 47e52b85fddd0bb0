import type { Disk } from '../../io/interfaces.ts';
import { BACKEND_LIMITS } from './limits.ts';

export interface EarlySyncOptions {
  readonly disk: Disk;
  /** The database directory. */
  readonly directory: string;
  readonly isCompacting: () => boolean;
}

const FILE = /^(\d+)\.(?:blob|sst)$/;

/**
 * Syncs a compaction's output files while they grow. RocksDB syncs each file only when it is complete, with up to 256
 * MiB still in the page cache. Until that is flushed every other sync on the disk waits, including the WAL's and
 * therefore every client write. RocksDB's `bytes_per_sync` option would solve this, but the package does not expose it.
 */
export class EarlySync {
  readonly #options: EarlySyncOptions;
  /** The synced size of each file seen in the last check. */
  #synced: ReadonlyMap<string, number> = new Map();
  #running: Promise<void> | undefined;
  #isAwake = false;
  #endPause: (() => void) | undefined;
  #stopped = false;

  constructor(options: EarlySyncOptions) {
    this.#options = options;
  }

  /** Called after a write or a compaction request, either of which may start a compaction. */
  wake(): void {
    this.#isAwake = true;
    if (this.#running !== undefined || this.#stopped) return;
    // Ignore errors: a database that cannot report its compactions also fails the next write.
    const ended = (): void => {
      this.#running = undefined;
    };
    this.#running = this.#run().then(ended, ended);
  }

  /** Stops syncing and resolves when all files are closed. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#endPause?.();
    await this.#running;
  }

  /** Polls until there has been no write since the last check and no compaction is running. */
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

  /** Returns the newest files, which include those being written. */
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

  /** Returns the file's synced size. Errors are ignored, because RocksDB encounters them when it syncs the file. */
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
