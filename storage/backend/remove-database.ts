import { setTimeout as pause } from 'node:timers/promises';
import type { Disk } from '../../io/interfaces.ts';
import { BACKEND_LIMITS } from './limits.ts';

/**
 * Removes the directory of a database, if it is there, bit by bit: a file system that gives back a gigabyte at once
 * keeps everybody waiting who syncs meanwhile, and that is the log of the member.
 */
export async function removeDatabase(disk: Disk, path: string): Promise<void> {
  const { removedAtOnceBytes, removePauseMs } = BACKEND_LIMITS;
  let bytes = 0;
  for (const name of await disk.list(path).catch(() => [])) {
    bytes += await removeFile(disk, `${path}/${name}`).catch(() => 0); // what stays goes with the directory
    if (bytes < removedAtOnceBytes) continue;
    bytes = 0;
    await pause(removePauseMs);
  }
  await disk.removeTree(path);
}

/** Removes a file, bit by bit too; returns how many bytes went in the end. */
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
