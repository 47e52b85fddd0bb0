import type { ClusterObjects } from './api/cluster-objects.ts';
import type { Secret } from './api/core/secret.ts';
import type { LabelWriter } from './authn/legacy-token-use.ts';
import type { ObjectLookup } from './authn/service-account.ts';
import { dependOn } from './cache/depend-on.ts';
import { wholeObject } from './cache/whole-objects.ts';
import { isNotFound, unless } from './controller-api/calls.ts';
import { namespaceObject } from './controllers/system-namespaces.ts';
import type { Reader } from './dependency.ts';
import { notFound } from './errors.ts';
import type { Catalog } from './registry/catalog.ts';
import type { ResourceDefinition } from './registry/definition.ts';
import type { Registry } from './registry/registry.ts';
import type { KubeObject } from './scheme/json.ts';

/**
 * Looks up the objects that tokens are bound to. It uses the cache, and confirms with the store that an object is gone.
 */
export function clusterLookup(catalog: Catalog, registry: Registry): ObjectLookup {
  return {
    async find(resource, namespace, name): Promise<KubeObject | undefined> {
      const definition = catalog.lookup('', 'v1', resource);
      if (definition === undefined) return undefined;
      const cached = registry.cache(definition, 'keys').get(namespace, name);
      if (cached !== undefined) return (await wholeObject(cached)).object();
      return unless(registry.get(definition, namespace, name), isNotFound);
    },
  };
}

/** Writes labels of Secrets, for the server itself. */
export function createSecretLabelWriter(catalog: Catalog, registry: Registry): LabelWriter {
  return {
    async setLabel({ metadata: { name = '', namespace = '', uid } }, label, value): Promise<void> {
      const definition = catalog.lookup('', 'v1', 'secrets');
      if (definition === undefined) return;
      const change = (current: KubeObject | undefined): KubeObject => {
        const metadata = current?.metadata;
        if (metadata?.uid !== uid) throw notFound({ group: '', resource: 'secrets' }, name);
        return { ...current, metadata: { ...metadata, labels: { ...metadata?.labels, [label]: value } } };
      };
      await unless(registry.update(definition, namespace, name, change), isNotFound);
    },
  };
}

/**
 * Looks up Secrets of kube-system only in the cache, because unauthenticated requests can trigger lookups and must not
 * load the store. Only a Secret that exists is read, and the cache keeps one that is read again.
 */
export function systemSecrets(catalog: Catalog, registry: Registry): (name: string) => Promise<Secret | undefined> {
  return async (name) => {
    const definition = catalog.lookup('', 'v1', 'secrets');
    if (definition === undefined) return undefined;
    const cache = registry.cache(definition, 'keys');
    await cache.ready();
    const found = cache.get('kube-system', name);
    return found && ((await wholeObject(found)).object() as Secret);
  };
}

/** Returns the lookup of built-in objects for admission. */
export function clusterObjects(catalog: Catalog, registry: Registry): ClusterObjects {
  const names = new Map<string, readonly string[]>();
  const definitionOf = (kind: string): ResourceDefinition | undefined => {
    if (!names.has(kind)) names.set(kind, kind.split(/\.(.*)/));
    const [plural = '', group = ''] = names.get(kind) ?? [];
    return catalog.lookup(group, 'v1', plural);
  };
  return {
    async find<T>(kind: string, namespace: string, name: string, reader?: Reader<T>): Promise<T | undefined> {
      const resource = definitionOf(kind);
      if (resource === undefined) return undefined;
      const cache = registry.cache(resource);
      const cached = cache.get(namespace, name)?.object();
      const found = cached ?? (await unless(registry.get(resource, namespace, name), isNotFound));
      const revision = cached === undefined ? Number(found?.metadata?.resourceVersion) : cache.revision;
      if (found !== undefined && reader !== undefined)
        dependOn(reader, { resource, cache, namespace, name }, [found], revision);
      return found as T | undefined;
    },
    async list<T>(kind: string, namespace = '', reader?: Reader<T>): Promise<readonly T[]> {
      const resource = definitionOf(kind);
      if (resource === undefined) return [];
      const cache = registry.cache(resource);
      await cache.ready();
      const objects = cache.list(namespace).map((one) => one.object());
      if (reader !== undefined) dependOn(reader, { resource, cache, namespace, name: '' }, objects);
      return objects as T[];
    },
  };
}

/** Creates a namespace as the server itself. Errors: ApiError. */
export function createNamespace(catalog: Catalog, registry: Registry, name: string): Promise<unknown> {
  const definition = catalog.lookup('', 'v1', 'namespaces');
  if (definition === undefined) throw notFound({ group: '', resource: 'namespaces' }, '');
  return registry.create(definition, '', namespaceObject(name));
}

/** Several built-in resources of a v1 group; undefined when one of them is not served. */
export function builtInsOf<Name extends string>(
  catalog: Catalog,
  group: string,
  plurals: readonly Name[],
): Readonly<Record<Name, ResourceDefinition>> | undefined {
  const found = plurals.map((plural) => [plural, catalog.lookup(group, 'v1', plural)] as const);
  if (found.some(([, definition]) => definition === undefined)) return undefined;
  return Object.fromEntries(found) as Record<Name, ResourceDefinition>;
}
