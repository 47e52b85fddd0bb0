import { join } from 'node:path';
import { StoreError } from '../../base/store-error.ts';
import { type Disk, DiskError } from '../../io/interfaces.ts';
import type { MemberConfig } from '../config.ts';
import { finishSettingAside } from './rejoin.ts';
import { finishRestore, RESTORING } from './restored-directory.ts';

type Places = Pick<MemberConfig, 'dataDir' | 'walDir'>;

/**
 * Names of a member's own in its data directory; one of them without the others may be all that a start that was
 * interrupted has left.
 */
const OWN =
  /^(FORMAT|FOUNDING|WAL_DIR|REJOIN|REMOVED|ASIDE|backend|wal|snapshots|checkpoint|fixtures|restoring|restored|damaged-\d+)(\..*)?$/;
/** Of file systems, of mounts, and locks: they are in directories that count as empty. */
const NOBODYS = /^(\..*|lost\+found|LOCK(\..*)?)$/;

/** Whether a directory that has nothing but such names counts as empty. */
export function isNobodys(name: string): boolean {
  return NOBODYS.test(name);
}

/** What a directory is, as far as its names tell. */
export type DirectoryKind = 'empty' | 'member' | 'etcd' | 'strange';

/**
 * Looks at a directory that is to be a member's data directory, without changing anything; a directory that is not
 * there is `empty`. Errors: DiskError, NOT_DIRECTORY when it is a file.
 */
export async function kindOfDirectory(disk: Disk, dataDir: string): Promise<DirectoryKind> {
  if (!(await disk.exists(dataDir))) return 'empty';
  const names = (await disk.list(dataDir)).filter((name) => !isNobodys(name));
  if (names.some((name) => OWN.test(name) && name !== 'fixtures')) return 'member';
  if (names.includes('member') && (await isEtcds(disk, dataDir))) return 'etcd';
  return names.every((name) => name === 'fixtures') ? 'empty' : 'strange';
}

async function isEtcds(disk: Disk, dataDir: string): Promise<boolean> {
  return (await disk.exists(join(dataDir, 'member', 'wal'))) || (await disk.exists(join(dataDir, 'member', 'snap')));
}

/**
 * Makes the data directory of a member if it is not there. Errors: INTERNAL when it holds something else, with nothing
 * changed; DiskError.
 */
export async function prepareDirectory(disk: Disk, config: MemberConfig): Promise<void> {
  const { dataDir } = config;
  try {
    const kind = await kindOfDirectory(disk, dataDir);
    if (kind === 'etcd') throw new StoreError('INTERNAL', wayFromEtcd(config));
    if (kind === 'strange') throw await strange(disk, dataDir);
    await disk.makeDirectory(dataDir);
  } catch (error) {
    throw error instanceof DiskError ? unusable(dataDir, error) : error;
  }
}

/**
 * Takes the directories of a member for this process, and finishes what a restore or a rebuild has begun in them.
 * Errors: as prepareDirectory; DiskError LOCKED when another process has one of them; INTERNAL with a text for the
 * operator after a restore that was interrupted.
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

/** Locks the data directory, and that of the log when it lies outside. Errors: DiskError. */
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

/** Without its data a member would found an empty store where the operator wanted that of a backup. */
async function assertRestored(disk: Disk, dataDir: string): Promise<void> {
  const half = join(dataDir, RESTORING);
  if (!(await disk.exists(half)) || (await disk.exists(join(dataDir, 'FORMAT')))) return;
  throw new StoreError(
    'INTERNAL',
    `a restore into ${dataDir} was interrupted: run it again, or delete ${half} to start with an empty store`,
  );
}

async function strange(disk: Disk, dataDir: string): Promise<StoreError> {
  const names = (await disk.list(dataDir)).filter((name) => !isNobodys(name));
  const more = names.length > 3 ? ` and ${names.length - 3} more` : '';
  return new StoreError(
    'INTERNAL',
    `${dataDir} is no data directory of Keelson's and is not empty (it has ${names.slice(0, 3).join(', ')}${more}): choose an empty directory or a new one. Nothing was changed`,
  );
}

function wayFromEtcd({ name, dataDir, initialCluster, advertisePeerUrls }: MemberConfig): string {
  const urls = initialCluster.flatMap((member) => member.peerUrls.map((url) => `${member.name}=${url}`));
  const to = `${dataDir}.keelson`;
  return `${dataDir} is a data directory of etcd's, which Keelson does not write into. Nothing was changed. Stop etcd, then copy its data: keelson snapshot import --from ${dataDir} --data-dir ${to} --name ${name} --initial-cluster ${urls.join(',')} --initial-advertise-peer-urls ${advertisePeerUrls.join(',')} and start with --data-dir ${to}`;
}

/** The same failure, which says of which directory and what it was to be. */
function unusable(dir: string, error: DiskError): DiskError {
  if (error.code === 'LOCKED') return error;
  const detail = error.message.startsWith(`${error.path}: `)
    ? error.message.slice(error.path.length + 2)
    : error.message;
  return new DiskError(error.code, dir, `a member cannot keep its data here: ${detail}`);
}
