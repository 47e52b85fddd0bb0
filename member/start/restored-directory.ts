import { join } from 'node:path';
import type { Disk } from '../../io/interfaces.ts';

/**
 * Where a restore fills a data directory, inside of it: it may be the root of a mounted file system, which has no
 * neighbours.
 */
export const RESTORING = 'restoring';
/** The same when it is whole: what it holds has only to move up. */
const RESTORED = 'restored';

/**
 * Lets `make` fill a directory inside `dataDir`, which the caller has locked and which is empty otherwise, and moves
 * its content up. A crash leaves either a part of it under RESTORING, which the next restore removes, or the whole of
 * it under another name, which the next start moves up. Nothing is left when `make` fails.
 */
export async function restoreInside<T>(disk: Disk, dataDir: string, make: (dir: string) => Promise<T>): Promise<T> {
  const dir = join(dataDir, RESTORING);
  await disk.removeTree(dir);
  await disk.makeDirectory(dir);
  let made: T;
  try {
    made = await make(dir);
    await disk.rename(dir, join(dataDir, RESTORED));
    await disk.syncDirectory(dataDir);
  } catch (error) {
    await disk.removeTree(dir);
    throw error;
  }
  await finishRestore(disk, dataDir);
  return made;
}

/**
 * Moves up what a restore has made, if there is something; the log last, since nothing counts without it. Errors:
 * DiskError.
 */
export async function finishRestore(disk: Disk, dataDir: string): Promise<void> {
  const restored = join(dataDir, RESTORED);
  if (!(await disk.exists(restored))) return;
  const names = await disk.list(restored);
  for (const name of [...names.filter((each) => each !== 'wal'), ...names.filter((each) => each === 'wal')])
    await disk.rename(join(restored, name), join(dataDir, name));
  await disk.syncDirectory(dataDir);
  await disk.removeTree(restored);
}
