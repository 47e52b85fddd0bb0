import { DiskError } from '../../io/interfaces.ts';
import type { Keyspace } from '../../storage/backend/backend.ts';
import { readBackend } from '../../storage/snapshots/conversion.ts';
import type { MemberIo } from '../member-io.ts';
import { backendPlace } from './open-backends.ts';

/**
 * Counts up to `limit` rows of a keyspace in the backend of a locked data directory. Returns undefined if the backend
 * is missing or cannot be read.
 */
export async function countStoredRows(
  io: Pick<MemberIo, 'disk' | 'backends'>,
  dataDir: string,
  { space, limit }: { readonly space: Keyspace; readonly limit: number },
): Promise<number | undefined> {
  try {
    const rows = await readBackend(backendPlace({ dataDir }, io), (view) =>
      view.scan(space, { limit, maxBytes: 1024 * 1024 }),
    );
    return rows?.length;
  } catch (error) {
    if (error instanceof DiskError) return undefined;
    throw error;
  }
}
