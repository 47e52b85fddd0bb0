import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';

/** A file or directory that was opened before the process gave up root. It stays open until the process exits. */
interface LentFile {
  readonly descriptor: number;
  /** The entries of a directory. */
  readonly names: readonly string[] | undefined;
  content?: Buffer;
}

const lent = new Map<string, LentFile>();

/** Lets `nodeFiles` and `nodeDisk` read a path through its descriptor, whatever its permissions. */
export const lendFile = (path: string, file: LentFile): void => void lent.set(resolve(path), file);

/** Returns what was lent under this path. */
export const findLent = (path: string): LentFile | undefined => (lent.size === 0 ? undefined : lent.get(resolve(path)));

/** Returns the content of a lent file. It is read once, because it may be a pipe. */
export function readLent(path: string): Buffer | undefined {
  const file = findLent(path);
  if (file !== undefined) file.content ??= readFileSync(file.descriptor);
  return file?.content;
}
