import { dirname, resolve } from 'node:path';
import { connectKvClient, type KvClientOptions } from '../../etcd-client/grpc-client.ts';
import { type Disk, DiskError } from '../../io/interfaces.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import { writeSnapshotFile } from './snapshot-file.ts';

/**
 * Saves a snapshot of a Keelson or etcd member to a new file. The file gets its name only once it is complete, durable
 * and its SHA-256 is verified; a failed save leaves nothing behind. Errors: StoreError; EtcdFileError DIGEST;
 * DiskError, with EXISTS if the file exists.
 */
export async function saveSnapshot(file: string, options: KvClientOptions, disk: Disk = nodeDisk): Promise<void> {
  const path = resolve(file);
  if (await disk.exists(path)) throw new DiskError('EXISTS', path, 'already exists');
  const part = `${path}.part`;
  if (await disk.exists(part)) await disk.remove(part);
  const kv = connectKvClient(options);
  try {
    await writeSnapshotFile(part, { kv, disk });
  } catch (error) {
    if (await disk.exists(part)) await disk.remove(part);
    throw error;
  } finally {
    await kv.close();
  }
  await disk.rename(part, path);
  await disk.syncDirectory(dirname(path));
}
