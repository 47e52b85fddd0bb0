import { crc32 } from 'node:zlib';
import { allocateBytes, utf8Bytes, utf8Text } from '../../base/bytes.ts';
import type { Disk, DiskFile } from '../../io/interfaces.ts';
import type { Checkpoint, CheckpointOf, StoredBlock } from '../../storage/machine/machine.ts';
import { MEMBER_LIMITS } from '../limits.ts';
import type { MemberMetadata } from './metadata.ts';
import { StoredValues } from './stored-values.ts';

/**
 * A checkpoint is the in-memory state as a file. A member writes it when it stops, and the next start reads it instead
 * of all backend rows. It is only an optimization: if it is missing, damaged, from another member, or at another
 * applied index than the backend, the rows are read. The file has the blocks (head and values, in native byte order), a
 * JSON table of contents, and a three-word footer: the table's length, its CRC-32, and a magic number.
 */

/** The magic number. It also detects a file written with another byte order. */
const MARK = 0x4b434b31;
const FOOT_BYTES = 12;
const FORMAT = 3;

interface Contents extends CheckpointOf {
  readonly format: number;
  readonly clusterId: string;
  readonly memberId: string;
  /** For each block: size and CRC-32 of the head, then of the values. */
  readonly blocks: readonly (readonly [number, number, number, number])[];
}

/** A verified checkpoint. Its file is already unlinked, and its values are read from it on demand. */
export interface FoundCheckpoint {
  readonly of: CheckpointOf;
  readonly blocks: readonly StoredBlock[];
  /** The caller must close this if it does not use the blocks. */
  readonly values: StoredValues;
  isOf(member: MemberMetadata): boolean;
}

const pathOf = (dataDir: string): string => `${dataDir}/checkpoint`;

/**
 * Durably writes a checkpoint, or abandons it if `isLate` returns true first. No partial file remains. Errors:
 * DiskError.
 */
export async function writeCheckpoint(
  disk: Disk,
  dataDir: string,
  identity: MemberMetadata,
  { checkpoint, isLate }: { readonly checkpoint: Checkpoint; readonly isLate: () => boolean },
): Promise<void> {
  const scratch = `${pathOf(dataDir)}.new`;
  await disk.removeTree(scratch);
  let isWhole = false;
  try {
    const file = await disk.open(scratch, 'create');
    try {
      isWhole = await writeAll(file, identity, { checkpoint, isLate });
    } finally {
      await file.close();
    }
  } finally {
    if (!isWhole) await disk.removeTree(scratch);
  }
  if (!isWhole) return;
  await disk.rename(scratch, pathOf(dataDir));
  await disk.syncDirectory(dataDir);
}

async function writeAll(
  file: DiskFile,
  { clusterId, memberId }: MemberMetadata,
  { checkpoint, isLate }: { readonly checkpoint: Checkpoint; readonly isLate: () => boolean },
): Promise<boolean> {
  const { blocks, ...of } = checkpoint;
  const table: Contents['blocks'][number][] = [];
  let at = 0;
  for (const { head, values } of blocks) {
    if (isLate()) return false;
    table.push([head.length, crc32(head), values.length, crc32(values)]);
    await file.write(at, [head, values]);
    at += head.length + values.length;
  }
  const ids = { clusterId: clusterId.toString(16), memberId: memberId.toString(16) };
  const contents = utf8Bytes(JSON.stringify({ format: FORMAT, ...ids, ...of, blocks: table } satisfies Contents));
  await file.write(at, [contents, new Uint8Array(Uint32Array.of(contents.length, crc32(contents), MARK).buffer)]);
  await file.sync();
  return true;
}

/**
 * Opens and unlinks the checkpoint, so that a later start never finds one from before this run. Returns undefined if
 * there is no intact checkpoint. Errors: DiskError if it cannot be removed.
 */
export async function takeCheckpoint(disk: Disk, dataDir: string): Promise<FoundCheckpoint | undefined> {
  const path = pathOf(dataDir);
  await disk.removeTree(`${path}.new`);
  if (!(await disk.exists(path))) return undefined;
  const file = await disk.open(path, 'read');
  let found: FoundCheckpoint | undefined;
  try {
    await disk.remove(path);
    await disk.syncDirectory(dataDir);
    found = await readAll(file, path).catch(() => undefined);
    return found;
  } finally {
    if (found === undefined) await file.close();
  }
}

async function readAll(file: DiskFile, path: string): Promise<FoundCheckpoint | undefined> {
  const contents = await readContents(file);
  if (contents === undefined) return undefined;
  const values = new StoredValues(file, path);
  const blocks = await readBlocks(file, contents, values);
  const isOf = ({ clusterId, memberId }: MemberMetadata): boolean =>
    contents.clusterId === clusterId.toString(16) && contents.memberId === memberId.toString(16);
  return blocks && { of: contents, blocks, values, isOf };
}

async function readContents(file: DiskFile): Promise<Contents | undefined> {
  const sizeBytes = await file.size();
  if (sizeBytes < FOOT_BYTES) return undefined;
  // Copy the footer, because the read buffer may be unaligned.
  const foot = Uint8Array.from(await file.read(sizeBytes - FOOT_BYTES, FOOT_BYTES));
  const [length = 0, checksum, mark] = new Uint32Array(foot.buffer);
  if (mark !== MARK || length > sizeBytes - FOOT_BYTES) return undefined;
  const bytes = await file.read(sizeBytes - FOOT_BYTES - length, length);
  if (bytes.length !== length || crc32(bytes) !== checksum) return undefined;
  const contents = JSON.parse(utf8Text(bytes)) as Contents;
  return contents.format === FORMAT ? contents : undefined;
}

/**
 * Reads the blocks, or returns undefined if one is damaged. Values are only verified, in a few reused buffers, which
 * keeps this fast.
 */
async function readBlocks(
  file: DiskFile,
  { blocks }: Contents,
  values: StoredValues,
): Promise<readonly StoredBlock[] | undefined> {
  const found: StoredBlock[] = [];
  let next = 0;
  let at = 0;
  let isWhole = true;
  const reader = async (): Promise<void> => {
    let scratch = allocateBytes(0);
    while (isWhole && next < blocks.length) {
      const i = next++;
      const [headBytes, headChecksum, valuesBytes, valuesChecksum] = blocks[i] as Contents['blocks'][number];
      const start = at;
      at += headBytes + valuesBytes;
      if (scratch.length < valuesBytes) scratch = allocateBytes(valuesBytes);
      const head = allocateBytes(headBytes);
      const seen = scratch.subarray(0, valuesBytes);
      await file.readInto(start, head);
      await file.readInto(start + headBytes, seen);
      isWhole &&= crc32(head) === headChecksum && crc32(seen) === valuesChecksum;
      found[i] = { head, values: values.piece(start + headBytes, valuesBytes, valuesChecksum) };
    }
  };
  await Promise.all(Array.from({ length: MEMBER_LIMITS.checkpointReaders }, reader));
  return isWhole ? found : undefined;
}
