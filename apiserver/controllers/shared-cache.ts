import type { ResourceCache } from '../cache/types.ts';
import type { Change, EncodedObject, EncodedObjects, Informer, Informers, Stored } from '../client/informer.ts';
import type { Catalog } from '../registry/catalog.ts';
import type { Registry } from '../registry/registry.ts';
import type { Shape } from '../scheme/shapes.ts';
import type { ResourceName } from './object-calls.ts';

/** The objects of one resource: its watch cache, or a mirror of that on another thread. */
export interface ObjectSource
  extends EncodedObjects,
    Pick<ResourceCache, 'revision' | 'checkReadable' | 'waitFor' | 'waitFresh'> {
  get(namespace: string, name: string): EncodedObject | undefined;
}

/** One kind as all controllers of a server see it: the watch cache, with an index by controlling owner. Objects are frozen. */
export class SharedCache<T extends Stored> implements Informer<T> {
  readonly resource: ResourceName;
  readonly cache: ObjectSource;
  /** Objects by the uid of their controlling owner, '' for those without one; then by path. */
  readonly #byOwner = new Map<string, Map<string, EncodedObject>>();
  /** A cache's initial state produces no events, so the index is built from it on first use or on the first event. */
  #isIndexed = false;
  readonly #listeners = new Set<(change: Change<T>) => void>();

  constructor({ group, version, plural }: ResourceName, cache: ObjectSource) {
    this.resource = { group, version, plural };
    this.cache = cache;
    // Update the index before notifying listeners, so that controllers always see it consistent with the cache.
    cache.subscribe((events) => {
      if (!this.#index())
        for (const { type, object, previous } of events) {
          if (previous !== undefined) this.#remove(previous);
          if (type !== 'DELETED') this.#add(object);
        }
      if (this.#listeners.size === 0) return;
      for (const { type, object, previous } of events) {
        const change = { now: type === 'DELETED' ? undefined : as<T>(object), before: previous && as<T>(previous) };
        for (const listener of this.#listeners) listener(change);
      }
    });
  }

  get(namespace: string, name: string): T | undefined {
    const found = this.cache.get(namespace, name);
    return found && as<T>(found);
  }

  /** Returns the objects of one namespace or of all, sorted by namespace and name. */
  list(namespace?: string): readonly T[] {
    return this.cache.listReadable(namespace).map((object) => as<T>(object));
  }

  /** Returns the objects whose controlling owner has this uid. */
  controlledBy(uid: string): readonly T[] {
    this.#index();
    return [...(this.#byOwner.get(uid)?.values() ?? [])].map((object) => as<T>(object));
  }

  /** Returns the objects of a namespace that no controller owns. */
  orphans(namespace: string): readonly T[] {
    this.#index();
    const all = [...(this.#byOwner.get('')?.values() ?? [])];
    return all.filter((object) => object.namespace === namespace).map((object) => as<T>(object));
  }

  /** Calls the listener after each change is in the cache. Returns a function that unsubscribes. */
  listen(listener: (change: Change<T>) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Builds the index once, from a filled cache. Reports whether it did. */
  #index(): boolean {
    if (this.#isIndexed || this.cache.revision === 0) return false;
    this.#isIndexed = true;
    for (const object of this.cache.listReadable()) this.#add(object);
    return true;
  }

  #add(object: EncodedObject): void {
    const owner = controllerUid(object);
    let owned = this.#byOwner.get(owner);
    if (owned === undefined) {
      owned = new Map();
      this.#byOwner.set(owner, owned);
    }
    owned.set(`${object.namespace}/${object.name}`, object);
  }

  #remove(object: EncodedObject): void {
    const owner = controllerUid(object);
    const owned = this.#byOwner.get(owner);
    owned?.delete(`${object.namespace}/${object.name}`);
    if (owned?.size === 0) this.#byOwner.delete(owner);
  }
}

/** Built-in kinds are decoded by their shape before they are stored, so the cast is safe. */
const as = <T>(object: EncodedObject): T => object.object() as unknown as T;

const CONTROLLER_MARK = Buffer.from('"controller":true');

/** Returns '' if there is no controlling owner. Most such objects need not be decoded. */
function controllerUid(object: EncodedObject): string {
  if ('bytes' in object && Buffer.isBuffer(object.bytes) && !object.bytes.includes(CONTROLLER_MARK)) return '';
  return as<Stored>(object).metadata.ownerReferences?.find(({ controller }) => controller === true)?.uid ?? '';
}

/** Returns the objects of a kind, or undefined if it is not served. */
type OpenKind = (
  group: string,
  version: string,
  kind: string,
) => { readonly resource: ResourceName; readonly source: ObjectSource } | undefined;

/** The shared caches of one thread, by kind. */
export class SharedCaches implements Informers {
  readonly #open: OpenKind;
  readonly #caches = new Map<Shape<unknown>, SharedCache<Stored>>();

  constructor(open: OpenKind) {
    this.#open = open;
  }

  /** Undefined when this server does not serve the kind. */
  of<T extends Stored>(shape: Shape<T>): SharedCache<T> | undefined {
    const known = this.#caches.get(shape);
    if (known !== undefined) return known as unknown as SharedCache<T>;
    const gvk = shape.groupVersionKinds?.[0];
    const opened = gvk && this.#open(gvk.group, gvk.version, gvk.kind);
    if (opened === undefined) return undefined;
    const cache = new SharedCache<T>(opened.resource, opened.source);
    this.#caches.set(shape, cache as unknown as SharedCache<Stored>);
    return cache;
  }
}

/** Returns the shared caches of the serving thread, which are views of its watch caches. */
export const localCaches = (registry: Registry, catalog: Catalog): SharedCaches =>
  new SharedCaches((group, version, kind) => {
    const resource = catalog.lookupKind(group, version, kind);
    return resource && { resource, source: registry.cache(resource) };
  });
