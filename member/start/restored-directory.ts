import { join } from 'node:path';
import type { Disk } from '../../io/interfaces.ts';
import { removeDirectory, scanDirectory } from './own-files.ts';

/** The subdirectory that a restore fills. It is inside the data directory, which may be a mount point. */
export const RESTORING = 'restoring';
/** The name of that subdirectory once it is complete and only needs to be moved up. */
const RESTORED = 'restored';

/**
 * Lets `make` fill a subdirectory of `dataDir`, which must be locked and `empty` or `etcd`, then moves its contents up. A
 * crash leaves either partial data in RESTORING, which the next restore removes, or complete data in RESTORED, which
 * the next start moves up. If `make` fails, nothing is left.
 */
export async function restoreInside<T>(disk: Disk, dataDir: string, make: (dir: string) => Promise<T>): Promise<T> {
  const dir = join(dataDir, RESTORING);
  for (const name of [RESTORING, RESTORED]) await removeDirectory(disk, join(dataDir, name));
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
 * Moves a completed restore, if any, into place. The log is moved last, because it marks the directory as valid.
 * Errors: DiskError.
 */
export async function finishRestore(disk: Disk, dataDir: string): Promise<void> {
  const restored = join(dataDir, RESTORED);
  if (!(await disk.exists(restored))) return;
  if ((await scanDirectory(disk, dataDir)).some(({ name, foreign }) => name === RESTORED && foreign.length > 0)) return;
  const names = await disk.list(restored);
  // A user may have restored a snapshot into a folder of this name, beside a member.
  if (names.includes('FORMAT') && (await disk.exists(join(dataDir, 'FORMAT')))) return;
  for (const name of [...names.filter((each) => each !== 'wal'), ...names.filter((each) => each === 'wal')])
    await disk.rename(join(restored, name), join(dataDir, name));
  await disk.syncDirectory(dataDir);
  await disk.removeTree(restored);
}
