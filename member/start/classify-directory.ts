import { basename, join } from 'node:path';
import { StoreError } from '../../base/store-error.ts';
import type { Disk } from '../../io/interfaces.ts';
import { walExists } from '../../storage/wal/open.ts';
import { CERTIFICATES, ETCD_SEGMENT, isIgnoredName, OF_A_STORE } from './directory-names.ts';
import { NOT_FOUNDED, readFounding } from './founding-record.ts';
import { type Entry, isOfMember, listIfFolder, scanDirectory, UNREADABLE } from './own-files.ts';

/**
 * - `empty`: a new store can be created in it.
 * - `begun`: has what an unfinished first start has left, and no data.
 * - `member`: has a member's data, or the ID under which it must join.
 * - `etcd`: has etcd's data, which can be imported beside the other files.
 * - `strange`: must not be used.
 */
export type DirectoryKind = 'empty' | 'begun' | 'member' | 'etcd' | 'strange';

export interface DataDirectory {
  readonly kind: DirectoryKind;
  /** Whether Keelson has started a member in it, even if the kind is `strange`. */
  readonly isUsed: boolean;
  /** Whether it has etcd's data, whatever the kind is. */
  readonly hasEtcd: boolean;
  /** The names that make it `strange`. */
  readonly obstacles: readonly string[];
}

interface Places {
  readonly dataDir: string;
  readonly walDir?: string | undefined;
}

/**
 * Classifies a prospective data directory by its content, without changing it. A missing directory is `empty`.
 * Errors: DiskError, with NOT_DIRECTORY if it is a file.
 */
export async function classifyDirectory(disk: Disk, places: Places): Promise<DataDirectory> {
  const { dataDir } = places;
  const entries = await scanDirectory(disk, dataDir);
  const own = entries.filter(isOfMember).map(({ name }) => name);
  const isMember = await hasMember(disk, places, entries);
  const facts = { isUsed: isMember || own.length > 0, hasEtcd: await hasEtcdData(disk, dataDir) };
  const unless = (obstacles: readonly string[], kind: DirectoryKind): DataDirectory => ({
    ...facts,
    kind: obstacles.length > 0 ? 'strange' : kind,
    obstacles,
  });
  const misfits = entries.filter(hasWrongType).map(({ name }) => name);
  if (isMember) return unless(misfits, 'member');
  const taken = own.length > 0 ? misfits : entries.filter(isInTheWay).map(({ name }) => name);
  if (facts.hasEtcd) return unless([...own, ...taken], 'etcd');
  const others = own.length > 0 ? [] : await listPossibleData(disk, places, entries);
  const obstacles = new Set([...others, ...taken, ...(await listEtcdLog(disk, places))]);
  return unless([...obstacles].sort(), own.length > 0 ? 'begun' : 'empty');
}

async function hasMember(disk: Disk, { dataDir, walDir }: Places, entries: readonly Entry[]): Promise<boolean> {
  const has = (name: string): boolean => entries.some((entry) => entry.name === name && entry.own[0] === name);
  if (has('ASIDE') || has('REMOVED')) return true;
  if (has('restored') && (await disk.exists(join(dataDir, 'restored', 'wal')))) return true;
  if (has('FOUNDING') && (await isUnfounded(disk, dataDir))) return false;
  if (entries.some(({ role }) => role === 'store')) return true;
  return walDir !== undefined && has('WAL_DIR') && (await walExists(disk, walDir));
}

/**
 * Reports whether the directory has a founding record whose founding has not happened. A damaged record counts as none
 * here, and is reported when the member opens it.
 */
async function isUnfounded(disk: Disk, dataDir: string): Promise<boolean> {
  const record = await readFounding(disk, dataDir).catch((error: unknown) => {
    if (error instanceof StoreError) return undefined;
    throw error;
  });
  return record?.incarnation === NOT_FOUNDED && record.directory !== 0n;
}

async function hasEtcdData(disk: Disk, dataDir: string): Promise<boolean> {
  const names = (await listIfFolder(disk, join(dataDir, 'member'))) ?? [];
  return ['wal', 'snap', UNREADABLE].some((name) => names.includes(name));
}

/** Reports whether a folder has the name of one of the member's files, or the reverse. */
const hasWrongType = ({ name, row, foreign }: Entry): boolean =>
  row !== undefined && row.role !== 'kept' && foreign[0] === name;

/** Reports whether a new member would overwrite, delete or adopt a foreign file. */
function isInTheWay({ name, row, foreign }: Entry): boolean {
  if (row === undefined) return false;
  if (row.type === 'directory') return row.isShared !== true && foreign.length > 0;
  if (row.type !== 'folder' || foreign[0] === name) return foreign.length > 0;
  const names = foreign.map((path) => basename(path)).filter((each) => !isIgnoredName(each));
  return names.some((each) => row.isShared !== true || row.inside.some((inner) => inner.name.test(each)));
}

/** Lists the folders and the files of stores, but not other files, such as those of a start script. */
async function listPossibleData(disk: Disk, places: Places, entries: readonly Entry[]): Promise<readonly string[]> {
  const names: string[] = [];
  for (const { name, foreign } of entries) {
    const path = join(places.dataDir, name);
    if (name === CERTIFICATES || path === places.walDir) continue;
    if (foreign.every((each) => isIgnoredName(basename(each)))) continue;
    if (OF_A_STORE.test(name) || (await listIfFolder(disk, path)) !== undefined) names.push(name);
  }
  return names;
}

async function listEtcdLog(disk: Disk, { walDir }: Places): Promise<readonly string[]> {
  if (walDir === undefined) return [];
  const names = (await listIfFolder(disk, walDir)) ?? [];
  return names.some((name) => ETCD_SEGMENT.test(name)) ? [`etcd's log in ${walDir}`] : [];
}
