import type { DiskFile } from '../../io/interfaces.ts';
import { BoltPages } from './bolt-pages.ts';
import { databaseBytes } from './digest.ts';
import { EtcdFileError } from './etcd-file-error.ts';

/** Magic bytes of common compression formats, with the format's name and the command that unpacks it. */
const PACKED: readonly (readonly [string, string, string])[] = [
  ['1f8b', 'gzip', 'gunzip'],
  ['28b52ffd', 'zstd', 'unzstd'],
  ['fd377a585a00', 'xz', 'unxz'],
  ['425a68', 'bzip2', 'bunzip2'],
  ['504b0304', 'zip', 'unzip'],
];

/**
 * Checks the start and size of a supposed snapshot, so that an empty, compressed, truncated or unrelated file gets a
 * clearer error than a checksum mismatch. Errors: EtcdFileError; DiskError.
 */
export async function assertEtcdFile(file: DiskFile): Promise<void> {
  const sizeBytes = await file.size();
  if (sizeBytes === 0) throw new EtcdFileError('CORRUPT', 'the file is empty');
  const head = Buffer.from(await file.read(0, 6)).toString('hex');
  const packed = PACKED.find(([first]) => head.startsWith(first));
  if (packed !== undefined)
    throw new EtcdFileError('UNSUPPORTED', `the file is packed with ${packed[1]}: unpack it first (${packed[2]})`);
  await BoltPages.open(file, databaseBytes(sizeBytes).sizeBytes);
}
