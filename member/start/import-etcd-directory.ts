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

interface Database {
  readonly digest: Buffer;
  /** The index of the last applied entry. */
  readonly applied: number;
  readonly members: number;
}

export interface InspectedDirectory extends Database {
  /** The entries that only the log has. None of them changes the store. */
  readonly laterEntries: number;
  /** Rejects if the database has changed since. */
  confirm(): Promise<void>;
}

/** The folder in a data directory that has all of etcd's files. */
export const ETCD_FOLDER = 'member';

/** Returns the path of etcd's database. */
export const databaseOf = (dataDir: string): string => join(dataDir, ETCD_FOLDER, 'snap', 'db');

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
  const { confirm } = await inspectEtcdDirectory(io.disk, from);
  const { bumpRevision, dropAuth } = from;
  return restoreEtcdFile(config, io, {
    path: databaseOf(from.dataDir),
    skipHashCheck: true,
    bumpRevision,
    dropAuth,
    confirm,
  });
}

/** Checks that a database has all changes of its log. Errors: as for `importEtcdDirectory`. */
export async function inspectEtcdDirectory(disk: Disk, from: EtcdDirectory): Promise<InspectedDirectory> {
  const path = databaseOf(from.dataDir);
  if (!(await disk.exists(path)))
    throw new StoreError('INTERNAL', `${from.dataDir} is not an etcd data directory: it has no member/snap/db`);
  const before = await inspectDatabase(disk, path);
  const confirm = async (): Promise<void> => {
    const { digest } = await inspectDatabase(disk, path);
    if (!digest.equals(before.digest))
      throw new StoreError('INTERNAL', `${path} was changed while it was read: stop etcd, then import again`);
  };
  return { ...before, laterEntries: await countLaterEntries(disk, from, before.applied), confirm };
}

async function inspectDatabase(disk: Disk, path: string): Promise<Database> {
  const file = await disk.open(path, 'read');
  try {
    await assertEtcdFile(file);
    const { digest } = await digestOf(file);
    const reader = await BoltReader.open(file, await file.size(), { audit: false });
    const members = reader.bucketNames.includes('members') ? (await reader.allRows('members')).length : 0;
    return { digest, members, applied: await appliedIndexOf(reader) };
  } catch (error) {
    throw error instanceof EtcdFileError ? error.in(path) : error;
  } finally {
    await file.close();
  }
}

/** Returns the index of the last entry that etcd has applied. Errors: EtcdFileError; DiskError. */
export async function appliedIndexOf(reader: BoltReader): Promise<number> {
  const meta = await reader.allRows('meta');
  const row = meta.find(({ key }) => Buffer.from(key).toString('latin1') === ETCD_META.consistentIndex);
  return row === undefined ? 0 : Number(Buffer.from(row.value).readBigUInt64BE());
}

/** Errors: INTERNAL if one of them is a change. */
async function countLaterEntries(disk: Disk, { dataDir, walDir }: EtcdDirectory, applied: number): Promise<number> {
  const log = walDir ?? join(dataDir, ETCD_FOLDER, 'wal');
  const way = 'Start etcd on it again and stop it with SIGTERM, or restore a file of etcdctl snapshot save';
  if (!(await disk.exists(log)))
    throw new StoreError('INTERNAL', `${log} does not exist: specify etcd's WAL directory with --from-wal-dir`);
  const behind = await entriesBehind(disk, log, applied).catch((error: unknown) => {
    if (!(error instanceof EtcdFileError) || error.code !== 'CORRUPT') throw error;
    throw new StoreError('INTERNAL', `etcd did not stop cleanly: ${error.message}. Nothing was written. ${way}`);
  });
  const changes = behind.filter(({ isChange }) => isChange);
  if (changes.length === 0) return behind.length;
  throw new StoreError(
    'INTERNAL',
    `etcd did not stop cleanly: ${changes.length} changes are in its log and not in its database, and would be lost. Nothing was written. ${way}`,
  );
}
