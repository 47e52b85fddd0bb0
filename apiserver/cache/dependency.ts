import { sameJson } from '../patch/json-patch.ts';
import type { Json, KubeObject } from '../scheme/json.ts';
import type { ResourceCache } from './types.ts';

/** A stored resource, as far as it determines keys and stores. */
export interface StoredResource {
  readonly group: string;
  readonly plural: string;
  readonly storagePath: string;
  readonly scope: 'Namespaced' | 'Cluster';
  readonly builtIn: boolean;
}

/** One object or, with the name '', all objects of a namespace or of the cluster. */
export interface CachedPlace {
  readonly resource: StoredResource;
  readonly cache: ResourceCache;
  readonly namespace: string;
  readonly name: string;
}

/** Stored state on which the validity of a request depends. `../registry/dependencies.ts` verifies it. */
export interface Dependency extends CachedPlace {
  /** The revision at which it was read. That of an object from the store can be ahead of the cache. */
  readonly revision: number;
  /** Set for what contains the object of a write. It is verified however often it changes. */
  readonly isContainer: boolean;
  /** Reports whether the cache has no relevant change since `revision`. */
  holds(): boolean;
}

/** What one attempt at a request has read. */
export class Dependencies {
  /** The number of earlier attempts. */
  readonly repeats: number;
  /** Set once a write of the request may have been stored. */
  hasWritten = false;
  #all: Dependency[] = [];

  constructor(repeats = 0) {
    this.repeats = repeats;
  }

  get all(): readonly Dependency[] {
    return this.#all;
  }

  /** Only the first read of a place counts: if a later one differs, the first no longer holds. */
  add(read: Dependency): void {
    const { cache, namespace, name, isContainer } = read;
    for (const known of this.#all)
      if (known.cache === cache && known.name === name && known.namespace === namespace)
        if (known.isContainer === isContainer) return;
    this.#all.push(read);
  }

  /** Forgets the objects of a resource, which the request itself is about to delete. */
  drop(resource: StoredResource): void {
    this.#all = this.#all.filter((read) => read.resource !== resource);
  }
}

/** The request for which objects are looked up. */
export interface Reader<T = never> {
  readonly dependencies?: Dependencies | undefined;
  /** Returns what the request uses of an object, or undefined if it ignores it. Default: `withoutStatus`. */
  readonly factsOf?: (object: T) => unknown;
  readonly isContainer?: boolean;
}

/** Records that a request has read `objects` at `revision`. */
export function dependOn<T>(
  { dependencies, factsOf, isContainer = false }: Reader<T>,
  { resource, cache, namespace, name }: CachedPlace,
  objects: readonly KubeObject[],
  revision = cache.revision,
): void {
  if (dependencies === undefined) return;
  let checked = revision;
  const holds = (): boolean => {
    if (cache.closed.aborted) return false;
    if (cache.revision <= checked) return true;
    const cached = name === '' ? cache.listReadable(namespace) : [cache.get(namespace, name)];
    const now = cached.filter((one) => one !== undefined).map((one) => one.object());
    const facts = (all: readonly KubeObject[]): Json =>
      all.map((one) => (factsOf === undefined ? withoutStatus(one) : factsOf(one as T))).filter(Boolean) as Json;
    const isSame = now.length === objects.length && now.every((one, i) => one === objects[i]);
    if (!isSame && !sameJson(facts(now), facts(objects))) return false;
    checked = cache.revision;
    return true;
  };
  dependencies.add({ resource, cache, namespace, name, revision, isContainer, holds });
}

/** Records that a request depends on all of a cached object, or on its absence. */
export function dependOnVersion({ dependencies }: Reader, place: CachedPlace): void {
  const { cache, namespace, name } = place;
  const version = cache.get(namespace, name)?.resourceVersion;
  const holds = (): boolean => !cache.closed.aborted && cache.get(namespace, name)?.resourceVersion === version;
  dependencies?.add({ ...place, revision: cache.revision, isContainer: false, holds });
}

/** Returns the parts of an object that an update of its status leaves as they are. */
export function withoutStatus({ status: _status, metadata = {}, ...rest }: KubeObject): Json {
  const { resourceVersion: _version, managedFields: _managers, ...kept } = metadata;
  return { ...rest, metadata: kept } as Json;
}
