import type { CachedObject, ResourceCache } from '../cache/types.ts';
import type { EncodedObject, EncodedObjects } from '../controller-api/informer.ts';
import { isSummarized } from '../registry/cache-detail.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import type { Registry } from '../registry/registry.ts';

/** The objects of one resource: its watch cache, or a mirror of that in another process. */
export interface ObjectSource extends EncodedObjects, Pick<ResourceCache, 'revision' | 'checkReadable' | 'waitFor'> {
  get(namespace: string, name: string): EncodedObject | undefined;
}

const views = new WeakMap<ResourceCache, ObjectSource>();

/**
 * Returns a resource as controllers see it. If they need only summaries, they never get more, so that their behavior does
 * not depend on what is in memory.
 */
export function localObjects(registry: Registry, definition: ResourceDefinition): ObjectSource {
  if (!isSummarized(definition)) return registry.cache(definition);
  const cache = registry.cache(definition, 'summaries');
  const view = views.get(cache) ?? summariesOf(cache);
  views.set(cache, view);
  return view;
}

function summariesOf(cache: ResourceCache): ObjectSource {
  const summaryOf = (object: CachedObject): CachedObject => cache.summaryOf(object);
  return {
    get revision() {
      return cache.revision;
    },
    closed: cache.closed,
    ready: () => cache.ready(),
    checkReadable: (namespace, name) => cache.checkReadable(namespace, name),
    waitFor: (revision, timeoutMs) => cache.waitFor(revision, timeoutMs),
    waitFresh: () => cache.waitFresh(),
    get(namespace, name) {
      const found = cache.get(namespace, name);
      return found && summaryOf(found);
    },
    list: (namespace) => cache.list(namespace).map(summaryOf),
    listReadable: (namespace) => cache.listReadable(namespace).map(summaryOf),
    subscribe: (onEvents) =>
      cache.subscribe((events) =>
        onEvents(
          events.map(({ type, object, previous }) => ({
            type,
            object: summaryOf(object),
            previous: previous && summaryOf(previous),
          })),
        ),
      ),
  };
}
