import { join } from 'node:path';
import type { CancelSignal } from '../base/cancel.ts';
import type { KvClient } from '../etcd-client/kv-client.ts';
import type { Disk } from '../io/interfaces.ts';
import { BoltReader } from '../storage/etcd-file/bolt-reader.ts';
import { assertDigest, databaseBytes, digestOf } from '../storage/etcd-file/digest.ts';
import { TAKEOVER_LIMITS } from './limits.ts';

/**
 * Downloads etcd's snapshot into a locked data directory, verifies it, passes it to `read` and deletes it.
 * Errors: StoreError; EtcdFileError; DiskError.
 */
export async function withSnapshot<T>(
  from: { readonly kv: KvClient; readonly disk: Disk; readonly dataDir: string; readonly signal?: CancelSignal },
  read: (snapshot: BoltReader) => Promise<T>,
): Promise<T> {
  const { kv, disk, dataDir, signal } = from;
  const path = join(dataDir, '.etcd-snapshot');
  await disk.removeTree(path);
  const file = await disk.open(path, 'create');
  try {
    let sizeBytes = 0;
    for await (const { blob } of kv.snapshot({ timeoutMs: TAKEOVER_LIMITS.snapshotMs, ...(signal && { signal }) })) {
      await file.write(sizeBytes, [blob]);
      sizeBytes += blob.length;
    }
    assertDigest(await digestOf(file));
    return await read(await BoltReader.open(file, databaseBytes(sizeBytes).sizeBytes, { audit: false }));
  } finally {
    await file.close();
    await disk.remove(path);
  }
}
