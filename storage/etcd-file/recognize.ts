import type { DiskFile } from '../../io/interfaces.ts';
import { BoltPages } from './bolt-pages.ts';
import { databaseBytes } from './digest.ts';
import { EtcdFileError } from './etcd-file-error.ts';

/** First bytes of what people pack backups with, and how they are unpacked. */
const PACKED: readonly (readonly [string, string, string])[] = [
  ['1f8b', 'gzip', 'gunzip'],
  ['28b52ffd', 'zstd', 'unzstd'],
  ['fd377a585a00', 'xz', 'unxz'],
  ['425a68', 'bzip2', 'bunzip2'],
  ['504b0304', 'zip', 'unzip'],
];

/**
 * Looks at the beginning and the size of a file that should be a snapshot: a wrong checksum would say nothing about one
 * that is empty, packed, cut short or none at all. Errors: EtcdFileError; DiskError.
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
