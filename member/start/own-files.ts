/** Finds, moves and deletes Keelson's files in a data directory, and no others. The functions fail with DiskError. */

import { dirname, join } from 'node:path';
import { type Disk, DiskError } from '../../io/interfaces.ts';
import { OF_ROCKSDB, OWN_NAMES, type OwnName, type Role, TEMPORARY_SUFFIX } from './directory-names.ts';

/** A name in a directory, and who owns what is below it. Paths are relative to that directory. */
export interface Entry {
  readonly name: string;
  readonly row: OwnName | undefined;
  /** The files and whole folders that are Keelson's. It is `[name]` if nothing else is below the name. */
  readonly own: readonly string[];
  /** The other files and folders. */
  readonly foreign: readonly string[];
  /** Undefined if nothing is Keelson's. A folder with a file of the role `store` has that role too. */
  readonly role: Role | undefined;
  /** Whether a file has content that only Keelson writes. */
  readonly isProven: boolean;
}

/** Stands for the names in a folder that this user may not read. */
export const UNREADABLE = '*';

/** More than any proof needs, including a path. */
const PROOF_BYTES = 4096;

/**
 * Lists a data directory, in the order of deletion. A name alone proves nothing, so files are Keelson's only if one of
 * them has a proof. A damaged file is thus recognized by its intact neighbors.
 */
export async function scanDirectory(disk: Disk, dir: string): Promise<readonly Entry[]> {
  if (!(await disk.exists(dir))) return [];
  const names = await disk.list(dir);
  const entries = await scan(disk, dir, { names, rows: OWN_NAMES, isProven: true });
  if (entries.some(({ isProven }) => isProven)) return entries;
  return scan(disk, dir, { names, rows: OWN_NAMES, isProven: false });
}

/** Reports whether an entry is moved and deleted with the directory's member. */
export const isOfMember = ({ role }: Entry): boolean => role === 'store' || role === 'state';

/** Durably deletes Keelson's part of each entry. An interruption leaves files that are still recognized. */
export async function removeEntries(disk: Disk, dir: string, entries: readonly Entry[]): Promise<void> {
  for (const { name, row, own } of entries) {
    if (row?.type === 'directory' && own.length > 0) await removeDirectory(disk, join(dir, name));
    else
      for (const path of own.map((each) => join(dir, each))) {
        await disk.removeTree(path);
        await disk.syncDirectory(dirname(path));
      }
  }
}

/** Deletes all of Keelson's files in a data directory, and the directory if it has no others. */
export async function removeDirectory(disk: Disk, dir: string): Promise<void> {
  if (!(await disk.exists(dir))) return;
  const entries = await scanDirectory(disk, dir);
  await removeEntries(disk, dir, entries);
  if (entries.some(({ foreign }) => foreign.length > 0)) return;
  await disk.removeTree(dir);
  await disk.syncDirectory(dirname(dir));
}

/** Durably moves files and folders to the same relative paths in another directory. */
export async function movePaths(
  disk: Disk,
  paths: readonly string[],
  { from, to }: { readonly from: string; readonly to: string },
): Promise<void> {
  const folders = [...new Set(['.', ...paths.map((path) => dirname(path))])];
  for (const folder of folders) await disk.makeDirectory(join(to, folder));
  for (const path of paths) await disk.rename(join(from, path), join(to, path));
  for (const root of [to, from]) for (const folder of folders) await disk.syncDirectory(join(root, folder));
}

/** Returns the names in a folder, or undefined for a file. */
export function listIfFolder(disk: Disk, path: string): Promise<readonly string[] | undefined> {
  return disk.list(path).catch((error: unknown) => {
    if (!(error instanceof DiskError)) throw error;
    if (error.code === 'PERMISSION') return [UNREADABLE];
    if (error.code === 'NOT_DIRECTORY' || error.code === 'NOT_FOUND') return undefined;
    throw error;
  });
}

interface Listing {
  readonly names: readonly string[];
  readonly rows: readonly OwnName[];
  /** Whether Keelson has used the directory. */
  readonly isProven: boolean;
}

async function scan(disk: Disk, dir: string, { names, rows, isProven }: Listing): Promise<readonly Entry[]> {
  const entries: Entry[] = [];
  const left = new Set(names);
  for (const row of rows)
    for (const name of names) {
      const isTemporary = row.type === 'file' && TEMPORARY_SUFFIX.test(name);
      if (!row.name.test(isTemporary ? name.replace(TEMPORARY_SUFFIX, '') : name)) continue;
      left.delete(name);
      const inside = await listIfFolder(disk, join(dir, name));
      if ((inside === undefined) !== (row.type === 'file')) entries.push(foreign(name, row));
      else if (isTemporary) entries.push({ ...whole(name, row), role: 'kept' });
      else entries.push(await inspect(disk, dir, { name, row, inside: inside ?? [], isProven }));
    }
  return [...entries, ...[...left].map((name) => foreign(name, undefined))];
}

async function inspect(
  disk: Disk,
  dir: string,
  found: {
    readonly name: string;
    readonly row: OwnName;
    readonly inside: readonly string[];
    readonly isProven: boolean;
  },
): Promise<Entry> {
  const { name, row, inside, isProven } = found;
  const path = join(dir, name);
  switch (row.type) {
    case 'file':
      return isProven ? { ...whole(name, row), isProven: await hasProof(disk, path, row.proof) } : foreign(name, row);
    case 'database': {
      const isDatabase = inside.length === 0 || inside.some((each) => OF_ROCKSDB.test(each));
      return isProven && isDatabase ? whole(name, row) : foreign(name, row);
    }
    case 'folder': {
      const below = await scan(disk, path, { names: inside, rows: row.inside, isProven });
      if (!isProven) return { ...foreign(name, row), foreign: inside.map((each) => join(name, each)) };
      const role = below.some((each) => each.role === 'store') ? 'store' : row.role;
      return { ...combine({ ...whole(name, row), role }, below), isProven: below.some((each) => each.isProven) };
    }
    case 'directory':
      return inside.includes(UNREADABLE)
        ? foreign(name, row)
        : combine(whole(name, row), await scanDirectory(disk, path));
  }
}

/** Returns the entry of a folder, given those in it. */
function combine(folder: Entry, below: readonly Entry[]): Entry {
  if (below.every((entry) => entry.foreign.length === 0)) return folder;
  const pathsOf = (side: 'own' | 'foreign'): readonly string[] =>
    below.flatMap((entry) => entry[side].map((path) => join(folder.name, path)));
  const own = pathsOf('own');
  return { ...folder, own, foreign: pathsOf('foreign'), role: own.length > 0 ? folder.role : undefined };
}

async function hasProof(disk: Disk, path: string, proof: RegExp | undefined): Promise<boolean> {
  if (proof === undefined) return false;
  try {
    const file = await disk.open(path, 'read');
    const head = await file.read(0, PROOF_BYTES).finally(() => file.close());
    return proof.test(Buffer.from(head).toString('latin1'));
  } catch (error) {
    // The directory may be in use, because it is classified before it is locked.
    if (error instanceof DiskError && error.code === 'NOT_FOUND') return false;
    throw error;
  }
}

const whole = (name: string, row: OwnName): Entry => ({
  name,
  row,
  own: [name],
  foreign: [],
  role: row.role,
  isProven: false,
});

const foreign = (name: string, row: OwnName | undefined): Entry => ({
  name,
  row,
  own: [],
  foreign: [name],
  role: undefined,
  isProven: false,
});
