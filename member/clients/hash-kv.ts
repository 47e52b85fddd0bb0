import { StoreError } from '../../base/store-error.ts';
import { DiskError } from '../../io/interfaces.ts';
import type { HashKVResponse, ResponseHeader } from '../../proto/gen/etcd.ts';
import type { Backend, BackendView } from '../../storage/backend/backend.ts';
import { piecesOf } from '../../storage/backend/pieces.ts';
import type { HashKv } from '../../storage/machine/machine.ts';
import type { Replica } from '../apply/replica.ts';

const ROWS_PER_READ = 256;
const BYTES_PER_READ = 256 * 1024;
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
    await hashRows(backend, hash);
    return hash.finish();
  } catch (error) {
    // A backend is closed shortly before its replacement becomes current.
    if (!(error instanceof DiskError) || error.code !== 'CLOSED') throw error;
    await replica.writer.replaced();
    if (replica.writer.backend === backend) throw new StoreError('STOPPED');
    return undefined;
  }
}

/**
 * Feeds a backend's rows to a hash. The backend must have everything that the hash's machine applied. Errors:
 * DiskError.
 */
export async function hashRows(backend: Backend, hash: HashKv): Promise<void> {
  const view = backend.view();
  try {
    await feed(view, hash);
  } finally {
    await view.close();
  }
}

async function feed(view: BackendView, hash: HashKv): Promise<void> {
  for await (const rows of piecesOf(view, 'revision', { limit: ROWS_PER_READ, maxBytes: BYTES_PER_READ }))
    for (const { key, value } of rows) hash.row(key, value);
}
