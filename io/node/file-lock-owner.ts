import { readFile, stat } from 'node:fs/promises';
import { findLent } from './lent-files.ts';

/**
 * Returns the pid that holds a flock(2) on a file, or -1 for the lock of an open file description. Returns undefined if
 * there is none or /proc/locks is unavailable.
 */
export async function fileLockOwner(path: string): Promise<number | undefined> {
  try {
    const lent = findLent(path);
    const { dev, ino } = await stat(lent ? `/proc/self/fd/${lent.descriptor}` : path, { bigint: true });
    const device = [(dev >> 8n) & 0xfffn, (dev & 0xffn) | ((dev >> 12n) & 0xfff00n)];
    const where = `${device.map((part) => part.toString(16).padStart(2, '0')).join(':')}:${ino}`;
    for (const line of (await readFile('/proc/locks', 'utf8')).split('\n')) {
      const [, type, , , pid, file] = line.trim().split(/\s+/);
      if ((type === 'FLOCK' || type === 'OFDLCK') && file === where) return Number(pid);
    }
  } catch {
    return undefined;
  }
  return undefined;
}
