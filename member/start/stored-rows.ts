import { join } from 'node:path';
import { DiskError } from '../../io/interfaces.ts';
import type { Keyspace } from '../../storage/backend/backend.ts';
import { BackendDirectory } from '../../storage/snapshots/backend-directory.ts';
import type { MemberIo } from '../member-io.ts';

/**
 * Counts up to `limit` rows of a keyspace in the backend of a locked data directory. Returns undefined if the backend
 * is missing or cannot be read.
 */
export async function countStoredRows(
  { disk, backends }: Pick<MemberIo, 'disk' | 'backends'>,
  dataDir: string,
  { space, limit }: { readonly space: Keyspace; readonly limit: number },
): Promise<number | undefined> {
  const dir = join(dataDir, 'backend');
  try {
    if (!(await disk.exists(join(dir, 'CURRENT')))) return undefined;
    const directory = await BackendDirectory.open(disk, dir, backends, { keepsForm: true });
    const view = directory.backend.view();
    const rows = await view
      .scan(space, { limit, maxBytes: 1024 * 1024 })
      .finally(() => view.close().finally(() => directory.close()));
    return rows.length;
  } catch (error) {
    if (error instanceof DiskError) return undefined;
    throw error;
  }
}
