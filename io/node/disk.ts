import { constants, open } from 'node:fs';
import { access, mkdir, open as openHandle, readdir, rename, rm, stat, unlink } from 'node:fs/promises';
import { dirname } from 'node:path';
import { type Disk, DiskError } from '../interfaces.ts';
import { errnoOf, toDiskError } from './disk-error.ts';
import { NodeFile } from './file.ts';
import { lockDirectory } from './lock.ts';

/** Only the owner can read a data directory. */
const DIRECTORY_MODE = 0o700;
const FILE_MODE = 0o600;

const FLAGS = { read: 'r', create: 'wx+', write: 'r+' } as const;

/**
 * Each write returns when it is on the disk. Windows has no such flag for Node, and on macOS it leaves the data in the
 * drive's cache: there writes are synced one by one, which for Node on macOS means F_FULLFSYNC.
 */
const DURABLE_FLAGS = process.platform === 'linux' ? constants.O_WRONLY | constants.O_DSYNC : undefined;

let temporaryFiles = 0;

/** The machine's file system. */
export const nodeDisk: Disk = {
  makeDirectory: (path) => guarded(path, () => makeDirectory(path)),
  list: (path) => guarded(path, async () => (await readdir(path)).sort()),
  exists: (path) => guarded(path, () => exists(path)),
  open: async (path, mode, options) => {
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

/** In one piece: a file that is read so may be a whole log. */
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

/** Makes the directory and its missing parents; their names are durable when this resolves. */
async function makeDirectory(path: string): Promise<void> {
  for (const made of await makeMissing(path)) await syncDirectory(dirname(made));
}

/** A parent that another process takes away again while this one is about to use it is made so many times. */
const MAX_TRIES = 20;

/**
 * The directories that it made, from the top down. By itself, because Node's own way never ends where a file system
 * refuses names with ENOENT, as /proc does (measured with Node 20).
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
    // A member that starts at the same moment, below the same new folder, tries that folder and removes it: it was gone
    // already when this one came, or is gone by now.
    const isGone = errnoOf(error) === 'ENOENT' || (errnoOf(error) === 'EEXIST' && found === undefined);
    if (isGone && tries > 1) return [...made, ...(await makeMissing(path, tries - 1))];
    if (found !== undefined) throw new DiskError('NOT_DIRECTORY', path, 'this is a file, not a directory');
    throw error;
  }
}

async function exists(path: string): Promise<boolean> {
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
    await rm(temporary, { force: true }).catch(() => undefined); // the first failure is the one to report
    throw error;
  }
  await syncDirectory(dirname(path));
}

async function syncDirectory(path: string): Promise<void> {
  if (process.platform === 'win32') return; // a directory cannot be opened there; NTFS journals names itself
  await guarded(path, async () => {
    const directory = await openHandle(path, 'r');
    try {
      await directory.sync(); // fsync: fdatasync promises nothing of the names in a directory
    } finally {
      await directory.close();
    }
  });
}
