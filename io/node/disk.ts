import { constants, open } from 'node:fs';
import { access, mkdir, open as openHandle, readdir, rename, rm, stat, unlink } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { type Disk, DiskError } from '../interfaces.ts';
import { errnoOf, toDiskError } from './disk-error.ts';
import { NodeFile } from './file.ts';
import { findLent } from './lent-files.ts';
import { lockDirectory } from './lock.ts';

/** Only the owner can read a data directory. */
const DIRECTORY_MODE = 0o700;
const FILE_MODE = 0o600;

const FLAGS = { read: 'r', create: 'wx+', write: 'r+' } as const;

/**
 * Open flags that make each write durable when it returns. Node has no such flag on Windows, and on macOS it leaves the
 * data in the drive's cache. There, each write is followed by a sync, which Node implements as F_FULLFSYNC on macOS.
 */
const DURABLE_FLAGS = process.platform === 'linux' ? constants.O_WRONLY | constants.O_DSYNC : undefined;

let temporaryFiles = 0;

/** The machine's file system. */
export const nodeDisk: Disk = {
  makeDirectory: (path) => guarded(path, () => makeDirectory(path)),
  list: (path) => guarded(path, async () => findLent(path)?.names ?? (await readdir(path)).sort()),
  exists: (path) => guarded(path, () => exists(path)),
  open: async (path, mode, options) => {
    const lent = mode === 'read' ? findLent(path) : undefined;
    if (lent !== undefined) return Object.assign(new NodeFile(path, lent.descriptor), { close: async () => undefined });
    const file = await openFile(path, FLAGS[mode]);
    if (options?.durableWrites) await file.openDurably(DURABLE_FLAGS);
    return file;
  },
  readFile: readWhole,
  writeFileAtomically,
  rename: (from, to) => guarded(from, () => rename(from, to)),
  remove: (path) => guarded(path, () => unlink(path)),
  removeTree: (path) => guarded(path, () => rm(path, { recursive: true, force: true })),
  syncDirectory,
  lock: (path) => guarded(path, () => lockDirectory(path)),
};

/** Reads a file into a single buffer without intermediate copies, since it may be a whole log segment. */
async function readWhole(path: string): Promise<Uint8Array> {
  const file = await nodeDisk.open(path, 'read');
  try {
    return await file.read(0, Number.MAX_SAFE_INTEGER);
  } finally {
    await file.close();
  }
}

async function guarded<T>(path: string, call: () => Promise<T>): Promise<T> {
  try {
    return await call();
  } catch (error) {
    throw toDiskError(error, path);
  }
}

/** Durably creates the directory and its missing parents. */
async function makeDirectory(path: string): Promise<void> {
  for (const made of await makeMissing(path)) await syncDirectory(dirname(made));
}

/** Maximum attempts to create a parent directory that another process keeps removing. */
const MAX_TRIES = 20;

/**
 * Creates the missing directories and returns them, top down. Node's recursive mkdir is not used, because it loops
 * forever on a file system that rejects names with ENOENT, such as /proc (observed with Node 20).
 */
async function makeMissing(path: string, tries = MAX_TRIES): Promise<readonly string[]> {
  const above = dirname(path);
  let made: readonly string[] = [];
  if (above !== path && !(await exists(above))) made = await makeMissing(above);
  try {
    await mkdir(path, { mode: DIRECTORY_MODE });
    return [...made, path];
  } catch (error) {
    const found = await stat(path).catch(() => undefined);
    if (found?.isDirectory()) return made;
    // Another member starting under the same new parent may create and remove that parent as a probe, so it can vanish
    // before or after this mkdir.
    const isGone = errnoOf(error) === 'ENOENT' || (errnoOf(error) === 'EEXIST' && found === undefined);
    if (isGone && tries > 1) return [...made, ...(await makeMissing(path, tries - 1))];
    if (found !== undefined) throw new DiskError('NOT_DIRECTORY', path, 'this is a file, not a directory');
    throw error;
  }
}

async function exists(path: string): Promise<boolean> {
  if (findLent(path) !== undefined) return true;
  if (findLent(dirname(path))?.names?.includes(basename(path)) === false) return false;
  try {
    await access(path);
    return true;
  } catch (error) {
    if (errnoOf(error) === 'ENOENT' || errnoOf(error) === 'ENOTDIR') return false;
    throw error;
  }
}

function openFile(path: string, flags: string): Promise<NodeFile> {
  return new Promise((resolve, reject) => {
    open(path, flags, FILE_MODE, (error, descriptor) => {
      if (error) reject(toDiskError(error, path));
      else resolve(new NodeFile(path, descriptor));
    });
  });
}

async function writeFileAtomically(path: string, content: Uint8Array): Promise<void> {
  const temporary = `${path}.${process.pid}.${temporaryFiles++}.tmp`;
  try {
    const file = await openFile(temporary, 'w');
    try {
      await file.write(0, [content]);
      await file.sync();
    } finally {
      await file.close();
    }
    await guarded(path, () => rename(temporary, path));
  } catch (error) {
    await rm(temporary, { force: true }).catch(() => undefined); // report the original error
    throw error;
  }
  await syncDirectory(dirname(path));
}

async function syncDirectory(path: string): Promise<void> {
  if (process.platform === 'win32') return; // directories cannot be opened there, and NTFS journals names
  await guarded(path, async () => {
    const directory = await openHandle(path, 'r');
    try {
      await directory.sync(); // fsync, because fdatasync does not cover directory entries
    } finally {
      await directory.close();
    }
  });
}
