import type { CancelSignal } from '../../base/cancel.ts';
import type { Pacer } from '../../io/pacer.ts';
import { Entry } from '../cache/entry.ts';
import { Summary } from '../cache/summary.ts';
import type { CachedObject, ClientCache, Detail, ResourceCache } from '../cache/types.ts';
import { notFound } from '../errors.ts';
import type { KubeObject } from '../scheme/json.ts';
import { eachWithConversions, withConversions } from '../scheme/remote-conversion.ts';
import { objectKey, parseObjectPath, resourcePrefix } from '../store/keys.ts';
import type { ObjectStore, StoredValue } from '../store/object-store.ts';
import { UnreadableValue, unreadableObject } from '../store/unreadable.ts';
import type { CachePool } from './cache-pool.ts';
import type { ResourceDefinition } from './definition.ts';
import { checkDefinition } from './dependencies.ts';
import { REGISTRY_LIMITS } from './limits.ts';
import { groupResource } from './object-meta.ts';
import { decodeStored } from './stored-form.ts';
import type { StoredObject } from './stored-object.ts';

export interface ObjectPage {
  readonly objects: readonly CachedObject[];
  readonly revision: number;
  /** Where the next page starts; undefined on the last. */
  readonly next: string | undefined;
  /** Objects of the range that come after this page. */
  readonly remaining: number;
}

/** A stored value that may come from the watch cache. */
export type CachedValue = StoredValue & Partial<Pick<CachedObject, 'isOwn'>> & { readonly isCached?: true };

/** Reads straight from the store: single objects linearizably, pages as of a revision. Errors are ApiError. */
export class ObjectReads {
  readonly #store: ObjectStore;
  readonly #caches: CachePool;
  #underWay = 0;

  constructor(store: ObjectStore, caches: CachePool) {
    this.#store = store;
    this.#caches = caches;
  }

  /**
   * Returns one object in the storage version, linearizably. A single read gets the object from the store. Many
   * concurrent reads share one small read of the store's revision, and take their objects from the watch cache once it
   * has reached that revision. Errors: ApiError 404.
   */
  async getBytes(
    definition: ResourceDefinition,
    namespace: string,
    name: string,
    signal: CancelSignal,
  ): Promise<CachedObject> {
    this.#underWay++;
    try {
      const cache = this.#underWay < REGISTRY_LIMITS.sharedReads ? undefined : this.#caches.warm(definition);
      if (cache === undefined || !(await isFresh(cache)))
        return await this.#getFromStore(definition, namespace, name, signal);
      const place = definition.scope === 'Namespaced' ? namespace : '';
      cache.checkReadable(place, name);
      const object = cache.get(place, name);
      if (object === undefined) throw notFound(groupResource(definition), name);
      return object.isSummary ? await this.#getFromStore(definition, namespace, name, signal) : object;
    } finally {
      this.#underWay--;
    }
  }

  async #getFromStore(
    definition: ResourceDefinition,
    namespace: string,
    name: string,
    signal: CancelSignal,
  ): Promise<CachedObject> {
    const call = { resource: groupResource(definition), signal };
    const { value } = await this.#caches.storeOf(definition).get(this.keyOf(definition, namespace, name), call);
    if (value === undefined) throw notFound(groupResource(definition), name);
    const cached = this.#caches.cachedAs(definition);
    const bytes = await withConversions(() =>
      readable(value.key, () => this.#caches.servedBytes(cached, value.value, value.revision)),
    );
    checkDefinition(definition);
    return new Entry({ namespace, name }, value.revision, bytes);
  }

  /** See `CachePool.forClient`. Errors: `outdated`. */
  cacheFor(definition: ResourceDefinition, detail: Detail): ClientCache | Promise<ClientCache> {
    const checked = (cache: ClientCache): ClientCache => {
      checkDefinition(definition);
      return cache;
    };
    const cache = this.#caches.forClient(definition, detail);
    return cache instanceof Promise ? cache.then(checked) : checked(cache);
  }

  /**
   * Returns a resource's cache if it holds the state at `revision` and all later events, and the store still has that
   * revision; otherwise undefined. Errors: ApiError Expired if the store has compacted the revision.
   */
  async cacheAt(
    definition: ResourceDefinition,
    revision: number,
    signal: CancelSignal,
  ): Promise<ResourceCache | undefined> {
    const cache = this.#caches.warm(definition);
    if (cache === undefined || cache.revision < revision || cache.countSince(revision) === undefined) return undefined;
    await this.#caches.storeOf(definition).checkKept(revision, { resource: groupResource(definition), signal });
    return cache.closed.aborted ? undefined : cache;
  }

  /**
   * Returns a page of objects in key order straight from the store, as of `revision` (0 = now). `start`: a path below
   * the namespace, or the resource.
   */
  async page(
    definition: ResourceDefinition,
    namespace: string,
    { start, limit, revision }: { readonly start: string; readonly limit: number; readonly revision: number },
    { signal, pacer }: { readonly signal: CancelSignal; readonly pacer: Pacer },
  ): Promise<ObjectPage> {
    const root = resourcePrefix(this.#store.prefix, definition);
    const prefix = resourcePrefix(this.#store.prefix, definition, namespace);
    const page = await this.#caches
      .storeOf(definition)
      .list(prefix, { start, limit, revision }, { resource: groupResource(definition), signal });
    const cached = this.#caches.cachedAs(definition);
    const entryOf = ({ key, value, revision: written }: StoredValue): Entry => {
      const place = parseObjectPath(cached, key.slice(root.length));
      return new Entry(
        place,
        written,
        readable(key, () => this.#caches.servedBytes(cached, value, written)),
      );
    };
    const objects = await eachWithConversions(page.items, entryOf, pacer);
    checkDefinition(definition);
    const last = page.items.at(-1)?.key.slice(prefix.length);
    const next = page.more && last !== undefined ? `${last}\0` : undefined;
    return { objects, revision: page.revision, next, remaining: page.count - page.items.length };
  }

  /** Returns a function that reduces an object of a `page` at a revision to its key, from which it can be loaded again. */
  keyReducer(definition: ResourceDefinition): (object: CachedObject, revision: number) => CachedObject {
    const loader = this.#caches.loaderOf(definition);
    return (object, revision) => {
      const summary = new Summary(object, loader);
      summary.lastRevision = revision;
      return summary;
    };
  }

  /** Reads the stored object at a key. */
  async stored(
    definition: ResourceDefinition,
    namespace: string,
    name: string,
    signal: CancelSignal | undefined,
  ): Promise<StoredValue | undefined> {
    const call = { resource: groupResource(definition), signal };
    return (await this.#caches.storeOf(definition).get(this.keyOf(definition, namespace, name), call)).value;
  }

  /**
   * Returns the object as the watch cache has it; the store may have a newer one. Undefined if the cache does not have
   * it, or has only a part of it.
   */
  cached(definition: ResourceDefinition, namespace: string, name: string): CachedValue | undefined {
    const place = definition.scope === 'Namespaced' ? namespace : '';
    const object = this.#caches.warm(definition)?.get(place, name);
    if (object === undefined || !object.isComplete) return undefined;
    const key = this.keyOf(definition, namespace, name);
    return {
      key,
      value: object.bytes,
      revision: object.resourceVersion,
      isStale: false,
      isOwn: object.isOwn,
      isCached: true,
    };
  }

  /** Returns a stored value as an object of the definition's version. The caller owns it. */
  async decode(definition: ResourceDefinition, stored: StoredValue): Promise<KubeObject> {
    return (await this.decodeForWrite(definition, stored)).object;
  }

  /** Decodes an object, and also returns the stored fields that a write would lose. */
  decodeForWrite(definition: ResourceDefinition, stored: CachedValue): Promise<StoredObject> {
    const storage = this.#caches.storageOf(definition);
    return withConversions(() => readable(stored.key, () => decodeStored(definition, storage, stored)));
  }

  keyOf(definition: ResourceDefinition, namespace: string, name: string): string {
    return objectKey(this.#store.prefix, definition, definition.scope === 'Namespaced' ? namespace : '', name);
  }
}

/** Runs `read` on the value at `key`. Errors: ApiError 500 that names the key. */
function readable<T>(key: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw error instanceof UnreadableValue ? unreadableObject({ key, reason: error.message }) : error;
  }
}

/** Reports whether the cache holds everything that was committed before this call. Returns false on a timeout. */
const isFresh = (cache: ResourceCache): Promise<boolean> =>
  cache.waitFresh().then(
    () => !cache.closed.aborted,
    () => false,
  );
