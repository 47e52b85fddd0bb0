import type { Random } from '../../base/random.ts';
import type { Clock } from '../../io/interfaces.ts';
import { KINDS } from '../api/kinds.ts';
import { textAttribute } from '../cache/attributes.ts';
import { FreshRevision } from '../cache/fresh-revision.ts';
import { HistoryBudget } from '../cache/history.ts';
import type { PackingLimits } from '../cache/packer.ts';
import type { ResourceCache } from '../cache/types.ts';
import { WatchCache } from '../cache/watch-cache.ts';
import type { GroupResource } from '../errors.ts';
import { apiVersionOf } from '../scheme/decode.ts';
import type { KubeObject } from '../scheme/json.ts';
import type { Schema } from '../scheme/schema.ts';
import { parseObjectPath, resourcePrefix } from '../store/keys.ts';
import type { ObjectStore } from '../store/object-store.ts';
import type { OtherStoreOf } from '../store/other-stores.ts';
import { type Unreadable, UnreadableValue } from '../store/unreadable.ts';
import type { Catalog } from './catalog.ts';
import type { ResourceDefinition } from './definition.ts';
import { groupResource } from './object-meta.ts';
import { OwnWrites } from './own-writes.ts';
import { servedBytes, storedApiVersion } from './stored-form.ts';

interface Pooled {
  readonly cache: WatchCache;
  readonly writes: OwnWrites;
  /** The version that the cache holds: how stored values are read. */
  readonly cached: ResourceDefinition;
  /**
   * The schemas of a custom resource's versions. Objects and watchers that were created with other schemas lack fields.
   */
  readonly schemas: readonly Schema[];
}

/** Returns a definition's cache key. All versions share a cache, unless another server converts between them. */
const placeOf = ({ storagePath, converter, version }: ResourceDefinition): string =>
  converter === undefined ? storagePath : `${storagePath} ${version}`;

/**
 * One cache per stored resource, started on first use. A resource whose shape changes gets a new cache, and a removed
 * resource's cache is closed.
 */
export class CachePool {
  readonly #store: ObjectStore;
  readonly #catalog: Catalog;
  readonly #clock: Clock;
  readonly #packing: PackingLimits | undefined;
  readonly #random: Random;
  readonly #histories: HistoryBudget;
  readonly #onError: (what: string, error: unknown) => void;
  readonly #onUnreadable: ((resource: GroupResource) => void) | undefined;
  readonly #pooled = new Map<string, Pooled>();
  readonly #otherStoreOf: OtherStoreOf | undefined;
  /** One read of a store's revision serves the waiting readers of all its resources. */
  readonly #fresh = new Map<ObjectStore, FreshRevision>();
  readonly #unsubscribe: () => void;
  #closed = false;

  constructor(options: {
    readonly store: ObjectStore;
    readonly otherStoreOf?: OtherStoreOf;
    readonly catalog: Catalog;
    readonly clock: Clock;
    readonly packing?: PackingLimits | undefined;
    /** The server's memory limit, of which the histories get a part. */
    readonly limitBytes?: number | undefined;
    readonly random: Random;
    readonly onError: (what: string, error: unknown) => void;
    /** Called for each value that a cache cannot decode. */
    readonly onUnreadable?: (resource: GroupResource) => void;
  }) {
    this.#store = options.store;
    this.#catalog = options.catalog;
    this.#clock = options.clock;
    this.#random = options.random;
    this.#packing = options.packing;
    this.#histories = new HistoryBudget(options.clock, options.limitBytes);
    this.#onError = options.onError;
    this.#onUnreadable = options.onUnreadable;
    this.#otherStoreOf = options.otherStoreOf;
    this.#unsubscribe = this.#catalog.onChange(() => this.#dropChanged());
  }

  /** Returns the store that holds a resource and feeds its cache. Revisions of two stores cannot be compared. */
  storeOf(resource: Pick<ResourceDefinition, 'group' | 'plural'>): ObjectStore {
    return this.#otherStoreOf?.(resource) ?? this.#store;
  }

  get(definition: ResourceDefinition): ResourceCache {
    const pooled = this.#pooled.get(placeOf(definition));
    if (pooled !== undefined) return pooled.cache;
    // Only the catalog's definition of a built-in kind has the defaults of this server's release and settings.
    const served = definition.builtIn ? this.inVersion(definition, apiVersionOf(definition)) : undefined;
    const cached = this.cachedAs(served?.builtIn ? served : definition);
    const writes = new OwnWrites(cached);
    const cache = this.#open(cached, writes);
    if (this.#closed) cache.close();
    else
      this.#pooled.set(placeOf(definition), {
        cache,
        writes,
        cached,
        schemas: customSchemas(this.#catalog.all()).get(placeOf(definition)) ?? [],
      });
    return cache;
  }

  /** The cache of a resource, if it has been started and holds a state of the store's current history. */
  warm(definition: ResourceDefinition): ResourceCache | undefined {
    const cache = this.#pooled.get(placeOf(definition))?.cache;
    return cache?.isSynchronized ? cache : undefined;
  }

  /** Records that `object` is about to be written as `stored`, if the resource's cache has been started. */
  expect(definition: ResourceDefinition, key: string, stored: Buffer, object: KubeObject): void {
    const pooled = this.#pooled.get(placeOf(definition));
    if (pooled?.cached === definition) pooled.writes.expect(key, stored, object);
  }

  /** Returns how many objects each started cache holds: for metrics. */
  sizes(): readonly { readonly definition: ResourceDefinition; readonly objects: number }[] {
    return this.#ofStoredVersions().map(({ cached, cache }) => ({ definition: cached, objects: cache.size }));
  }

  /** Returns the size of the objects in each filled cache, by namespace. */
  namespaceBytes(): readonly (readonly [ResourceDefinition, ReadonlyMap<string, number>])[] {
    const filled = this.#ofStoredVersions().filter(({ cache }) => cache.isSynchronized);
    return filled.map(({ cached, cache }) => [cached, cache.namespaceBytes]);
  }

  /** Returns the unreadable objects of all started caches, each once. */
  unreadable(): readonly (Unreadable & { readonly resource: GroupResource })[] {
    const found = [...this.#pooled.values()].flatMap(({ cached, cache }) =>
      cache.unreadable.map(
        ({ key, reason, fault }) => [key, { key, reason, fault, resource: groupResource(cached) }] as const,
      ),
    );
    return [...new Map(found).values()];
  }

  close(): void {
    this.#closed = true;
    this.#unsubscribe();
    for (const { cache } of this.#pooled.values()) cache.close();
    this.#pooled.clear();
  }

  #ofStoredVersions(): readonly Pooled[] {
    return [...this.#pooled.values()].filter(
      ({ cached }) => cached.converter === undefined || cached.version === cached.storageVersion,
    );
  }

  #open(storage: ResourceDefinition, writes: OwnWrites): WatchCache {
    const store = this.storeOf(storage);
    const fresh =
      this.#fresh.get(store) ??
      new FreshRevision(() =>
        store.currentRevision({ resource: { group: '', resource: 'revisions' }, isShared: true }),
      );
    this.#fresh.set(store, fresh);
    return new WatchCache({
      packing: this.#packing,
      histories: this.#histories,
      indexed: (storage.indexedFields ?? []).map(textAttribute),
      source: {
        kv: store.kv,
        prefix: resourcePrefix(store.prefix, storage),
        placeOf: (path) => parseObjectPath(storage, path),
        ownEntry: (key, place, value, revision) => writes.entryOf(key, place, value, revision),
        toServed: (value, revision, key) => {
          try {
            return servedBytes(storage, store.reveal(groupResource(storage), key, value), revision);
          } catch (error) {
            if (error instanceof UnreadableValue) this.#onUnreadable?.(groupResource(storage));
            throw error;
          }
        },
      },
      fresh,
      call: { resource: groupResource(storage) },
      kind: `${apiVersionOf(storage)}, Kind=${storage.kind}`,
      clock: this.#clock,
      random: this.#random,
      onError: this.#onError,
    });
  }

  /**
   * Returns the version in which the objects of a resource are cached and read: the stored one, unless another server
   * converts them.
   */
  cachedAs(definition: ResourceDefinition): ResourceDefinition {
    return definition.converter === undefined ? this.storageOf(definition) : definition;
  }

  /** Returns the definition of the version in which objects are stored, also if that version is not served. */
  storageOf(definition: ResourceDefinition): ResourceDefinition {
    if (storedApiVersion(definition) === apiVersionOf(definition)) return definition;
    const { storageGroup: group = definition.group, storageVersion: version, plural, builtIn } = definition;
    const schema = definition.versionSchemas?.get(storedApiVersion(definition)) ?? definition.schema;
    const isStorage = (other: ResourceDefinition): boolean =>
      other.group === group && other.version === version && other.plural === plural;
    return (
      this.#catalog.lookup(group, version, plural) ??
      (builtIn ? KINDS.find(isStorage) : undefined) ?? { ...definition, group, version, schema }
    );
  }

  /** Returns the resource's definition in another version. */
  inVersion(definition: ResourceDefinition, apiVersion: string): ResourceDefinition | undefined {
    const slash = apiVersion.indexOf('/');
    return this.#catalog.lookup(
      apiVersion.slice(0, Math.max(slash, 0)),
      apiVersion.slice(slash + 1),
      definition.plural,
    );
  }

  #dropChanged(): void {
    // Computed resources are not stored: `pods` of metrics.k8s.io is unrelated to that of the core group.
    const stored = this.#catalog.all().filter((definition) => definition.stored);
    // A CRD may add a version to a built-in kind, and then shares its storage path. The built-in kind keeps the cache.
    const inOrder = [...stored.filter(({ builtIn }) => !builtIn), ...stored.filter(({ builtIn }) => builtIn)];
    const served = new Map(inOrder.map((definition) => [placeOf(definition), definition]));
    const current = customSchemas(stored);
    for (const [path, { cache, cached, schemas }] of this.#pooled) {
      const definition = served.get(path);
      const now = definition === undefined ? undefined : this.cachedAs(definition);
      const same =
        now !== undefined &&
        now.version === cached.version &&
        now.converter === cached.converter &&
        (now.builtIn || (now.schema === cached.schema && isSameList(schemas, current.get(path) ?? [])));
      if (same) continue;
      this.#pooled.delete(path);
      cache.close();
    }
  }
}

/** Returns the schemas of the custom resources, by the place of their caches. */
function customSchemas(definitions: readonly ResourceDefinition[]): ReadonlyMap<string, readonly Schema[]> {
  const schemas = new Map<string, Schema[]>();
  // An object may be stored in any version, and is read with that one's schema.
  for (const definition of definitions.filter(({ builtIn }) => !builtIn))
    schemas.set(placeOf(definition), [
      ...(schemas.get(placeOf(definition)) ?? definition.versionSchemas?.values() ?? []),
      definition.schema,
    ]);
  return schemas;
}

const isSameList = (a: readonly Schema[], b: readonly Schema[]): boolean =>
  a.length === b.length && a.every((schema) => b.includes(schema));
