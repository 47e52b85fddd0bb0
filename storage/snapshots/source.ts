import { keyBehind } from '../../base/bytes.ts';
import { type Disk, DiskError, type DiskFile } from '../../io/interfaces.ts';
import type { SnapshotMeta } from '../../raft/types.ts';
import type { BackendOp, BackendView } from '../backend/backend.ts';
import { KEYSPACES } from '../backend/keyspaces.ts';
import { BACKEND_LIMITS } from '../backend/limits.ts';
import { removeFile } from '../backend/remove-database.ts';
import { snapshotPath } from './files.ts';
import { encodeBlock, encodeHeader, encodeTrailer, type SnapshotHeader, sizeOfRow } from './format.ts';
import { SNAPSHOT_LIMITS } from './limits.ts';
import { PieceChecksums } from './piece-checksums.ts';
import { SnapshotError } from './snapshot-error.ts';

/** A snapshot that followers read, each at its own pace. */
export interface SnapshotSource {
  readonly meta: SnapshotMeta;
  /**
   * Returns up to `maxBytes` from `offset`, waiting until they are written. Repeated reads return the same bytes.
   * `done` marks the last bytes.
   * Errors: SnapshotError CORRUPT if the file has changed since it was written; DiskError if reading or writing it
   * failed.
   */
  read(offset: number, maxBytes: number): Promise<{ readonly data: Uint8Array; readonly done: boolean }>;
  /** Removes the file, now or at the next start. Pending reads fail with DiskError CLOSED. */
  close(): Promise<void>;
}

/**
 * Starts writing the snapshot at `header.meta` to a file in `dir`; followers can read it while it is written. `view`
 * must have been taken when exactly `header.meta.index` was applied, and is closed once it has been read. The file lets
 * any number of followers read any offset, and reads are verified against the checksums of the written data. It is
 * useless after this process exits. Only a large one is synced, in small steps, so that it does not stall the log.
 */
export async function openSnapshotSource(
  disk: Disk,
  dir: string,
  view: BackendView,
  header: SnapshotHeader,
): Promise<SnapshotSource> {
  try {
    const path = snapshotPath(dir, header.meta);
    await disk.makeDirectory(dir);
    if (await disk.exists(path)) await removeFile(disk, path);
    const writing = await disk.open(path, 'create');
    const reading = await disk.open(path, 'read');
    return new FileSource(header, { disk, path, writing, reading, view });
  } catch (error) {
    await view.close();
    throw error;
  }
}

interface SourceParts {
  readonly disk: Disk;
  readonly path: string;
  readonly writing: DiskFile;
  readonly reading: DiskFile;
  readonly view: BackendView;
}

class FileSource implements SnapshotSource {
  readonly meta: SnapshotMeta;
  readonly #parts: SourceParts;
  readonly #pieces = new PieceChecksums();
  readonly #written: Promise<void>;
  /** How many of the bytes in `#pieces` are in the file. */
  #writtenBytes = 0;
  #isWhole = false;
  #failure: unknown;
  #waiting: (() => void)[] = [];
  /** Reads in progress. */
  readonly #reads = new Set<Promise<unknown>>();

  constructor(header: SnapshotHeader, parts: SourceParts) {
    this.meta = header.meta;
    this.#parts = parts;
    this.#written = this.#writeAll(header);
  }

  async read(offset: number, maxBytes: number): Promise<{ readonly data: Uint8Array; readonly done: boolean }> {
    await this.#reached(this.#pieces.endAround(offset + maxBytes));
    const { start, end } = this.#pieces.around(offset, Math.min(offset + maxBytes, this.#writtenBytes));
    const reading = this.#parts.reading.read(start, end - start);
    this.#reads.add(reading);
    const whole = await reading.finally(() => this.#reads.delete(reading));
    if (!this.#pieces.fits(start, whole))
      throw new SnapshotError('CORRUPT', this.#parts.path, `bytes ${start} to ${end} are not what was written`);
    const data = whole.subarray(offset - start, offset - start + maxBytes);
    return { data, done: this.#isWhole && offset + data.length >= this.#writtenBytes };
  }

  async close(): Promise<void> {
    this.#fail(new DiskError('CLOSED', this.#parts.path, 'the snapshot is closed'));
    await this.#written;
    await Promise.allSettled(this.#reads);
    const { disk, path, reading } = this.#parts;
    await Promise.allSettled([reading.close(), removeFile(disk, path)]);
  }

  /** Resolves when the file has `sizeBytes` or is complete. */
  async #reached(sizeBytes: number): Promise<void> {
    while (this.#failure === undefined && !this.#isWhole && this.#writtenBytes < sizeBytes)
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    if (this.#failure !== undefined) throw this.#failure;
  }

  async #writeAll(header: SnapshotHeader): Promise<void> {
    const { view, writing } = this.#parts;
    let syncAtBytes: number = SNAPSHOT_LIMITS.unsyncedBytes;
    try {
      for await (const bytes of snapshotOf(view, header)) {
        if (this.#failure !== undefined) break;
        this.#pieces.add(bytes); // checksum the bytes before they reach the disk
        await writing.write(this.#writtenBytes, [bytes]);
        this.#writtenBytes += bytes.length;
        this.#wake();
        if (this.#writtenBytes < syncAtBytes) continue;
        syncAtBytes = this.#writtenBytes + BACKEND_LIMITS.earlySyncBytes;
        await writing.sync();
      }
      this.#isWhole = true;
      this.#wake();
    } catch (error) {
      this.#fail(error);
    } finally {
      await Promise.allSettled([view.close(), writing.close()]);
    }
  }

  #fail(error: unknown): void {
    this.#failure ??= error;
    this.#wake();
  }

  #wake(): void {
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}

/** Header, blocks and trailer, as `format.ts` describes them. */
async function* snapshotOf(view: BackendView, header: SnapshotHeader): AsyncGenerator<Buffer, void> {
  const head = encodeHeader(header);
  yield head.bytes;
  let { checksum } = head;
  let rows = 0;
  for await (const block of blocksOf(view)) {
    const encoded = encodeBlock(block, checksum);
    yield encoded.bytes;
    checksum = encoded.checksum;
    rows += block.length;
  }
  yield encodeTrailer(rows, checksum);
}

type Put = Extract<BackendOp, { op: 'put' }>;

const SCAN_BOUNDS = { limit: SNAPSHOT_LIMITS.scanRows, maxBytes: SNAPSHOT_LIMITS.blockBytes } as const;

/** Every row of the view, in blocks of about SNAPSHOT_LIMITS.blockBytes. */
async function* blocksOf(view: BackendView): AsyncGenerator<readonly Put[], void> {
  let block: Put[] = [];
  let bytes = 0;
  for (const space of KEYSPACES) {
    for (let from: Uint8Array = new Uint8Array(0); ; ) {
      const rows = await view.scan(space, { from, ...SCAN_BOUNDS });
      const last = rows.at(-1);
      if (last === undefined) break;
      from = keyBehind(last.key);
      for (const { key, value } of rows) {
        block.push({ op: 'put', space, key, value });
        bytes += sizeOfRow({ key, value });
      }
      if (bytes >= SNAPSHOT_LIMITS.blockBytes) {
        yield block;
        block = [];
        bytes = 0;
      }
    }
  }
  if (block.length > 0) yield block;
}
