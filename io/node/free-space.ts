import { statfsSync } from 'node:fs';
import { statfs } from 'node:fs/promises';

/** Returns the bytes available to this process on the file system that holds `path`. */
export async function freeDiskBytes(path: string): Promise<number> {
  const { bavail, bsize } = await statfs(path);
  return bavail * bsize;
}

/** Linux's types of tmpfs and ramfs. Source: statfs(2). */
const MEMORY_TYPES: readonly number[] = [0x01021994, 0x858458f6];

/** Reports whether the files below `path` take memory instead of disk space. */
export function isInMemory(path: string): boolean {
  return process.platform === 'linux' && MEMORY_TYPES.includes(statfsSync(path).type);
}
