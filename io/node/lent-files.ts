import { fstatSync, readFileSync, readSync } from 'node:fs';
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
  if (file !== undefined) file.content ??= readAll(file.descriptor);
  return file?.content;
}

/** Returns the lent paths with their descriptors, for a child process. */
export const listLent = (): readonly (readonly [path: string, descriptor: number])[] =>
  [...lent].map(([path, { descriptor }]) => [path, descriptor]);

/** Leaves a file's offset alone, which child processes share. */
function readAll(descriptor: number): Buffer {
  const status = fstatSync(descriptor);
  if (!status.isFile()) return readFileSync(descriptor);
  const content = Buffer.alloc(status.size);
  return content.subarray(0, readSync(descriptor, content, { position: 0 }));
}
