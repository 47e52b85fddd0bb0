import { join } from 'node:path';
import { StoreError } from '../../base/store-error.ts';
import { type Disk, DiskError } from '../../io/interfaces.ts';
import type { MemberConfig } from '../config.ts';
import { finishSettingAside } from './rejoin.ts';
import { finishRestore, RESTORING } from './restored-directory.ts';

type Places = Pick<MemberConfig, 'dataDir' | 'walDir'>;

/** The names that a member creates in its data directory. An interrupted start may have left any one of them alone. */
const OWN =
  /^(FORMAT|FOUNDING|WAL_DIR|REJOIN|REMOVED|DISPLACED|SECEDED|ASIDE|backend|wal|snapshots|checkpoint|fixtures|restoring|restored|damaged-\d+)(\..*)?$/;
/** Names created by file systems, mounts and locks. A directory with only these counts as empty. */
const IGNORED = /^(\..*|lost\+found|LOCK(\..*)?)$/;
/** Files of a store, such as a log or a snapshot. Beside them, a new store would look as if it had lost their data. */
const OF_A_STORE = /^(db|CURRENT)$|\.(db|wal|snap|sst)(\.|$)/;

/** Reports whether a name is ignored when deciding if a directory is empty. */
export function isIgnoredName(name: string): boolean {
  return IGNORED.test(name);
}

/** Lists a directory without the files that belong to no store, such as those of a start script. Errors: DiskError. */
export async function listPossibleData(disk: Disk, dataDir: string): Promise<readonly string[]> {
  const names: string[] = [];
  for (const name of await disk.list(dataDir)) {
    if (isIgnoredName(name)) continue;
    if (OWN.test(name) || OF_A_STORE.test(name) || !(await isFile(disk, join(dataDir, name)))) names.push(name);
  }
  return names;
}

const isFile = (disk: Disk, path: string): Promise<boolean> =>
  disk.list(path).then(
    () => false,
    (error: unknown) => error instanceof DiskError && error.code === 'NOT_DIRECTORY',
  );

/** The kind of a directory, determined from the names in it. */
export type DirectoryKind = 'empty' | 'member' | 'etcd' | 'strange';

/**
 * Classifies a prospective data directory without changing it. A missing directory is `empty`.
 * Errors: DiskError, with NOT_DIRECTORY if it is a file.
 */
export async function kindOfDirectory(disk: Disk, dataDir: string): Promise<DirectoryKind> {
  if (!(await disk.exists(dataDir))) return 'empty';
  const names = await listPossibleData(disk, dataDir);
  if (names.some((name) => OWN.test(name) && name !== 'fixtures')) return 'member';
  if (names.includes('member') && (await isEtcds(disk, dataDir))) return 'etcd';
  return names.every((name) => name === 'fixtures') ? 'empty' : 'strange';
}

async function isEtcds(disk: Disk, dataDir: string): Promise<boolean> {
  return (await disk.exists(join(dataDir, 'member', 'wal'))) || (await disk.exists(join(dataDir, 'member', 'snap')));
}

/**
 * Creates the data directory if necessary. Errors: INTERNAL, with nothing changed, if it holds something else;
 * DiskError.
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

async function strange(disk: Disk, dataDir: string): Promise<StoreError> {
  const names = await listPossibleData(disk, dataDir);
  const more = names.length > 3 ? ` and ${names.length - 3} more` : '';
  return new StoreError(
    'INTERNAL',
    `${dataDir} is not a Keelson data directory and is not empty (it has ${names.slice(0, 3).join(', ')}${more}): choose an empty directory or a new one. Nothing was changed`,
  );
}

function wayFromEtcd({ name, dataDir, initialCluster, advertisePeerUrls }: MemberConfig): string {
  const urls = initialCluster.flatMap((member) => member.peerUrls.map((url) => `${member.name}=${url}`));
  const founder = `--name ${name} --initial-cluster ${urls.join(',')} --initial-advertise-peer-urls ${advertisePeerUrls.join(',')}`;
  const to = `${dataDir}.keelson`;
  // Members that each import their own directory would not form one cluster.
  const way =
    initialCluster.length > 1
      ? `Run etcd again, stop its writers, and save one file with etcdctl snapshot save FILE. Then restore that file for every member, each into a new directory or volume: etcdutl snapshot restore FILE --data-dir NEW ${founder} and start on that`
      : `Stop etcd, then copy its data: keelson snapshot import --from ${dataDir} --data-dir ${to} ${founder} and start with --data-dir ${to}`;
  return `${dataDir} is an etcd data directory. A member imports only that of a single etcd or of a restore for its --initial-cluster, without --wal-dir. Nothing was changed. ${way}`;
}

/** Returns the error with a message that names the directory and its purpose. */
function unusable(dir: string, error: DiskError): DiskError {
  if (error.code === 'LOCKED') return error;
  return new DiskError(error.code, dir, `a member cannot keep its data here: ${error.detail}`, { cause: error.cause });
}
