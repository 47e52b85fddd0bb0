import { join } from 'node:path';
import { assert } from '../../base/assert.ts';
import { crc32c } from '../../base/crc32c.ts';
import type { Disk, DiskFile, WriteOptions } from '../../io/interfaces.ts';
import { encodeFrame, sizeOfFrame } from './frame.ts';
import { encodePrologue, PROLOGUE_BYTES, type Prologue, segmentName, WAL_FORMAT_VERSION } from './prologue.ts';
import type { WalRecords } from './records.ts';

/** The file that becomes the next segment. It is never read, so its contents after a crash do not matter. */
export const NEXT_SEGMENT_NAME = 'next.tmp';

/** Kept free in every segment for the seal. */
export const SEAL_BYTES = sizeOfFrame({ seal: true });

/** File sizes in bytes, and the state that a log's segments share. */
export interface SegmentOptions {
  readonly segmentBytes: number;
  readonly allocateStepBytes: number;
  readonly scratch: Scratch;
}

/** Batches up to this size are assembled in a reused buffer. */
const MAX_SCRATCH_BYTES = 1024 * 1024;

/** The buffer in which writes are assembled. It can be reused once a write has completed. */
export class Scratch {
  #buffer = Buffer.alloc(0);

  take(sizeBytes: number): Buffer {
    if (sizeBytes > MAX_SCRATCH_BYTES) return Buffer.allocUnsafeSlow(sizeBytes);
    if (sizeBytes > this.#buffer.length) this.#buffer = Buffer.allocUnsafeSlow(2 ** Math.ceil(Math.log2(sizeBytes)));
    return this.#buffer;
  }
}

/** Creates and preallocates a file that is not part of the log yet. */
export async function prepareSegmentFile(disk: Disk, directory: string, options: SegmentOptions): Promise<DiskFile> {
  const path = join(directory, NEXT_SEGMENT_NAME);
  if (await disk.exists(path)) await disk.remove(path);
  const file = await disk.open(path, 'create', { durableWrites: true });
  await file.allocate(Math.min(options.allocateStepBytes, options.segmentBytes));
  await file.sync();
  return file;
}

/**
 * Returns the next segment's prologue. Its salt derives from the whole history, so it differs from that of any earlier
 * segment with the same number.
 */
export function successorOf(
  prologue: Prologue,
  end: { readonly endBytes: number; readonly lastIndex: number },
): Prologue {
  const history = Buffer.alloc(24);
  history.writeUInt32LE(prologue.salt, 0);
  history.writeUInt32LE(end.endBytes, 4);
  history.writeBigUInt64LE(BigInt(prologue.sequence), 8);
  history.writeBigUInt64LE(BigInt(end.lastIndex), 16);
  return {
    version: WAL_FORMAT_VERSION,
    sequence: prologue.sequence + 1,
    salt: crc32c(history),
    lastIndex: end.lastIndex,
  };
}

/**
 * Makes the prepared file the newest segment. `head` repeats the state in older segments that must outlive them. The
 * file is renamed only after its head is durable, and the rename is durable when this resolves.
 */
export async function startSegment(
  disk: Disk,
  directory: string,
  file: DiskFile,
  segment: { prologue: Prologue; head: WalRecords; options: SegmentOptions },
): Promise<Segment> {
  const { prologue, head, options } = segment;
  const start = Buffer.allocUnsafe(PROLOGUE_BYTES + sizeOfFrame(head));
  encodePrologue(start, prologue);
  encodeFrame(start, PROLOGUE_BYTES, { records: head, prologue, offset: PROLOGUE_BYTES, durableBytes: 0 });
  await file.write(0, [start]);
  await file.sync();
  const path = join(directory, segmentName(prologue.sequence));
  await disk.rename(join(directory, NEXT_SEGMENT_NAME), path);
  await disk.syncDirectory(directory);
  const allocatedBytes = await file.size();
  return new Segment(file, { path, prologue, endBytes: start.length, maxIndex: 0, allocatedBytes, options });
}

/**
 * The segment being written. Invariants: `durableBytes` <= `endBytes` <= the allocated size, and all bytes after
 * `endBytes` are zero. Group commit ensures one write or sync at a time; preallocation runs concurrently.
 */
export class Segment {
  readonly path: string;
  readonly prologue: Prologue;
  readonly #file: DiskFile;
  readonly #options: SegmentOptions;
  #endBytes: number;
  #durableBytes: number;
  #allocatedBytes: number;
  #growing: Promise<void> | undefined;
  /** The highest index of an entry in this file. */
  maxIndex: number;

  constructor(
    file: DiskFile,
    state: {
      path: string;
      prologue: Prologue;
      endBytes: number;
      maxIndex: number;
      allocatedBytes: number;
      options: SegmentOptions;
    },
  ) {
    this.path = state.path;
    this.prologue = state.prologue;
    this.#file = file;
    this.#options = state.options;
    this.#endBytes = state.endBytes;
    this.#durableBytes = state.endBytes;
    this.#allocatedBytes = state.allocatedBytes;
    this.maxIndex = state.maxIndex;
  }

  get endBytes(): number {
    return this.#endBytes;
  }

  get isDurable(): boolean {
    return this.#durableBytes === this.#endBytes;
  }

  /** Reports whether a frame of this size fits. A segment with only its head (`isFirst`) accepts any size. */
  hasRoomFor(frameBytes: number, isFirst: boolean): boolean {
    return isFirst || this.#endBytes + frameBytes + SEAL_BYTES <= this.#options.segmentBytes;
  }

  /**
   * Writes one frame per append, in order, with a single write. If `durable` is set and all earlier writes are durable,
   * the frames are durable when this resolves. Otherwise they need a sync().
   */
  write(appends: readonly WalRecords[], { durable = false }: WriteOptions = {}): Promise<void> {
    const isSynced = durable && this.isDurable;
    let size = 0;
    for (const records of appends) size += sizeOfFrame(records);
    const buffer = this.#options.scratch.take(size);
    const { prologue } = this;
    const start = this.#endBytes;
    let at = 0;
    for (const records of appends)
      at += encodeFrame(buffer, at, { records, prologue, offset: start + at, durableBytes: this.#durableBytes });
    assert(at === size, 'a frame has the size that was announced');
    const write = (): Promise<void> => this.#file.write(start, [buffer.subarray(0, size)], { durable: isSynced });
    const end = start + size;
    const written = end <= this.#allocatedBytes ? write() : this.#reserve(end).then(write);
    return written.then(() => {
      this.#endBytes = end;
      if (isSynced) this.#durableBytes = end;
      this.#growAhead();
    });
  }

  async sync(): Promise<void> {
    const end = this.#endBytes;
    await this.#file.sync();
    this.#durableBytes = end;
  }

  async close(): Promise<void> {
    await this.#growing;
    await this.#file.close();
  }

  /** Waits for more space when the writer has caught up with the preallocation. */
  async #reserve(neededBytes: number): Promise<void> {
    if (neededBytes <= this.#allocatedBytes) return;
    await this.#growing;
    if (neededBytes > this.#allocatedBytes) await this.#grow(neededBytes);
  }

  /**
   * Preallocates the next step in the background. A failure is ignored here and recurs in the write that needs the
   * space.
   */
  #growAhead(): void {
    const { segmentBytes, allocateStepBytes } = this.#options;
    const isNear = this.#endBytes + allocateStepBytes / 2 > this.#allocatedBytes;
    if (!isNear || this.#allocatedBytes >= segmentBytes || this.#growing !== undefined) return;
    this.#growing = this.#grow(this.#allocatedBytes + 1)
      .catch(() => undefined)
      .finally(() => {
        this.#growing = undefined;
      });
  }

  async #grow(neededBytes: number): Promise<void> {
    const step = this.#options.allocateStepBytes;
    const size = Math.ceil(neededBytes / step) * step;
    await this.#file.allocate(size);
    this.#allocatedBytes = size;
  }
}
