import { createHash } from 'node:crypto';
import type { BackendView } from '../backend/backend.ts';
import { streamReader } from '../backend/frozen.ts';
import { planBoltFile, writeBoltFile } from './bolt-writer.ts';
import { etcdBuckets } from './export.ts';

/** A piece of a snapshot file, in order. */
export interface SnapshotPiece {
  readonly bytes: Uint8Array;
  /** Database bytes that follow this piece, excluding the digest. Source: etcd maintenance.go. */
  readonly remainingBytes: number;
}

/**
 * Streams a backend view as an etcd snapshot file: the database in pieces of whole pages, then its
 * SHA-256. The view is read twice, first to compute the layout, and the caller must close it. Nothing is read ahead of
 * the consumer, and memory use does not depend on the size of the store. Errors: DiskError.
 */
export async function* etcdSnapshot(view: BackendView): AsyncGenerator<SnapshotPiece, void> {
  const buckets = await etcdBuckets(view);
  const plan = await planBoltFile(buckets);
  const hash = createHash('sha256');
  let remainingBytes = plan.sizeBytes;
  for await (const bytes of writeBoltFile(buckets, plan)) {
    hash.update(bytes);
    remainingBytes -= bytes.length;
    yield { bytes, remainingBytes };
  }
  yield { bytes: hash.digest(), remainingBytes };
}

export const ETCD_SNAPSHOT_READER = streamReader(
  { module: import.meta.url, name: 'ETCD_SNAPSHOT_READER' },
  etcdSnapshot,
);
