import { resourceQuota } from '../../../apiserver/api/core/resource-quota.ts';
import type { EncodedObjects } from '../../../apiserver/controller-api/informer.ts';
import { type Key, keyOf, type Watch } from '../../../apiserver/controller-api/watches.ts';

export interface CountedChanges {
  readonly watch: Watch;
  /** Starts to follow the objects of a resource, unless it does already. */
  readonly follow: (cache: EncodedObjects) => void;
}

/**
 * Wakes the ResourceQuotas of a namespace after the deletion of an object. The quotas themselves specify which kinds
 * they count, so `follow` is called when a kind is counted.
 */
export function countedChanges(): CountedChanges {
  const followed = new Map<EncodedObjects, () => void>();
  let running:
    | { readonly quotasOf: (namespace?: string) => readonly Key[]; readonly add: (key: Key) => void }
    | undefined;
  const quotasOf = (namespace?: string): readonly Key[] => running?.quotasOf(namespace) ?? [];
  const wake = (namespace?: string): void => {
    for (const quota of quotasOf(namespace)) running?.add(quota);
  };
  return {
    watch: (caches) => ({
      ready: async () => {},
      start(add) {
        running = { quotasOf: (namespace) => (caches.of(resourceQuota)?.list(namespace) ?? []).map(keyOf), add };
        return () => {
          running = undefined;
          for (const stop of followed.values()) stop();
          followed.clear();
        };
      },
    }),
    follow(cache) {
      if (running === undefined || followed.has(cache) || cache.closed.aborted) return;
      const unsubscribe = cache.subscribe((events) => {
        const namespaces = events.filter(({ type }) => type === 'DELETED').map(({ object }) => object.namespace);
        for (const namespace of new Set(namespaces)) wake(namespace);
      });
      // The kind is gone with all its objects, or has another cache from now on.
      const closed = (): void => {
        followed.delete(cache);
        wake();
      };
      cache.closed.addEventListener('abort', closed, { once: true });
      followed.set(cache, () => {
        unsubscribe();
        cache.closed.removeEventListener('abort', closed);
      });
    },
  };
}
