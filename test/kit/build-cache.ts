import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, rename, rm, stat, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { start } from './process.ts';

/** The deadline of one step of a build, which allows for a saturated machine. */
export const BUILD_TIMEOUT_MS = 1_200_000;
/** A build with another key is kept for this long after its last use, because a running test may still read it. */
const KEEP_MS = 1_800_000;
const BUILDS = join(import.meta.dirname, '../../../.cache/builds');

/** Identifies a build. */
export interface BuildId {
  readonly name: string;
  /** Changes with every input. It must be a valid file name. */
  readonly key: string;
  /** Default: `.cache/builds` of the checkout. */
  readonly cache?: string;
}

/**
 * Returns a folder that `build` has filled, in this process or another. The folder is renamed when `build` returns, so
 * an interrupted build is never used. Callers must not change it, and must copy the files that another user needs.
 */
export async function buildOnce(id: BuildId, build: (folder: string) => Promise<unknown>): Promise<string> {
  const parent = join(id.cache ?? BUILDS, id.name);
  const result = join(parent, id.key);
  await mkdir(parent, { recursive: true });
  // The holder exits with its standard input, so a killed test releases the lock.
  const lock = start('flock', ['--no-fork', parent, 'sh', '-c', 'echo locked; exec cat']);
  try {
    await lock.waitFor(/^locked$/m, BUILD_TIMEOUT_MS);
    if (!existsSync(result)) {
      const partial = await mkdtemp(join(parent, 'partial-'));
      await build(partial);
      await rename(partial, result);
    }
    await utimes(result, new Date(), new Date());
    await removeUnused(parent);
    return result;
  } finally {
    await lock.stop('SIGKILL');
  }
}

async function removeUnused(parent: string): Promise<void> {
  for (const name of await readdir(parent)) {
    const path = join(parent, name);
    if (Date.now() - (await stat(path)).mtimeMs < KEEP_MS) continue;
    // An interrupted removal must not leave part of a build under its key.
    const removed = await mkdtemp(join(parent, 'partial-'));
    await rename(path, removed);
    await rm(removed, { recursive: true });
  }
}
