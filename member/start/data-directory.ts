import { join } from 'node:path';
import { shell } from '../../base/shell-word.ts';
import { StoreError } from '../../base/store-error.ts';
import { type Disk, DiskError } from '../../io/interfaces.ts';
import type { MemberConfig } from '../config.ts';
import { classifyDirectory, type DataDirectory } from './classify-directory.ts';
import { finishSettingAside } from './rejoin.ts';
import { finishRestore, RESTORING } from './restored-directory.ts';

type Places = Pick<MemberConfig, 'dataDir' | 'walDir'>;

/**
 * Creates the data directory if necessary. Errors: INTERNAL, with nothing changed, if it holds something else;
 * DiskError.
 */
export async function prepareDirectory(disk: Disk, config: MemberConfig): Promise<void> {
  const { dataDir } = config;
  try {
    const found = await classifyDirectory(disk, config);
    if (found.kind === 'etcd') throw new StoreError('INTERNAL', wayFromEtcd(config));
    if (found.kind === 'strange') throw new StoreError('INTERNAL', describeStrange(dataDir, found));
    await disk.makeDirectory(dataDir);
  } catch (error) {
    throw error instanceof DiskError ? unusable(dataDir, error) : error;
  }
}

/**
 * Locks a member's directories and completes any interrupted restore or rebuild in them.
 * Errors: as for prepareDirectory; DiskError LOCKED if another process has one of them; INTERNAL with a message for the
 * operator after an incomplete restore.
 */
export async function takeDirectories(disk: Disk, config: MemberConfig): Promise<{ release(): Promise<void> }> {
  await prepareDirectory(disk, config);
  const lock = await lockDirectories(disk, config);
  try {
    await finishRestore(disk, config.dataDir);
    await finishSettingAside(disk, config.dataDir);
    await assertRestored(disk, config.dataDir);
    return lock;
  } catch (error) {
    await lock.release();
    throw error;
  }
}

/** Locks the data directory, and the WAL directory if it is separate. Errors: DiskError. */
export async function lockDirectories(disk: Disk, { dataDir, walDir }: Places): Promise<{ release(): Promise<void> }> {
  const locks: { release(): Promise<void> }[] = [];
  const release = async (): Promise<void> => {
    for (const lock of locks.reverse()) await lock.release();
  };
  try {
    for (const dir of new Set([dataDir, walDir ?? dataDir])) {
      await disk.makeDirectory(dir);
      locks.push(await disk.lock(dir));
    }
  } catch (error) {
    await release();
    throw error instanceof DiskError ? unusable(error.path, error) : error;
  }
  return { release };
}

/** Rejects a half-restored directory. The member would otherwise found an empty store instead of serving the backup. */
async function assertRestored(disk: Disk, dataDir: string): Promise<void> {
  const half = join(dataDir, RESTORING);
  if (!(await disk.exists(half)) || (await disk.exists(join(dataDir, 'FORMAT')))) return;
  throw new StoreError(
    'INTERNAL',
    `a restore into ${dataDir} was interrupted: run it again, or delete ${half} to start with an empty store`,
  );
}

/** Explains why a `strange` directory cannot be used. */
export function describeStrange(dataDir: string, { obstacles, hasEtcd, isUsed }: DataDirectory): string {
  if (hasEtcd || isUsed)
    return `${dataDir} has the data of ${hasEtcd ? 'etcd' : 'a member'}, but cannot be used with ${obstacles.join(', ')}: move that out of the directory. Nothing was changed`;
  const more = obstacles.length > 3 ? ` and ${obstacles.length - 3} more` : '';
  return `${dataDir} is not a Keelson data directory and is not empty (it has ${obstacles.slice(0, 3).join(', ')}${more}): choose an empty directory or a new one, or move those files away. Nothing was changed`;
}

function wayFromEtcd({ name, dataDir, initialCluster, advertisePeerUrls }: MemberConfig): string {
  const urls = initialCluster.flatMap((member) => member.peerUrls.map((url) => `${member.name}=${url}`));
  const founder = shell`--name ${name} --initial-cluster ${urls.join(',')} --initial-advertise-peer-urls ${advertisePeerUrls.join(',')}`;
  const to = `${dataDir}.keelson`;
  // Members that each import their own directory would not form one cluster.
  const way =
    initialCluster.length > 1
      ? `Run etcd again, stop its writers, and save one file with etcdctl snapshot save FILE. Then restore that file for every member, each into a new directory or volume: etcdutl snapshot restore FILE --data-dir NEW ${founder} and start on that`
      : `Stop etcd, then copy its data: ${shell`keelson snapshot import --from ${dataDir} --data-dir ${to}`} ${founder} and start with ${shell`--data-dir ${to}`}`;
  return `${dataDir} is an etcd data directory. A member imports only that of a single etcd or of a restore for its --initial-cluster, without --wal-dir. Nothing was changed. ${way}`;
}

/** Returns the error with a message that names the directory and its purpose. */
function unusable(dir: string, error: DiskError): DiskError {
  if (error.code === 'LOCKED') return error;
  return new DiskError(error.code, dir, `a member cannot keep its data here: ${error.detail}`, { cause: error.cause });
}
