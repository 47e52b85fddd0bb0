import type { CallOptions, KvClient } from '../../etcd-client/kv-client.ts';
import type { Disk } from '../../io/interfaces.ts';
import { assertDigest, digestOf } from '../../storage/etcd-file/digest.ts';

export interface SnapshotSource {
  readonly kv: KvClient;
  readonly disk: Disk;
  readonly call?: CallOptions;
  /** Called before each write, with the bytes that are still to be written. It rejects to give up. */
  readonly beforeWrite?: (remainingBytes: number) => Promise<void>;
}

/**
 * Writes a member's snapshot to a new file, syncs it and verifies its SHA-256. The caller removes it after a failure.
 * Errors: StoreError; EtcdFileError DIGEST; DiskError.
 */
export async function writeSnapshotFile(path: string, { kv, disk, call, beforeWrite }: SnapshotSource): Promise<void> {
  const file = await disk.open(path, 'create');
  try {
    let at = 0;
    for await (const { blob, remainingBytes } of kv.snapshot(call)) {
      await beforeWrite?.(blob.length + remainingBytes);
      await file.write(at, [blob]);
      at += blob.length;
    }
    await file.sync();
    assertDigest(await digestOf(file));
  } finally {
    await file.close();
  }
}
