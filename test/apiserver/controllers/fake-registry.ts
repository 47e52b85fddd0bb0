import { builtInResources } from '../../../apiserver/api/built-ins.ts';
import type { ManagedKind } from '../../../apiserver/apply/managed-kind.ts';
import { alwaysAllow } from '../../../apiserver/authz/modes.ts';
import type { CachedObject, CacheEvent, ResourceCache } from '../../../apiserver/cache/types.ts';
import { controllerRegistries, type RegistryOf } from '../../../apiserver/controller-runner/controller-registry.ts';
import { EventRecorder } from '../../../apiserver/controller-runner/events.ts';
import { type LocalCalls, localCalls } from '../../../apiserver/controller-runner/object-calls.ts';
import { localCaches, type SharedCaches } from '../../../apiserver/controller-runner/shared-cache.ts';
import { crdStrategy } from '../../../apiserver/crd/strategy.ts';
import { Dependencies } from '../../../apiserver/dependency.ts';
import { alreadyExists, notFound } from '../../../apiserver/errors.ts';
import { Catalog } from '../../../apiserver/registry/catalog.ts';
import type { ResourceDefinition } from '../../../apiserver/registry/definition.ts';
import { managedKind } from '../../../apiserver/registry/managed-fields.ts';
import type { DeleteOptions, Registry, WriteOptions } from '../../../apiserver/registry/registry.ts';
import type { StoreRegistry } from '../../../apiserver/registry/store-registry.ts';
import type { Subresource } from '../../../apiserver/registry/subresource.ts';
import { applySchemaDefaults } from '../../../apiserver/scheme/decode.ts';
import { BASELINE_FEATURES, type Features } from '../../../apiserver/scheme/features.ts';
import type { KubeObject } from '../../../apiserver/scheme/json.ts';
import { encodeServed } from '../../../apiserver/store/served-bytes.ts';
import type { Random } from '../../../base/random.ts';
import type { Clock } from '../../../io/interfaces.ts';
import { machineClock } from '../../../server/process/machine.ts';
import { seededRandom } from '../kit/seeded-random.ts';
import { echoServices } from '../services.ts';

/** A watch cache filled by hand. */
export class FakeCache implements ResourceCache {
  readonly preview = () => () => undefined;
  readonly summaryOf = (object: CachedObject) => object;
  readonly #objects = new Map<string, CachedObject>();
  readonly #listeners = new Set<(events: readonly CacheEvent[]) => void>();
  revision = 1;

  readonly closed: AbortSignal = new AbortController().signal;

  get size(): number {
    return this.#objects.size;
  }
  countSince(): undefined {
    return undefined;
  }
  since(): undefined {
    return undefined;
  }
  async concerning(): Promise<readonly CacheEvent[]> {
    return [];
  }
  async storeHistory(): Promise<{ readonly events: readonly CacheEvent[]; readonly upTo: number }> {
    return { events: [], upTo: this.revision };
  }
  async ready(): Promise<void> {}
  async waitFor(): Promise<void> {}
  async waitFresh(): Promise<void> {}
  async refresh(): Promise<void> {}
  close(): void {}

  get(namespace: string, name: string): CachedObject | undefined {
    return this.#objects.get(`${namespace}/${name}`);
  }
  list(namespace?: string): readonly CachedObject[] {
    return [...this.#objects.values()].filter((object) => namespace === undefined || object.namespace === namespace);
  }
  listReadable(namespace?: string): readonly CachedObject[] {
    return this.list(namespace);
  }
  async index(): Promise<void> {}
  candidates(): readonly CachedObject[] {
    return this.list();
  }
  checkReadable(): void {}
  page(namespace: string): { readonly objects: readonly CachedObject[]; readonly remaining: number } {
    return { objects: this.list(namespace === '' ? undefined : namespace), remaining: 0 };
  }
  subscribe(listener: (events: readonly CacheEvent[]) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  put(object: KubeObject): void {
    const metadata = object.metadata ?? {};
    const [namespace, name] = [String(metadata['namespace'] ?? ''), String(metadata['name'])];
    const previous = this.get(namespace, name);
    const cached = this.#cached(namespace, name, {
      ...object,
      metadata: { ...metadata, resourceVersion: String(++this.revision) },
    });
    this.#objects.set(`${namespace}/${name}`, cached);
    this.#notify({
      type: previous === undefined ? 'ADDED' : 'MODIFIED',
      object: cached,
      previous,
      resourceVersion: this.revision,
    });
  }

  remove(namespace: string, name: string): void {
    const previous = this.get(namespace, name);
    if (previous === undefined) return;
    this.#objects.delete(`${namespace}/${name}`);
    this.#notify({ type: 'DELETED', object: previous, previous, resourceVersion: ++this.revision });
  }

  #cached(namespace: string, name: string, object: KubeObject): CachedObject {
    const bytes = encodeServed({ kind: '', apiVersion: '', ...object });
    const cached: CachedObject = {
      namespace,
      name,
      path: `${namespace}/${name}`,
      resourceVersion: this.revision,
      bytes,
      sizeBytes: bytes.length,
      isComplete: true,
      labels: {},
      isOwn: false,
      isSummary: false,
      at: () => cached,
      bodyStart: 0,
      metadataEnd: 0,
      object: () => object,
      remember: (_, read) => read(cached),
    };
    return cached;
  }

  #notify(event: CacheEvent): void {
    for (const listener of this.#listeners) listener([event]);
  }
}

/** A registry over such caches, with the rules that controllers rely on: subresources and deletion with finalizers. */
export class FakeRegistry implements Registry {
  readonly writes: string[] = [];
  readonly #caches = new Map<string, FakeCache>();

  cache(definition: Pick<ResourceDefinition, 'storagePath'>): FakeCache {
    let cache = this.#caches.get(definition.storagePath);
    if (cache === undefined) this.#caches.set(definition.storagePath, (cache = new FakeCache()));
    return cache;
  }

  repeatIfOutdated: StoreRegistry['repeatIfOutdated'] = (_request, attempt) => attempt(new Dependencies());

  async createSubresource(
    ...[{ definition, namespace, name }, action, body, options]: Parameters<StoreRegistry['createSubresource']>
  ): Promise<KubeObject> {
    const parent = await this.get(definition, namespace, name);
    return action.create(body, parent, {
      ...options,
      dryRun: false,
      changeParent: async (change) =>
        (await this.update(definition, namespace, name, (current = parent) => change(current))).object,
    });
  }

  async isEmpty(definition: ResourceDefinition, namespace: string): Promise<boolean> {
    return this.cache(definition).list(namespace).length === 0;
  }

  managedKind(definition: ResourceDefinition, subresource: Subresource | undefined): ManagedKind {
    return managedKind(definition, subresource, () => undefined);
  }

  async get(definition: ResourceDefinition, namespace: string, name: string): Promise<KubeObject> {
    const found = this.cache(definition).get(namespace, name);
    if (found === undefined) throw notFound({ group: definition.group, resource: definition.plural }, name);
    return structuredClone(found.object());
  }

  async create(definition: ResourceDefinition, namespace: string, input: KubeObject): Promise<KubeObject> {
    const object: KubeObject = structuredClone(input);
    applySchemaDefaults(object, definition);
    const name = String(object.metadata?.['name']);
    if (this.cache(definition).get(namespace, name) !== undefined)
      throw alreadyExists({ group: definition.group, resource: definition.plural }, name);
    object.metadata = { ...object.metadata, ...(namespace === '' ? {} : { namespace }), uid: `uid-${name}` };
    definition.strategy.prepareForCreate?.(object, undefined, 0);
    this.writes.push(`create ${definition.plural} ${namespace}/${name}`);
    this.cache(definition).put(object);
    return object;
  }

  async update(
    definition: ResourceDefinition,
    namespace: string,
    name: string,
    change: (current: KubeObject | undefined) => KubeObject | Promise<KubeObject>,
    options: WriteOptions & { readonly subresource?: string } = {},
  ): Promise<{ readonly object: KubeObject; readonly created: boolean }> {
    const old = await this.get(definition, namespace, name);
    const next = structuredClone(await change(structuredClone(old)));
    const subresource = definition.subresources.find((each) => each.name === options.subresource);
    if (subresource === undefined) definition.strategy.prepareForUpdate?.(next, old, 0);
    else if (subresource.type === 'part') subresource.prepareForUpdate(next, old, 0);
    if (JSON.stringify(next) === JSON.stringify(old)) return { object: next, created: false };
    this.writes.push(
      `update ${definition.plural} ${namespace}/${name}${options.subresource === undefined ? '' : `/${options.subresource}`}`,
    );
    const finalizers = next.metadata?.['finalizers'];
    const isHeld = Array.isArray(finalizers) && finalizers.length > 0;
    const mayGo = definition.strategy.isFinalized?.(next) ?? true;
    if (next.metadata?.['deletionTimestamp'] !== undefined && !isHeld && mayGo)
      this.cache(definition).remove(namespace, name);
    else this.cache(definition).put(next);
    return { object: next, created: false };
  }

  async delete(
    definition: ResourceDefinition,
    namespace: string,
    name: string,
    _options?: DeleteOptions,
  ): Promise<{ readonly object: KubeObject; readonly gone: boolean }> {
    const object = await this.get(definition, namespace, name);
    this.writes.push(`delete ${definition.plural} ${namespace}/${name}`);
    const stays = definition.strategy.beginDeletion?.(object, 0) ?? false;
    const finalizers = object.metadata?.['finalizers'];
    if (!stays && !(Array.isArray(finalizers) && finalizers.length > 0)) {
      this.cache(definition).remove(namespace, name);
      return { object, gone: true };
    }
    object.metadata = { ...object.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' };
    this.cache(definition).put(object);
    return { object, gone: false };
  }
}

/** A cluster in memory: the built-in kinds and an empty registry. */
export function fakeCluster(): {
  readonly registry: FakeRegistry;
  readonly catalog: Catalog;
  readonly errors: string[];
  readonly features: Features;
  readonly onError: (what: string, error: unknown) => void;
  readonly clock: Clock;
  readonly random: Random;
  readonly caches: SharedCaches;
  readonly registryOf: RegistryOf;
  readonly calls: LocalCalls;
  readonly events: EventRecorder;
  definition(group: string, plural: string): ResourceDefinition;
} {
  const catalog = new Catalog();
  catalog.replace([], builtInResources({ ...echoServices, customResourceDefinitions: crdStrategy }));
  const errors: string[] = [];
  const registry = new FakeRegistry();
  const [clock, random] = [machineClock, seededRandom()];
  const registryOf = controllerRegistries({
    registry,
    catalog,
    clock,
    random,
    authorizer: alwaysAllow,
    audit: undefined,
  });
  return {
    registry,
    registryOf,
    catalog,
    caches: localCaches(registry, catalog),
    calls: localCalls({ registry, registryOf, catalog, clock }),
    events: new EventRecorder(registryOf, catalog, clock),
    errors,
    clock,
    random,
    features: BASELINE_FEATURES,
    onError: (what, error) => errors.push(`${what}: ${String(error)}`),
    definition: (group, plural) => {
      const found = catalog.lookup(group, 'v1', plural);
      if (found === undefined) throw notFound({ group, resource: plural }, '');
      return found;
    },
  };
}
