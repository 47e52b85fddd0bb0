import { execFile } from 'node:child_process';
import { mkdir, open, rm, statfs, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

const execute = promisify(execFile);

/** Enough for a member's log, its backend and the writes of a run. */
const DISK_BYTES = 512 * 1024 * 1024;
/** The smallest unit that can be allocated to a file. */
const BLOCK_BYTES = 4096;

/**
 * A small file system of its own (ext4 in an image file, through a loop device): it can be full without an effect on
 * the rest of the machine. Needs root.
 */
export class SmallDisk {
  /** The mount point. */
  readonly path: string;
  /** The number of ballast files. */
  #files = 0;

  private constructor(path: string) {
    this.path = path;
  }

  /** Creates one disk for each of `count` members, or none if any fails. Errors: SmallDiskError. */
  static async makeAll(directory: string, count: number): Promise<readonly SmallDisk[]> {
    const made: SmallDisk[] = [];
    try {
      for (let i = 1; i <= count; i++) made.push(await SmallDisk.make(directory, `m${i}`));
      return made;
    } catch (error) {
      for (const disk of made) await disk.unmount();
      throw error;
    }
  }

  /** Creates and mounts a disk in `directory`. Errors: SmallDiskError with a one-line message. */
  static async make(directory: string, name: string): Promise<SmallDisk> {
    const path = join(directory, `${name}.disk`);
    const image = `${path}.img`;
    try {
      await mkdir(path, { mode: 0o700 });
      await (await open(image, 'wx', 0o600)).close();
      await truncate(image, DISK_BYTES);
      // Without blocks reserved for root and without a journal, all of it can be filled.
      await execute('mkfs.ext4', ['-q', '-m', '0', '-O', '^has_journal', image]);
      await execute('mount', ['-o', 'loop', image, path]);
    } catch (error) {
      throw new SmallDiskError(error instanceof Error ? error.message.trim().replaceAll('\n', ' ') : String(error));
    }
    return new SmallDisk(path);
  }

  /** Leaves about `freeBytes` free: files without a use fill the rest. */
  async fill(freeBytes: number): Promise<void> {
    // A file system's overhead is known only after allocating, so halve the remaining amount until it fits.
    for (let wanted = (await this.freeBytes()) - freeBytes; wanted >= BLOCK_BYTES; ) {
      const isTaken = await execute('fallocate', ['-l', String(wanted), `${this.#ballast}-${this.#files++}`]).then(
        () => true,
        () => false,
      );
      const excess = (await this.freeBytes()) - freeBytes;
      wanted = isTaken ? excess : Math.min(excess, Math.floor(wanted / 2));
    }
  }

  async empty(): Promise<void> {
    while (this.#files > 0) await rm(`${this.#ballast}-${--this.#files}`, { force: true });
  }

  async freeBytes(): Promise<number> {
    const { bavail, bsize } = await statfs(this.path);
    return bavail * bsize;
  }

  /** Unmounts the disk. It is released when the last process with an open file on it has exited. */
  async unmount(): Promise<void> {
    await execute('umount', ['--lazy', this.path]);
  }

  get #ballast(): string {
    return join(this.path, 'ballast');
  }
}

/** Thrown if this machine does not allow mounting a file system. */
export class SmallDiskError extends Error {
  override readonly name = 'SmallDiskError';
}
