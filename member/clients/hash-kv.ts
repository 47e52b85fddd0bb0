import { StoreError } from '../../base/store-error.ts';
import { DiskError } from '../../io/interfaces.ts';
import type { HashKVResponse, ResponseHeader } from '../../proto/gen/etcd.ts';
import type { Backend } from '../../storage/backend/backend.ts';
import { freeze } from '../../storage/backend/frozen.ts';
import type { HashKv } from '../../storage/machine/machine.ts';
import type { Replica } from '../apply/replica.ts';
import { HASH_KV_READER } from './hash-reader.ts';

/** Maximum attempts, since a concurrent compaction restarts the hash. */
const MAX_ATTEMPTS = 3;

/** Computes HashKV of a replica at a revision (0: current). Errors: COMPACTED, FUTURE_REVISION, STOPPED, DiskError. */
export async function hashKv(
  replica: Replica,
  revision: number,
  header: (revision: number) => ResponseHeader,
): Promise<HashKVResponse> {
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const { machine } = replica;
    // Fix the revision before waiting: entries applied during the wait may not be in the backend afterwards.
    const at = revision <= 0 ? machine.revision : revision;
    const refused = machine.hashKv(at);
    if ('error' in refused) throw refused.error;
    await replica.writer.reached(machine.applied);
    if (replica.machine !== machine) continue; // replaced by a snapshot
    const hash = machine.hashKv(at);
    if ('error' in hash) throw hash.error;
    const value = await hashed(replica, hash);
    if (value !== undefined)
      return { header: header(0), hash: value, compactRevision: hash.compactRevision, hashRevision: hash.revision };
  }
  throw new StoreError('COMPACTED', undefined, { compactRevision: replica.machine.compactRevision });
}

/** Returns the hash, or undefined if a compaction or a snapshot installation intervened. */
async function hashed(replica: Replica, hash: HashKv): Promise<number | undefined> {
  const { backend } = replica.writer;
  try {
    return await hashRows(backend, hash);
  } catch (error) {
    // A backend is closed shortly before its replacement becomes current.
    if (!(error instanceof DiskError) || error.code !== 'CLOSED') throw error;
    await replica.writer.replaced();
    if (replica.writer.backend === backend) throw new StoreError('STOPPED');
    return undefined;
  }
}

/**
 * Returns the hash of a backend's rows, or undefined if a compaction intervened. The backend must have everything that
 * the hash's machine applied. Errors: DiskError.
 */
export async function hashRows(backend: Backend, hash: HashKv): Promise<number | undefined> {
  // Later writes add only higher revisions, and a sweep deletes only rows that do not count.
  const view = await freeze(backend, { isLive: true, isAwaited: true });
  try {
    const next = view.start(HASH_KV_READER, hash.bounds);
    let step = await next([]);
    while (typeof step !== 'number' && !hash.isOutdated) step = await next(hash.kept(step));
    return typeof step !== 'number' || hash.isOutdated ? undefined : step;
  } finally {
    await view.close();
  }
}
