import { createHash } from 'node:crypto';
import type { DiskFile } from '../../io/interfaces.ts';
import { EtcdFileError } from './etcd-file-error.ts';

/** Bytes of the SHA-256 that ends a snapshot file. */
export const DIGEST_BYTES = 32;
/**
 * A database is a whole number of sectors, so a remainder of DIGEST_BYTES is a digest. Source: etcd v3_snapshot.go,
 * hasChecksum.
 */
const SECTOR_BYTES = 512;
const READ_BYTES = 1024 * 1024;

/** Returns the size of the database within a file, and whether a digest follows it. */
export function databaseBytes(fileBytes: number): { readonly sizeBytes: number; readonly hasDigest: boolean } {
  const hasDigest = fileBytes % SECTOR_BYTES === DIGEST_BYTES;
  return { sizeBytes: hasDigest ? fileBytes - DIGEST_BYTES : fileBytes, hasDigest };
}

/** Computes the database's SHA-256 and compares it with the trailing digest, if any. Errors: DiskError. */
export async function digestOf(
  file: DiskFile,
): Promise<{ readonly digest: Buffer; readonly hasDigest: boolean; readonly isEqual: boolean }> {
  const fileBytes = await file.size();
  const { sizeBytes, hasDigest } = databaseBytes(fileBytes);
  const hash = createHash('sha256');
  // One half is hashed while the other is read.
  const memory = Buffer.allocUnsafe(Math.min(2 * READ_BYTES, sizeBytes));
  let previous = memory.subarray(0, 0);
  for (let at = 0; at < sizeBytes; at += READ_BYTES) {
    const start = at % memory.length;
    const reading = file.readInto(at, memory.subarray(start, start + Math.min(READ_BYTES, sizeBytes - at)));
    hash.update(previous);
    previous = memory.subarray(start, start + (await reading));
  }
  hash.update(previous);
  const digest = hash.digest();
  const isEqual = hasDigest && digest.equals(await file.read(sizeBytes, DIGEST_BYTES));
  return { digest, hasDigest, isEqual };
}

/** Errors: EtcdFileError DIGEST when the file does not end with its own SHA-256. */
export function assertDigest(found: { readonly hasDigest: boolean; readonly isEqual: boolean }): void {
  if (!found.hasDigest) throw new EtcdFileError('DIGEST', 'snapshot missing hash but --skip-hash-check=false');
  if (!found.isEqual)
    throw new EtcdFileError('DIGEST', 'the file is damaged: its SHA-256 is not the one that it ends with');
}
