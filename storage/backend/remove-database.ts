import { setTimeout as pause } from 'node:timers/promises';
import type { Disk } from '../../io/interfaces.ts';
import { BACKEND_LIMITS } from './limits.ts';

/**
 * Removes a database directory, if it exists, in small steps. A file system that frees a gigabyte at once stalls
 * concurrent syncs, including those of the WAL.
 */
export async function removeDatabase(disk: Disk, path: string): Promise<void> {
  const { removedAtOnceBytes, removePauseMs } = BACKEND_LIMITS;
  let bytes = 0;
  for (const name of await disk.list(path).catch(() => [])) {
    bytes += await removeFile(disk, `${path}/${name}`).catch(() => 0); // removeTree removes any leftovers
    if (bytes < removedAtOnceBytes) continue;
    bytes = 0;
    await pause(removePauseMs);
  }
  await disk.removeTree(path);
}

/** Removes a file by truncating it in steps. Returns the bytes freed by the last step. */
export async function removeFile(disk: Disk, path: string): Promise<number> {
  const { removedAtOnceBytes, removePauseMs } = BACKEND_LIMITS;
  const file = await disk.open(path, 'write');
  let sizeBytes = await file.size();
  try {
    while (sizeBytes > removedAtOnceBytes) {
      sizeBytes -= removedAtOnceBytes;
      await file.truncate(sizeBytes);
      await pause(removePauseMs);
    }
  } finally {
    await file.close();
  }
  await disk.remove(path);
  return sizeBytes;
}
