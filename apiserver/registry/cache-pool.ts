import type { Random } from '../../base/random.ts';
import type { Clock } from '../../io/interfaces.ts';
import { every } from '../../io/timers.ts';
import { KINDS } from '../api/kinds.ts';
import { textAttribute } from '../cache/attributes.ts';
import { FreshRevision } from '../cache/fresh-revision.ts';
import { HistoryBudget } from '../cache/history.ts';
import { CACHE_LIMITS } from '../cache/limits.ts';
import { Loader } from '../cache/loader.ts';
import type { PackingLimits } from '../cache/packer.ts';
import type { StoreSource } from '../cache/store-source.ts';
import type { SummarySource } from '../cache/summary.ts';
import type { Attribute, ClientCache, Detail, ResourceCache } from '../cache/types.ts';
import { ValueBudget } from '../cache/value-budget.ts';
import { WatchCache } from '../cache/watch-cache.ts';
import type { GroupResource } from '../errors.ts';
import { apiVersionOf } from '../scheme/decode.ts';
import { groupBy } from '../scheme/lists.ts';
import { FetchPending } from '../scheme/pending-key.ts';
import type { Schema } from '../scheme/schema.ts';
import { parseObjectPath, resourcePrefix } from '../store/keys.ts';
import type { ObjectStore } from '../store/object-store.ts';
import type { OtherStoreOf } from '../store/other-stores.ts';
import { type Unreadable, UnreadableValue } from '../store/unreadable.ts';
import { detailToOpen, isSummarized, provides } from './cache-detail.ts';
import type { Catalog } from './catalog.ts';
import { ClientCaches } from './client-caches.ts';
import type { ResourceDefinition } from './definition.ts';
import { outdated } from './dependencies.ts';
import { attributeOf } from './field-attribute.ts';
import { groupResource } from './object-meta.ts';
import { OwnWrites, type Written } from './own-writes.ts';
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
  /** The selectable fields, whose values its summaries have. */
  readonly fieldIds: readonly string[];
  /** Whether it was asked for since the last sweep. */
  isUsed: boolean;
}

/** The limits that decide which objects are evicted. Tests and the simulator lower them. */
export type EvictionLimits = Readonly<Record<'maxValuesBytes' | 'minEvictedBytes' | 'idleCacheMs', number>> & {
  readonly maxObjectsBytes?: number;
};

/** Returns a definition's cache key. All versions share a cache, unless another server converts between them. */
const placeOf = ({ storagePath, converter, version }: ResourceDefinition): string =>
  converter === undefined ? storagePath : `${storagePath} ${version}`;

/**
 * One cache per stored resource, started on first use. A resource whose shape changes gets a new cache, and a removed
 * resource's cache is closed. A reader that needs more detail than the cache has starts another, which then takes all new
 * readers.
 */
export class CachePool {
  readonly #store: ObjectStore;
  readonly catalog: Catalog;
  readonly #clock: Clock;
  readonly #packing: PackingLimits | undefined;
  readonly #random: Random;
  readonly #histories: HistoryBudget;
  readonly #onError: (what: string, error: unknown) => void;
  readonly #onUnreadable: ((resource: GroupResource) => void) | undefined;
  readonly #onUncached: ((resource: GroupResource) => void) | undefined;
  readonly #eviction: EvictionLimits;
  readonly #processes: number;
  readonly #values: ValueBudget;
  readonly #ofClients: ClientCaches;
  /** The caches of each resource, the most detailed first. */
  readonly #pooled = new Map<string, readonly Pooled[]>();
  #cancelSweep: (() => void) | undefined;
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
    readonly eviction?: EvictionLimits | undefined;
    /** The number of processes that divide the budgets. */
    readonly processes?: number | undefined;
    /** This process's part of the memory limit, of which each budget gets a share. */
    readonly limitBytes?: number | undefined;
    readonly random: Random;
    readonly onError: (what: string, error: unknown) => void;
    /** Called for each value that a cache cannot decode. */
    readonly onUnreadable?: (resource: GroupResource) => void;
    /** Called when clients begin to read a resource from the store, because its cache would exceed their budget. */
    readonly onUncached?: (resource: GroupResource) => void;
  }) {
    this.#store = options.store;
    this.catalog = options.catalog;
    this.#clock = options.clock;
    this.#random = options.random;
    this.#packing = options.packing;
    this.#histories = new HistoryBudget(options.clock, options.limitBytes);
    const { eviction = CACHE_LIMITS, processes = 1, limitBytes = Number.POSITIVE_INFINITY } = options;
    this.#processes = processes;
    this.#eviction = eviction;
    this.#values = new ValueBudget(
      Math.min(eviction.maxValuesBytes / processes, CACHE_LIMITS.valuesShare * limitBytes),
    );
    this.#ofClients = new ClientCaches(options.eviction?.maxObjectsBytes ?? CACHE_LIMITS.objectsShare * limitBytes, {
      clock: options.clock,
      drop: (excess) => this.#drop(({ cache }) => cache === excess),
    });
    this.#onError = options.onError;
    this.#onUnreadable = options.onUnreadable;
    this.#onUncached = options.onUncached;
    this.#otherStoreOf = options.otherStoreOf;
    this.#unsubscribe = this.catalog.onChange(() => this.#dropChanged());
  }

  /** Returns the store that holds a resource and feeds its cache. Revisions of two stores cannot be compared. */
  storeOf(resource: Pick<ResourceDefinition, 'group' | 'plural'>): ObjectStore {
    return this.#otherStoreOf?.(resource) ?? this.#store;
  }

  /** See `Registry.cache`. */
  get(definition: ResourceDefinition, detail: Detail = 'objects'): ResourceCache {
    const cache = this.#use(definition, detail) ?? this.#start(definition, detail).cache;
    this.#ofClients.release(cache);
    return cache;
  }

  /** Returns the cache for a client's read. If one with `wanted` would exceed their budget, it has only `events`. */
  forClient(definition: ResourceDefinition, wanted: Detail): ClientCache | Promise<ClientCache> {
    const found = this.#use(definition, wanted);
    if (found !== undefined) return found;
    const cached = this.cachedAs(definition);
    const detail = detailToOpen(cached, wanted);
    if (detail === 'objects' || detail === 'events') return this.#start(definition, wanted).cache;
    return this.#ofClients.open({
      place: placeOf(definition),
      detail,
      source: this.#sourceOf(cached),
      find: () => this.#use(definition, wanted),
      start: () => this.#start(definition, wanted).cache,
      fallBack: () => this.#use(definition, 'events') ?? this.#start(definition, 'events').cache,
    });
  }

  /** The cache of a resource, if one with summaries has been started and holds a state of the store's current history. */
  warm(definition: ResourceDefinition): ResourceCache | undefined {
    const cache = this.#find(definition, 'summaries')?.cache;
    return cache?.isSynchronized ? cache : undefined;
  }

  /**
   * Returns the served form of a stored value. A server that lags could take a new field for one that its CRD no
   * longer has, and a client would write the object back without it. A field is therefore pruned only once the CRD is as
   * new as the object. Must be called inside `withConversions`. Errors: UnreadableValue; `outdated` if
   * the schemas of `storage` have been replaced.
   */
  servedBytes(storage: ResourceDefinition, value: Buffer, revision: number): Buffer {
    const { source } = storage;
    if (source === undefined) return servedBytes(storage, value, revision);
    return servedBytes(storage, value, revision, () => {
      if (revision > source.cache.revision && this.storeOf(source.resource) === this.storeOf(storage))
        throw new FetchPending(source.cache.waitFor(revision, CACHE_LIMITS.freshTimeoutMs));
      const [served] = this.catalog.versionsOf(storage.group, storage.plural);
      if (!isSameList(versionSchemas(storage), versionSchemas(served))) throw outdated(source);
    });
  }

  /** Returns a source for summaries that belong to no cache. */
  loaderOf(definition: ResourceDefinition): SummarySource {
    return new Loader(this.#sourceOf(this.cachedAs(definition)), groupResource(definition));
  }

  /** Records that an object is about to be written, if the resource's cache has been started. */
  expect(definition: ResourceDefinition, key: string, written: Written): void {
    const pooled = this.#find(definition, 'summaries');
    if (pooled?.cached === definition) pooled.writes.expect(key, written);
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
    const found = [...this.#pooled.values()]
      .flat()
      .flatMap(({ cached, cache }) =>
        cache.unreadable.map(
          ({ key, reason, fault }) => [key, { key, reason, fault, resource: groupResource(cached) }] as const,
        ),
      );
    return [...new Map(found).values()];
  }

  close(): void {
    this.#closed = true;
    this.#unsubscribe();
    this.#cancelSweep?.();
    this.#ofClients.close();
    this.#drop(() => true);
  }

  #ofStoredVersions(): readonly Pooled[] {
    return [...this.#pooled.values()]
      .flatMap((all) => all.find(({ cache }) => provides(cache, 'summaries')) ?? [])
      .filter(({ cached }) => cached.converter === undefined || cached.version === cached.storageVersion);
  }

  #use(definition: ResourceDefinition, detail: Detail): WatchCache | undefined {
    const pooled = this.#find(definition, detail);
    if (pooled !== undefined) pooled.isUsed = true;
    return pooled?.cache;
  }

  /** A cache that is still being filled takes only the readers that no other can serve. */
  #find(definition: ResourceDefinition, detail: Detail): Pooled | undefined {
    const all = this.#pooled.get(placeOf(definition));
    const first = all?.[0];
    if (all === undefined || first === undefined) return undefined;
    // The events of a cache of keys would match no selector.
    if (detail === 'events') return all.find(({ cache }) => cache.detail === detail);
    if (!provides(first.cache, detail)) return detail === 'objects' && first.cache.pin() ? first : undefined;
    if (first.cache.isSynchronized) return first;
    return all.find(({ cache }) => cache.isSynchronized && provides(cache, detail)) ?? first;
  }

  #start(definition: ResourceDefinition, wanted: Detail): Pooled {
    // Only the catalog's definition of a built-in kind has the defaults of this server's release and settings.
    const served = definition.builtIn ? this.inVersion(definition, apiVersionOf(definition)) : undefined;
    const cached = this.cachedAs(served?.builtIn ? served : definition);
    const place = placeOf(definition);
    const versions = this.catalog.all().filter((one) => one.stored && placeOf(one) === place);
    const fields = selectableFields(versions);
    const writes = new OwnWrites(cached);
    const cache = this.#open(cached, { writes, fields, detail: detailToOpen(cached, wanted) });
    if (wanted === 'events') this.#onUncached?.(groupResource(cached));
    const pooled = {
      cache,
      writes,
      cached,
      schemas: customSchemas(versions),
      fieldIds: fields.map(({ id }) => id),
      isUsed: true,
    };
    // The change that has replaced a definition would have closed its cache.
    if (this.#closed || definition.source?.holds() === false) cache.close();
    else {
      const others = this.#pooled.get(place) ?? [];
      this.#pooled.set(place, wanted === 'events' ? [...others, pooled] : [pooled, ...others]);
      if (cache.detail !== 'objects')
        this.#cancelSweep ??= every(this.#clock, this.#eviction.idleCacheMs, () => this.#dropIdle());
    }
    return pooled;
  }

  #open(
    storage: ResourceDefinition,
    {
      writes,
      fields,
      detail,
    }: { readonly writes: OwnWrites; readonly fields: readonly Attribute[]; readonly detail: Detail },
  ): WatchCache {
    const store = this.storeOf(storage);
    const fresh =
      this.#fresh.get(store) ??
      new FreshRevision(() =>
        store.currentRevision({ resource: { group: '', resource: 'revisions' }, isShared: true }),
      );
    this.#fresh.set(store, fresh);
    const { minEvictedBytes } = this.#eviction;
    return new WatchCache({
      packing: this.#packing,
      eviction: { detail, fields, minEvictedBytes, budget: this.#values, rules: storage.summary ?? {} },
      histories: this.#histories,
      // Otherwise the history of users' data would retain what the cache has evicted.
      maxHistoryBytes: Math.max(
        CACHE_LIMITS.minDividedHistoryBytes,
        CACHE_LIMITS.maxHistoryBytes / (isSummarized(storage) ? this.#processes : 1),
      ),
      indexed: (storage.indexedFields ?? []).map(textAttribute),
      source: {
        ...this.#sourceOf(storage),
        ownEntry: (key, place, value, revision) => writes.entryOf(key, place, value, revision),
      },
      fresh,
      call: { resource: groupResource(storage) },
      kind: `${apiVersionOf(storage)}, Kind=${storage.kind}`,
      clock: this.#clock,
      random: this.#random,
      onError: this.#onError,
    });
  }

  #sourceOf(storage: ResourceDefinition): StoreSource {
    const store = this.storeOf(storage);
    return {
      kv: store.kv,
      prefix: resourcePrefix(store.prefix, storage),
      placeOf: (path) => parseObjectPath(storage, path),
      toServed: (value, revision, key) => {
        try {
          return this.servedBytes(storage, store.reveal(groupResource(storage), key, value), revision);
        } catch (error) {
          if (error instanceof UnreadableValue) this.#onUnreadable?.(groupResource(storage));
          throw error;
        }
      },
    };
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
      this.catalog.lookup(group, version, plural) ??
      (builtIn ? KINDS.find(isStorage) : undefined) ?? { ...definition, group, version, schema }
    );
  }

  /** Returns the resource's definition in another version. */
  inVersion(definition: ResourceDefinition, apiVersion: string): ResourceDefinition | undefined {
    const slash = apiVersion.indexOf('/');
    return this.catalog.lookup(apiVersion.slice(0, Math.max(slash, 0)), apiVersion.slice(slash + 1), definition.plural);
  }

  #dropChanged(): void {
    // Computed resources are not stored: `pods` of metrics.k8s.io is unrelated to that of the core group.
    const stored = this.catalog.all().filter((definition) => definition.stored);
    const served = groupBy(stored, placeOf);
    this.#drop((pooled, place) => !this.#hasShapeOf(pooled, served.get(place) ?? []));
  }

  #hasShapeOf({ cached, schemas, fieldIds }: Pooled, versions: readonly ResourceDefinition[]): boolean {
    // A CRD may add a version to a built-in kind, and then shares its storage path. The built-in kind keeps the cache.
    const definition = versions.findLast(({ builtIn }) => builtIn) ?? versions.at(-1);
    const now = definition && this.cachedAs(definition);
    if (now === undefined || now.version !== cached.version || now.converter !== cached.converter) return false;
    if (now.builtIn) return true;
    const hasFields = selectableFields(versions).every(({ id }) => fieldIds.includes(id));
    return hasFields && now.schema === cached.schema && isSameList(schemas, customSchemas(versions));
  }

  /** Unreadable objects keep their cache, through which they are reported. */
  #dropIdle(): void {
    this.#drop(
      ({ cache, isUsed }) =>
        !isUsed && cache.detail !== 'objects' && cache.isUnwatched && cache.unreadable.length === 0,
    );
    for (const pooled of [...this.#pooled.values()].flat()) pooled.isUsed = !pooled.cache.isUnwatched;
  }

  #drop(isDropped: (pooled: Pooled, place: string) => boolean): void {
    for (const [place, all] of [...this.#pooled]) {
      const kept = all.filter((pooled) => !isDropped(pooled, place));
      if (kept.length === all.length) continue;
      if (kept.length === 0) this.#pooled.delete(place);
      else this.#pooled.set(place, kept);
      for (const { cache } of all.filter((pooled) => !kept.includes(pooled))) {
        this.#ofClients.release(cache);
        cache.close();
      }
    }
  }
}

/** Returns the schemas of a custom resource. An object may be stored in any version, and is read with that one's. */
function customSchemas(versions: readonly ResourceDefinition[]): readonly Schema[] {
  const custom = versions.filter(({ builtIn }) => !builtIn);
  return [...versionSchemas(custom[0]), ...custom.map(({ schema }) => schema)];
}

const versionSchemas = (definition: ResourceDefinition | undefined): readonly Schema[] => [
  ...(definition?.versionSchemas?.values() ?? []),
];

const selectableFields = (versions: readonly ResourceDefinition[]): readonly Attribute[] =>
  versions.flatMap((version) => Object.keys(version.fieldSelectors).map((field) => attributeOf(version, field)));

const isSameList = (a: readonly Schema[], b: readonly Schema[]): boolean =>
  a.length === b.length && a.every((schema) => b.includes(schema));
