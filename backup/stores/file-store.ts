import { randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { link, open, readdir, readFile, rename, rm, rmdir, stat, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { messageOf } from '../../base/error-message.ts';
import { DiskError } from '../../io/interfaces.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import { errnoOf } from '../../io/node/disk-error.ts';
import { ArchiveError } from '../archive-error.ts';
import { TIMELINES } from '../format/names.ts';
import { ARCHIVE_LIMITS } from '../limits.ts';
import {
  type ByteRange,
  noRequests,
  type ObjectStore,
  type Pieces,
  type RequestCounts,
  type StoredObject,
} from '../object-store.ts';

/** The folder of unfinished uploads. Those that a crash left are removed after this long without a write. */
const PARTIAL = '.partial';
const PARTIAL_MS = 3_600_000;

/** Objects as files below a directory, which all members share (NFS, for example). Only the owner can read them. */
export class FileStore implements ObjectStore {
  readonly #root: string;
  readonly #receipt: string | undefined;
  readonly #requests: RequestCounts;
  #isClosed = false;
  #isSwept = false;
  #wasUsed = false;

  /** The local file `receipt` remembers that `root` held an archive. An empty mount point is then rejected. */
  constructor(root: string, receipt?: string, requests = noRequests()) {
    this.#requests = requests;
    this.#root = root;
    this.#receipt = receipt;
  }

  put(name: string, content: Pieces): Promise<void> {
    this.#requests.put++;
    return this.#attempt(async () => {
      const path = join(this.#root, name);
      const partial = join(this.#root, PARTIAL, randomUUID());
      await nodeDisk.makeDirectory(dirname(partial));
      await this.#sweep();
      try {
        await this.#write(partial, content);
        await nodeDisk.makeDirectory(dirname(path));
        // Unlike a rename, a link never replaces a file. Some network file systems have no links.
        await link(partial, path).catch((error: unknown) =>
          errnoOf(error) === 'EEXIST' ? undefined : rename(partial, path),
        );
        await nodeDisk.syncDirectory(dirname(path));
      } finally {
        await rm(partial, { force: true });
      }
    });
  }

  async *get(name: string, range?: ByteRange): AsyncGenerator<Uint8Array, void> {
    this.#requests.get++;
    try {
      const part = range && { start: range.start, end: range.end - 1 };
      yield* createReadStream(join(this.#root, name), { ...part, highWaterMark: ARCHIVE_LIMITS.batchBytes });
    } catch (error) {
      if (errnoOf(error) !== 'ENOENT') throw unavailable(error);
      // An empty mount point does not prove that the object is absent.
      const isEmpty = (await readdir(this.#root).catch(() => [])).length === 0;
      throw isEmpty
        ? new ArchiveError('UNAVAILABLE', `${this.#root} is empty, or not mounted`)
        : new ArchiveError('MISSING', `${name} is missing`);
    }
  }

  list(prefix: string, after = '', limit = Number.POSITIVE_INFINITY): Promise<readonly StoredObject[]> {
    this.#requests.list++;
    const found: StoredObject[] = [];
    const visit = async (folder: string): Promise<void> => {
      const entries = (await readdir(join(this.#root, folder), { withFileTypes: true }).catch(ifAbsent)) ?? [];
      const names = entries.map((entry) => `${folder}${entry.name}${entry.isDirectory() ? '/' : ''}`).sort();
      // One call at a time, because the member's own disk writes share Node's thread pool.
      for (const name of names) {
        if (found.length >= limit) return;
        if (name.endsWith('/')) {
          if (name > after || after.startsWith(name)) await visit(name);
        } else if (name > after) {
          const file = await stat(join(this.#root, name)).catch(ifAbsent);
          if (file !== undefined) found.push({ name, sizeBytes: file.size });
        }
      }
    };
    return this.#attempt(() => visit(prefix).then(() => found));
  }

  remove(name: string): Promise<void> {
    this.#requests.delete++;
    return this.#attempt(async () => {
      const path = join(this.#root, name);
      await rm(path, { force: true });
      // This succeeds only for a folder of segments that is now empty.
      if (basename(dirname(dirname(path))) === 'log') await rmdir(dirname(path)).catch(() => undefined);
    });
  }

  findMissingDirectory(): Promise<string | undefined> {
    return this.#attempt(async () => ((await stat(this.#root).catch(ifAbsent)) === undefined ? this.#root : undefined));
  }

  close(): void {
    this.#isClosed = true;
  }

  async #write(path: string, content: Pieces): Promise<void> {
    const file = await open(path, 'wx', 0o600);
    try {
      let pieces: Uint8Array[] = [];
      let heldBytes = 0;
      let unsyncedBytes = 0;
      const flush = async (): Promise<void> => {
        this.#assertOpen();
        const { bytesWritten } = await file.writev(pieces);
        if (bytesWritten < heldBytes) throw new ArchiveError('UNAVAILABLE', `${this.#root}: the disk is full`);
        [pieces, heldBytes] = [[], 0];
        unsyncedBytes += bytesWritten;
        if (unsyncedBytes < ARCHIVE_LIMITS.fileSyncBytes) return;
        unsyncedBytes = 0;
        await file.datasync();
      };
      for await (const piece of content) {
        pieces.push(piece);
        heldBytes += piece.length;
        if (heldBytes >= ARCHIVE_LIMITS.batchBytes) await flush();
      }
      if (heldBytes > 0) await flush();
      await file.datasync();
    } finally {
      await file.close();
    }
  }

  async #sweep(): Promise<void> {
    if (this.#isSwept) return;
    this.#isSwept = true;
    for (const name of await readdir(join(this.#root, PARTIAL))) {
      const path = join(this.#root, PARTIAL, name);
      const file = await stat(path).catch(ifAbsent);
      if (file !== undefined && Date.now() - file.mtimeMs > PARTIAL_MS) await rm(path, { force: true });
    }
  }

  #assertOpen(): void {
    if (this.#isClosed) throw new ArchiveError('UNAVAILABLE', 'the archive is closed');
  }

  async #attempt<T>(work: () => Promise<T>): Promise<T> {
    this.#assertOpen();
    try {
      await this.#assertMounted();
      return await work();
    } catch (error) {
      throw unavailable(error);
    }
  }

  async #assertMounted(): Promise<void> {
    const root = this.#root;
    const receipt = this.#receipt;
    if (receipt === undefined) return;
    const has = async (name: string): Promise<boolean> => (await stat(join(root, name)).catch(ifAbsent)) !== undefined;
    if ((await has(PARTIAL)) || (await has(TIMELINES))) {
      // A full local disk must not stop the backup.
      if (!this.#wasUsed) await writeFile(receipt, root, { mode: 0o600 }).catch(() => undefined);
      this.#wasUsed = true;
    } else if (this.#wasUsed || (await readFile(receipt, 'utf8').catch(ifAbsent)) === root) {
      const advice = `mount it, or create ${join(root, TIMELINES)} to start a new archive there`;
      throw new ArchiveError('UNAVAILABLE', `${root} no longer holds the archive: ${advice}`);
    }
  }
}

function ifAbsent(error: unknown): undefined {
  if (errnoOf(error) !== 'ENOENT') throw error;
  return undefined;
}

function unavailable(error: unknown): ArchiveError {
  // A DiskError in the chain would report a full archive as the member's own full disk.
  const cause = error instanceof DiskError ? error.cause : error;
  return error instanceof ArchiveError ? error : new ArchiveError('UNAVAILABLE', messageOf(error), { cause });
}
