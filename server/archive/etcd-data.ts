import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { StoreError } from '../../base/store-error.ts';
import { fileLockOwner } from '../../io/node/file-lock-owner.ts';
import type { MemberConfig } from '../../member/config.ts';
import type { MemberIo } from '../../member/member-io.ts';
import { classifyDirectory } from '../../member/start/classify-directory.ts';
import { databaseOf, ETCD_FOLDER } from '../../member/start/import-etcd-directory.ts';
import { assertEtcdUnchanged, importInPlace } from '../../member/start/import-in-place.ts';
import type { Logger } from '../process/log.ts';

/** Imports the data that etcd has left in a member's directory, if that loses no write. Errors: those of the import. */
export async function takeEtcdData(config: MemberConfig, io: MemberIo, logger: Logger): Promise<void> {
  const hasLog = config.walDir === undefined && (await io.disk.exists(join(config.dataDir, ETCD_FOLDER, 'wal')));
  if (!hasLog || (await classifyDirectory(io.disk, config)).kind !== 'etcd') return assertEtcdUnchanged(config, io);
  await assertEtcdStopped(config.dataDir);
  const imported = await importInPlace(config, io);
  if (imported === undefined) return;
  logger.warn(
    { revision: imported.revision, original: join(config.dataDir, ETCD_FOLDER) },
    "imported etcd's data; the original gets no further writes, and can be deleted",
  );
}

/**
 * Fails if a process has locked etcd's database or log. From another container, only the locks of the log are visible.
 * Errors: INTERNAL with a message for the operator.
 */
export async function assertEtcdStopped(dataDir: string): Promise<void> {
  const log = join(dataDir, ETCD_FOLDER, 'wal');
  const segments = await readdir(log).catch(() => []);
  for (const path of [databaseOf(dataDir), ...segments.map((name) => join(log, name))]) {
    const owner = await fileLockOwner(path);
    if (owner === undefined) continue;
    const user = owner > 0 ? `etcd (process ${owner})` : 'etcd';
    throw new StoreError('INTERNAL', `${dataDir} is in use by ${user}: stop it first. Nothing was written`);
  }
}
