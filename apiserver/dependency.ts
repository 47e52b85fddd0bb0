import type { CancelSignal } from '../base/cancel.ts';

/** A stored resource, as far as it determines keys and stores. */
export interface StoredResource {
  readonly group: string;
  readonly plural: string;
  readonly storagePath: string;
  readonly scope: 'Namespaced' | 'Cluster';
  readonly builtIn: boolean;
}

/** The parts of a watch cache (`cache/types.ts`) that verify a dependency. */
interface DependedCache {
  readonly revision: number;
  readonly closed: CancelSignal;
  get(namespace: string, name: string): { readonly resourceVersion: number } | undefined;
  waitFor(revision: number, timeoutMs: number): Promise<void>;
  waitFresh(): Promise<void>;
}

/** One object or, with the name '', all objects of a namespace or of the cluster. */
export interface CachedPlace<Cache extends DependedCache = DependedCache> {
  readonly resource: StoredResource;
  readonly cache: Cache;
  readonly namespace: string;
  readonly name: string;
}

/** Stored state on which the validity of a request depends. `registry/dependencies.ts` verifies it. */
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
  /** Returns what the request uses of an object, or undefined if it ignores it. Default: all but its status. */
  readonly factsOf?: (object: T) => unknown;
  readonly isContainer?: boolean;
}
