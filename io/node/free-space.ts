import { statfs } from 'node:fs/promises';

/** Returns the bytes available to this process on the file system that holds `path`. */
export async function freeDiskBytes(path: string): Promise<number> {
  const { bavail, bsize } = await statfs(path);
  return bavail * bsize;
}
