import type { ResourceCache } from '../cache/types.ts';
import { expired } from '../errors.ts';
import { reinitializing } from '../store/store-failure.ts';
import { HANDLER_LIMITS } from './limits.ts';

/**
 * Rejects a revision that another generation of the cluster has issued, and that is therefore not worth waiting for. A
 * server that only lags never rejects one, because it first catches up with the store.
 * Errors: ApiError 410; 429 if the store cannot be asked.
 */
export async function rejectOtherGeneration(cache: ResourceCache, revision: number): Promise<void> {
  if (!isFarAhead(cache, revision)) return;
  await cache.waitFresh().catch(() => {
    throw reinitializing("the store's revision is not known");
  });
  if (isFarAhead(cache, revision))
    throw expired(`resource version ${revision} belongs to another generation of this cluster (${cache.revision})`);
}

const isFarAhead = (cache: ResourceCache, revision: number): boolean =>
  revision >= HANDLER_LIMITS.laterGenerationRevision && revision > cache.revision + HANDLER_LIMITS.futureRevisions;
