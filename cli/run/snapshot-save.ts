import { dirname, resolve } from 'node:path';
import { connectKvClient, type KvClientOptions } from '../../etcd-client/grpc-client.ts';
import type { KvClient } from '../../etcd-client/kv-client.ts';
import { type Disk, DiskError, type DiskFile } from '../../io/interfaces.ts';
import { nodeDisk } from '../../io/node/disk.ts';
import { using } from '../../server/host/wait.ts';
import { readState } from '../../server/master/state/cluster.ts';
import { assertDigest, digestOf } from '../../storage/etcd-file/digest.ts';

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
    await write(disk, part, kv);
  } catch (error) {
    if (await disk.exists(part)) await disk.remove(part);
    throw error;
  } finally {
    await kv.close();
  }
  await disk.rename(part, path);
  await disk.syncDirectory(dirname(path));
}

/** Warns if masters cannot restore the Secrets in a snapshot of this store without their pki/. */
export async function warnOfKeys(options: KvClientOptions): Promise<void> {
  // Only masters have the record, and their credentials may read it.
  const state = await using(connectKvClient(options), (kv) =>
    readState(kv, { serializable: true }).catch(() => undefined),
  );
  if (state?.record?.encrypts !== true) return;
  process.stderr.write(
    "keelson: warning: the Secrets in this snapshot are encrypted. To restore them you need a master's pki/cluster.json, as it is now or later. Keep a copy of pki/ apart from the snapshot.\n",
  );
}

async function write(disk: Disk, part: string, kv: KvClient): Promise<void> {
  const file = await disk.open(part, 'create');
  try {
    await receive(file, kv);
    await file.sync();
    assertDigest(await digestOf(file));
  } finally {
    await file.close();
  }
}

async function receive(file: DiskFile, kv: KvClient): Promise<void> {
  let at = 0;
  for await (const { blob } of kv.snapshot()) {
    await file.write(at, [blob]);
    at += blob.length;
  }
}
