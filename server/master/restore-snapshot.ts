import { randomBytes } from 'node:crypto';
import { chmod, cp, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { readBytes } from '../../config/files.ts';
import type { RestoreSettings } from '../../config/snapshot-options.ts';
import { UsageError } from '../../config/usage-error.ts';
import { restoreSnapshot } from '../archive/snapshot-restore.ts';
import { pathsOf } from './directory.ts';
import { SHARED_FILES } from './keys/authorities.ts';

/**
 * Creates the directory of a first master from a snapshot and a copy of any master's pki/, and returns the revision.
 * Errors: UsageError before anything is written; those of `restoreSnapshot`.
 */
export async function restoreMasterSnapshot(
  file: string,
  settings: RestoreSettings & { readonly pki: string },
): Promise<number> {
  const paths = pathsOf(settings.dataDir);
  if (settings.initialCluster.length > 1) throw new UsageError('--pki restores one master; the others join it');
  for (const name of SHARED_FILES) readBytes(join(settings.pki, name), '--pki');
  if ((await readdir(paths.root).catch(() => [])).some((name) => name !== 'lost+found'))
    throw new UsageError(`--data-dir: ${paths.root} is not empty; move it away first`);
  // A new cluster ID keeps out the masters of an earlier restore, which have the same keys.
  const initialClusterToken = randomBytes(16).toString('hex');
  try {
    const { revision } = await restoreSnapshot(file, { ...settings, dataDir: paths.store, initialClusterToken });
    await chmod(paths.root, 0o700);
    await cp(settings.pki, paths.pki, { recursive: true, dereference: true });
    return revision;
  } catch (error) {
    for (const path of [paths.store, paths.pki]) await rm(path, { recursive: true, force: true });
    throw error;
  }
}
