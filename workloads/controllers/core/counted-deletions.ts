import { resourceQuota } from '../../../apiserver/api/core/resource-quota.ts';
import type { EncodedObjects } from '../../../apiserver/controller-api/informer.ts';
import { keyOf, type Watch } from '../../../apiserver/controller-api/watches.ts';

/**
 * Wakes the ResourceQuotas of a namespace when an object is deleted there. The quotas themselves specify which kinds
 * they count, so `follow` is given the cache of each such kind when it is counted.
 */
export function countedDeletions(): { readonly watch: Watch; readonly follow: (cache: EncodedObjects) => void } {
  const followed = new Map<EncodedObjects, () => void>();
  let wake: ((namespace?: string) => void) | undefined;
  return {
    watch: (caches) => ({
      ready: async () => {},
      start(add) {
        wake = (namespace) => {
          for (const quota of caches.of(resourceQuota)?.list(namespace) ?? []) add(keyOf(quota));
        };
        return () => {
          wake = undefined;
          for (const stop of followed.values()) stop();
          followed.clear();
        };
      },
    }),
    follow(cache) {
      if (wake === undefined || followed.has(cache) || cache.closed.aborted) return;
      const unsubscribe = cache.subscribe((events) => {
        const namespaces = events.filter(({ type }) => type === 'DELETED').map(({ object }) => object.namespace);
        for (const namespace of new Set(namespaces)) wake?.(namespace);
      });
      // The kind is gone with all its objects, or has another cache from now on.
      const closed = (): void => {
        followed.delete(cache);
        wake?.();
      };
      cache.closed.addEventListener('abort', closed, { once: true });
      followed.set(cache, () => {
        unsubscribe();
        cache.closed.removeEventListener('abort', closed);
      });
    },
  };
}
