import { UsageError } from '../../config/usage-error.ts';
import { DiskError } from '../../io/interfaces.ts';
import { nodeDisk } from '../../io/node/disk.ts';

/** Creates and locks --data-dir. Errors: UsageError if another process uses it, whose message ends with `advice`. */
export async function lockedDirectory(
  dataDir: string,
  disk = nodeDisk,
  advice = '',
): Promise<{ release(): Promise<void> }> {
  await disk.makeDirectory(dataDir);
  return disk.lock(dataDir).catch((error: unknown) => {
    if (!(error instanceof DiskError && error.code === 'LOCKED')) throw error;
    throw new UsageError(`--data-dir: ${error.message}${advice}`, { isTransient: true });
  });
}
