import { join } from 'node:path';
import { StoreError } from '../../base/store-error.ts';
import type { Disk } from '../../io/interfaces.ts';
import { BoltReader } from '../../storage/etcd-file/bolt-reader.ts';
import { ETCD_META } from '../../storage/etcd-file/buckets.ts';
import { digestOf } from '../../storage/etcd-file/digest.ts';
import { EtcdFileError } from '../../storage/etcd-file/etcd-file-error.ts';
import { entriesBehind } from '../../storage/etcd-file/etcd-log.ts';
import type { Imported, ImportOptions } from '../../storage/etcd-file/import.ts';
import { assertEtcdFile } from '../../storage/etcd-file/recognize.ts';
import type { MemberConfig } from '../config.ts';
import type { MemberIo } from '../member-io.ts';
import { restoreEtcdFile } from './restore-etcd-file.ts';

/** The directories of a stopped etcd, as absolute paths. */
export interface EtcdDirectory {
  readonly dataDir: string;
  /** etcd's --wal-dir, if it had one. */
  readonly walDir?: string;
}

/**
 * Founds a member from an etcd data directory, which is not modified. The import is rejected if etcd's WAL has changes
 * that its database lacks, because they would be lost. A cleanly stopped etcd has none.
 * Errors: INTERNAL with a message for the operator; EtcdFileError; DiskError.
 */
export async function importEtcdDirectory(
  config: MemberConfig,
  io: MemberIo,
  from: EtcdDirectory & ImportOptions,
): Promise<Imported> {
  const { disk } = io;
  const path = join(from.dataDir, 'member', 'snap', 'db');
  if (!(await disk.exists(path)))
    throw new StoreError('INTERNAL', `${from.dataDir} is not an etcd data directory: it has no member/snap/db`);
  const before = await lookAt(disk, path);
  await assertWhole(disk, from, before.applied);
  const { bumpRevision, dropAuth } = from;
  return restoreEtcdFile(config, io, {
    path,
    skipHashCheck: true,
    bumpRevision,
    dropAuth,
    confirm: async () => {
      const { digest } = await lookAt(disk, path);
      if (!digest.equals(before.digest))
        throw new StoreError('INTERNAL', `${path} was changed while it was read: stop etcd, then import again`);
    },
  });
}

/** Returns the database's SHA-256 and its last applied index. */
async function lookAt(disk: Disk, path: string): Promise<{ readonly digest: Buffer; readonly applied: number }> {
  const file = await disk.open(path, 'read');
  try {
    await assertEtcdFile(file);
    const { digest } = await digestOf(file);
    const reader = await BoltReader.open(file, await file.size(), { audit: false });
    const meta = await reader.allRows('meta');
    const row = meta.find(({ key }) => Buffer.from(key).toString('latin1') === ETCD_META.consistentIndex);
    return { digest, applied: row === undefined ? 0 : Number(Buffer.from(row.value).readBigUInt64BE()) };
  } catch (error) {
    throw error instanceof EtcdFileError ? error.in(path) : error;
  } finally {
    await file.close();
  }
}

async function assertWhole(disk: Disk, { dataDir, walDir }: EtcdDirectory, applied: number): Promise<void> {
  const log = walDir ?? join(dataDir, 'member', 'wal');
  const way = 'Start etcd on it again and stop it with SIGTERM, or restore a file of etcdctl snapshot save';
  if (!(await disk.exists(log)))
    throw new StoreError('INTERNAL', `${log} does not exist: specify etcd's WAL directory with --from-wal-dir`);
  const behind = await entriesBehind(disk, log, applied).catch((error: unknown) => {
    if (!(error instanceof EtcdFileError) || error.code !== 'CORRUPT') throw error;
    throw new StoreError('INTERNAL', `etcd did not stop cleanly: ${error.message}. Nothing was written. ${way}`);
  });
  const changes = behind.filter(({ isChange }) => isChange);
  if (changes.length === 0) return;
  throw new StoreError(
    'INTERNAL',
    `etcd did not stop cleanly: ${changes.length} changes are in its log and not in its database, and would be lost. Nothing was written. ${way}`,
  );
}
