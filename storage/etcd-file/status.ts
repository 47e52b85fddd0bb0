import { bytesOf, utf8Text } from '../../base/bytes.ts';
import { Crc32cStream } from '../../base/crc32c-stream.ts';
import type { DiskFile } from '../../io/interfaces.ts';
import { parseKeyValue } from '../mvcc/key-value.ts';
import { BoltReader } from './bolt-reader.ts';
import type { BoltRow } from './bolt-writer.ts';
import { decodeEtcdRevision, ETCD_META } from './buckets.ts';
import { databaseBytes, digestOf } from './digest.ts';
import { EtcdFileError } from './etcd-file-error.ts';
import { KeySet } from './key-set.ts';
import { assertEtcdFile } from './recognize.ts';

/** The output of `snapshot status`. Source: etcd 3.6 etcdutl/snapshot/v3_snapshot.go, Status. */
export interface EtcdFileStatus {
  /** CRC-32C of all bucket names, keys and values, for comparing the contents of files. */
  readonly hash: number;
  /** The revision of the newest row. */
  readonly revision: number;
  /** Keys that exist at that revision. */
  readonly totalKey: number;
  /** Bytes of the database. */
  readonly totalSize: number;
  /** Version of the layout; empty before 3.6. */
  readonly version: string;
  /** Whether the file ends with its SHA-256. A database that was copied from a data directory does not. */
  readonly hasDigest: boolean;
}

/**
 * Reads a whole file and verifies its digest (if any), its page usage and every row.
 * Errors: EtcdFileError CORRUPT or DIGEST; DiskError.
 */
export async function etcdFileStatus(file: DiskFile): Promise<EtcdFileStatus> {
  await assertEtcdFile(file);
  const { hasDigest, isEqual } = await digestOf(file);
  const { sizeBytes } = databaseBytes(await file.size());
  const reader = await BoltReader.open(file, sizeBytes, { audit: true });
  const keys = new KeySet();
  const hash = new Crc32cStream();
  let revision = 0;
  let version = '';
  for (const bucket of reader.bucketNames) {
    hash.add(bytesOf(bucket));
    for await (const rows of reader.rows(bucket)) {
      for (const row of rows) {
        hash.add(row.key);
        hash.add(row.value);
        if (bucket === 'key') revision = count(keys, row);
        if (bucket === 'meta' && utf8Text(row.key) === ETCD_META.storageVersion) version = utf8Text(row.value);
      }
    }
  }
  reader.assertAudited();
  if (hasDigest && !isEqual) throw new EtcdFileError('DIGEST', 'its SHA-256 is not the one that it ends with');
  return { hash: hash.value(), revision, totalKey: keys.size, totalSize: reader.sizeBytes, version, hasDigest };
}

/** Records a row in `keys` and returns its revision. */
function count(keys: KeySet, { key, value }: BoltRow): number {
  const at = decodeEtcdRevision(key);
  const fields = parseKeyValue(value);
  if (at === undefined || fields === undefined)
    throw new EtcdFileError('CORRUPT', `the row ${Buffer.from(key).toString('hex')} is not a valid revision`);
  const name = value.subarray(fields.keyStart, fields.keyEnd);
  if (at.isTombstone) keys.delete(name);
  else keys.put(name);
  return at.main;
}
