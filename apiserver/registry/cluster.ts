import type { Clock } from '../../io/interfaces.ts';
import { notFound } from '../errors.ts';
import type { Catalog } from './catalog.ts';
import type { ResourceDefinition } from './definition.ts';
import { metaOf, timestamp } from './object-meta.ts';
import type { DeleteOptions, Registry } from './registry.ts';
import type { Cluster } from './subresource.ts';

type Resource = Parameters<Cluster['read']>[0];

interface Parts {
  readonly catalog: Catalog;
  readonly registry: Registry;
  readonly clock: Clock;
}

/** Returns the view of the cluster that subresources use. */
export function clusterOf({ catalog, registry, clock }: Parts): Cluster {
  const definitionOf = (resource: Resource): ResourceDefinition => {
    const found = catalog.lookup(resource.group, resource.version, resource.plural);
    if (found === undefined) throw notFound({ group: resource.group, resource: resource.plural }, '');
    return found;
  };
  return {
    read: (resource, namespace, name) => {
      const definition = catalog.lookup(resource.group, resource.version, resource.plural);
      if (definition === undefined) throw notFound({ group: resource.group, resource: resource.plural }, name);
      return registry.get(definition, namespace, name);
    },
    list: async (resource, namespace) => {
      const definition = catalog.lookup(resource.group, resource.version, resource.plural);
      if (definition === undefined) return [];
      const cache = registry.cache(definition);
      await cache.ready();
      await cache.waitFresh();
      return cache.list(namespace).map((one) => one.object());
    },
    update: async (resource, object, change) => {
      const { namespace = '', name = '' } = metaOf(object);
      const written = await registry.update(
        definitionOf(resource),
        namespace,
        name,
        (current) => change(current ?? object),
        { subresource: 'status' },
      );
      return written.object;
    },
    delete: async (resource, object, options) => {
      const { namespace = '', name = '' } = metaOf(object);
      const deleted = await registry.delete(definitionOf(resource), namespace, name, options as DeleteOptions);
      return deleted.removedAt ?? metaOf(deleted.object).resourceVersion;
    },
    now: () => timestamp(clock.wallMs()),
  };
}
