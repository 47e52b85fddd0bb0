import { crc32 } from 'node:zlib';
import { allocateBytes, utf8Bytes, utf8Text } from '../../base/bytes.ts';
import type { Disk, DiskFile } from '../../io/interfaces.ts';
import type { CheckpointOf } from '../../storage/machine/machine.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import type { MemberMetadata } from './metadata.ts';

/**
 * A checkpoint is the index as a file, from which a start continues with the later rows. It is only an optimization: if
 * it is missing, damaged or of another backend, all rows are read. The file has the blocks in native byte order, a JSON
 * table of contents, and a three-word footer: the table's length, its CRC-32, and a magic number. The last block has
 * the keys of the packs.
 */

/** The magic number. It also detects a file written with another byte order. */
const MARK = 0x4b434b31;
const FOOT_BYTES = 12;
const FORMAT = 5;

/** The backend whose rows a checkpoint indexes. */
export interface CheckpointOwner extends MemberMetadata {
  readonly backendNumber: number;
}

interface Contents extends CheckpointOf {
  readonly format: number;
  readonly owner: string;
  /** The size and CRC-32 of each block. */
  readonly blocks: readonly (readonly [number, number])[];
}

/** A verified checkpoint. */
export interface FoundCheckpoint {
  readonly of: CheckpointOf;
  readonly packKeys: Uint8Array;
  readonly blocks: readonly Uint8Array[];
  isOf(owner: CheckpointOwner): boolean;
}

const pathOf = (dataDir: string): string => `${dataDir}/checkpoint`;
const scratchOf = (dataDir: string): string => `${pathOf(dataDir)}.new`;
const nameOf = ({ clusterId, memberId, backendNumber }: CheckpointOwner): string =>
  `${clusterId.toString(16)}/${memberId.toString(16)}/${backendNumber}`;

/** A checkpoint that is being written. Its methods fail with DiskError. Call `close` in any case. */
export class CheckpointFile {
  readonly #disk: Disk;
  readonly #dataDir: string;
  readonly #file: DiskFile;
  readonly #table: Contents['blocks'][number][] = [];
  readonly #writes: Promise<void>[] = [];
  #syncedBytes = 0;
  sizeBytes = 0;

  private constructor(disk: Disk, dataDir: string, file: DiskFile) {
    this.#disk = disk;
    this.#dataDir = dataDir;
    this.#file = file;
  }

  static async create(disk: Disk, dataDir: string): Promise<CheckpointFile> {
    await disk.removeTree(scratchOf(dataDir));
    return new CheckpointFile(disk, dataDir, await disk.open(scratchOf(dataDir), 'create'));
  }

  /** Starts writing a block, and resolves when the next may follow. */
  async add(block: Uint8Array): Promise<void> {
    this.#table.push([block.length, crc32(block)]);
    const written = this.#file.write(this.sizeBytes, [block]);
    written.catch(() => undefined); // awaited later
    this.sizeBytes += block.length;
    if (this.#writes.push(written) >= MEMBER_LIMITS.checkpointBlocksAtOnce) await this.#writes.shift();
  }

  /** Syncs the blocks so far, if they are large enough. */
  async syncSome(): Promise<void> {
    if (this.sizeBytes - this.#syncedBytes < MEMBER_LIMITS.checkpointSyncBytes) return;
    this.#syncedBytes = this.sizeBytes;
    await Promise.all(this.#writes);
    await this.#file.sync();
  }

  /** Durably replaces the previous checkpoint. */
  async commit(
    owner: CheckpointOwner,
    { applied, appliedTerm, revision, compactRevision }: CheckpointOf,
  ): Promise<void> {
    await Promise.all(this.#writes);
    const of = { applied, appliedTerm, revision, compactRevision };
    const contents = utf8Bytes(
      JSON.stringify({ format: FORMAT, owner: nameOf(owner), ...of, blocks: this.#table } satisfies Contents),
    );
    await this.#file.write(this.sizeBytes, [
      contents,
      new Uint8Array(Uint32Array.of(contents.length, crc32(contents), MARK).buffer),
    ]);
    await this.#file.sync();
    await this.#file.close();
    await keepForeignFile(this.#disk, this.#dataDir);
    await this.#disk.rename(scratchOf(this.#dataDir), pathOf(this.#dataDir));
    await this.#disk.syncDirectory(this.#dataDir);
  }

  /** Removes the file unless it was committed. The next start removes what this cannot. */
  async close(): Promise<void> {
    await Promise.allSettled(this.#writes);
    await this.#file.close().catch(() => undefined);
    await this.#disk.removeTree(scratchOf(this.#dataDir)).catch(() => undefined);
  }
}

/** Durably removes the checkpoint, if there is one. Errors: DiskError. */
export async function removeCheckpoint(disk: Disk, dataDir: string): Promise<void> {
  await keepForeignFile(disk, dataDir);
  if (await disk.exists(pathOf(dataDir))) await disk.remove(pathOf(dataDir));
  // A killed process may have removed or replaced it without a sync.
  await disk.syncDirectory(dataDir);
}

/** Renames a file that has the checkpoint's name but not its magic number. It may be the user's snapshot. */
async function keepForeignFile(disk: Disk, dataDir: string): Promise<void> {
  const path = pathOf(dataDir);
  if (!(await disk.exists(path))) return;
  const file = await disk.open(path, 'read');
  const [, , mark] = await readFoot(file).finally(() => file.close());
  if (mark === MARK) return;
  let number = 1;
  while (await disk.exists(`${path}.foreign-${number}`)) number++;
  await disk.rename(path, `${path}.foreign-${number}`);
}

async function readFoot(file: DiskFile): Promise<readonly number[]> {
  const sizeBytes = await file.size();
  if (sizeBytes < FOOT_BYTES) return [];
  // Copy the footer, because the read buffer may be unaligned.
  return [...new Uint32Array(Uint8Array.from(await file.read(sizeBytes - FOOT_BYTES, FOOT_BYTES)).buffer)];
}

/** Returns the checkpoint, or undefined if there is no intact one of at most `maxBytes`. Errors: DiskError. */
export async function readCheckpoint(
  disk: Disk,
  dataDir: string,
  maxBytes: number,
): Promise<FoundCheckpoint | undefined> {
  await disk.removeTree(scratchOf(dataDir));
  if (!(await disk.exists(pathOf(dataDir)))) return undefined;
  // After a power failure, an earlier checkpoint must not take the place of the one that this run relies on.
  await disk.syncDirectory(dataDir);
  const file = await disk.open(pathOf(dataDir), 'read');
  try {
    return (await file.size()) > maxBytes ? undefined : await readAll(file);
  } catch {
    return undefined;
  } finally {
    await file.close();
  }
}

async function readAll(file: DiskFile): Promise<FoundCheckpoint | undefined> {
  const contents = await readContents(file);
  const blocks = [...((contents && (await readBlocks(file, contents))) ?? [])];
  const packKeys = blocks.pop();
  return contents && packKeys && { of: contents, packKeys, blocks, isOf: (owner) => contents.owner === nameOf(owner) };
}

async function readContents(file: DiskFile): Promise<Contents | undefined> {
  const sizeBytes = await file.size();
  const [length = 0, checksum, mark] = await readFoot(file);
  if (mark !== MARK || length > sizeBytes - FOOT_BYTES) return undefined;
  const bytes = await file.read(sizeBytes - FOOT_BYTES - length, length);
  if (bytes.length !== length || crc32(bytes) !== checksum) return undefined;
  const contents = JSON.parse(utf8Text(bytes)) as Contents;
  return contents.format === FORMAT ? contents : undefined;
}

/** Reads the blocks, or returns undefined if one is damaged. */
async function readBlocks(file: DiskFile, { blocks }: Contents): Promise<readonly Uint8Array[] | undefined> {
  const found: Uint8Array[] = [];
  let at = 0;
  let isWhole = true;
  const reader = async (): Promise<void> => {
    while (isWhole && found.length < blocks.length) {
      const [sizeBytes, checksum] = blocks[found.length] as Contents['blocks'][number];
      const block = allocateBytes(sizeBytes);
      found.push(block);
      at += sizeBytes;
      await file.readInto(at - sizeBytes, block);
      if (crc32(block) !== checksum) isWhole = false;
    }
  };
  const results = await Promise.allSettled(Array.from({ length: MEMBER_LIMITS.checkpointBlocksAtOnce }, reader));
  return isWhole && results.every(({ status }) => status === 'fulfilled') ? found : undefined;
}
