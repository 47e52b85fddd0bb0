import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { mkdir, readdir, realpath, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';

/** Where a sandbox mounts this machine's root. Outside the sandbox, that directory is empty. */
export const HOST_ROOT = '/.host';

/** The contents of files by absolute path. */
export type Files = ReadonlyMap<string, Buffer>;

/**
 * Creates a root directory that shows this machine's files except at the paths in `own`, which are left to the caller.
 * An ordinary user cannot create mount points in `/var` or `/etc`. So the ancestors of those paths are new directories,
 * whose other entries are links into `HOST_ROOT`.
 */
export async function createRoot(root: string, own: readonly string[]): Promise<void> {
  const mirror = async (folder: string): Promise<void> => {
    await mkdir(join(root, folder), { recursive: true });
    const real = await realpath(folder).catch(() => folder);
    const names = await readdir(real).catch(() => []);
    await Promise.all(
      names.map((name) => {
        const path = join(folder, name);
        if (path === HOST_ROOT || own.includes(path)) return undefined;
        const isAncestor = own.some((one) => one.startsWith(`${path}/`));
        return isAncestor ? mirror(path) : symlink(join(HOST_ROOT, real, name), join(root, path));
      }),
    );
  };
  await mirror('/');
  await mkdir(join(root, HOST_ROOT));
}

/** Changes the files under a root from `before` to `after`, each of them atomically. */
export function updateFiles(root: string, before: Files, after: Files): void {
  for (const path of before.keys()) if (!after.has(path)) rmSync(join(root, path), { force: true });
  for (const [path, bytes] of after) {
    if (before.get(path)?.equals(bytes)) continue;
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, '.next'), bytes);
    renameSync(join(root, '.next'), join(root, path));
  }
}
