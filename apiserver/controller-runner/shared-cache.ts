import type { Change, EncodedObject, Index, Informer, Informers, Stored } from '../controller-api/informer.ts';
import type { Catalog } from '../registry/catalog.ts';
import type { Registry } from '../registry/registry.ts';
import type { Shape } from '../scheme/shapes.ts';
import { localObjects, type ObjectSource } from './local-objects.ts';
import type { ResourceName } from './object-calls.ts';

/** One kind as all controllers of a process see it: its objects, with indexes. Objects are frozen. */
export class SharedCache<T extends Stored> implements Informer<T> {
  readonly resource: ResourceName;
  readonly cache: ObjectSource;
  readonly #indexes = new Map<Index<T>, Map<string, Set<EncodedObject>>>();
  readonly #listeners = new Set<(change: Change<T>) => void>();

  constructor({ group, version, plural }: ResourceName, cache: ObjectSource) {
    this.resource = { group, version, plural };
    this.cache = cache;
    // Update the indexes before notifying listeners, so that controllers always see them consistent with the cache.
    cache.subscribe((events) => {
      for (const [index, groups] of this.#indexes)
        for (const { type, object, previous } of events) {
          if (previous !== undefined) leave(groups, index(as<T>(previous)), previous);
          if (type !== 'DELETED') join(groups, index(as<T>(object)), object);
        }
      if (this.#listeners.size === 0) return;
      // A controller that fails on one object must not cost it or the others any later change.
      const failures: unknown[] = [];
      const changes = events.flatMap(({ type, object, previous }) =>
        splitReplacement({ now: type === 'DELETED' ? undefined : as<T>(object), before: previous && as<T>(previous) }),
      );
      for (const change of changes) {
        for (const listener of this.#listeners) {
          try {
            listener(change);
          } catch (error) {
            failures.push(error);
          }
        }
      }
      if (failures.length > 0) throw failures[0];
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

  controlledBy({ metadata: { namespace = '', uid = '' } }: Stored): readonly T[] {
    return this.indexed(byController, `${namespace}/${uid}`);
  }

  /** Returns the objects of a namespace that no controller owns. */
  orphans(namespace: string): readonly T[] {
    return this.indexed(byController, namespace);
  }

  indexed(index: Index<T>, value: string): readonly T[] {
    return [...(this.#group(index, value) ?? [])].map((object) => as<T>(object));
  }

  count(index: Index<T>, value: string): number {
    return this.#group(index, value)?.size ?? 0;
  }

  #group(index: Index<T>, value: string): ReadonlySet<EncodedObject> | undefined {
    let groups = this.#indexes.get(index);
    if (groups === undefined) {
      // A cache's initial state produces no events, so an index that was built before it would stay incomplete.
      if (this.cache.revision === 0) return undefined;
      groups = new Map();
      for (const object of this.cache.listReadable()) join(groups, index(as<T>(object)), object);
      this.#indexes.set(index, groups);
    }
    return groups.get(value);
  }

  /** Calls the listener after each change is in the cache. Returns a function that unsubscribes. */
  listen(listener: (change: Change<T>) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

/** A cache that was loaded again reports another object with the same name as an update. Controllers need both steps. */
function splitReplacement<T extends Stored>(change: Change<T>): readonly Change<T>[] {
  const { now, before } = change;
  if (now === undefined || before === undefined || now.metadata.uid === before.metadata.uid) return [change];
  return [
    { now: undefined, before },
    { now, before: undefined },
  ];
}

type Values = ReturnType<Index<never>>;

const listOf = (values: Values = []): readonly string[] => (typeof values === 'string' ? [values] : values);

function join(groups: Map<string, Set<EncodedObject>>, values: Values, object: EncodedObject): void {
  for (const value of listOf(values)) groups.set(value, (groups.get(value) ?? new Set<EncodedObject>()).add(object));
}

function leave(groups: Map<string, Set<EncodedObject>>, values: Values, object: EncodedObject): void {
  for (const value of listOf(values)) {
    const group = groups.get(value);
    group?.delete(object);
    if (group?.size === 0) groups.delete(value);
  }
}

/** Built-in kinds are decoded by their shape before they are stored, so the cast is safe. */
const as = <T>(object: EncodedObject): T => object.object() as unknown as T;

/** An object's author chooses the uid in a reference freely, so it counts only within the object's namespace. */
const byController: Index<Stored> = ({ metadata: { ownerReferences, namespace = '' } }) => {
  const owner = ownerReferences?.find(({ controller }) => controller === true);
  return owner === undefined ? namespace : `${namespace}/${owner.uid}`;
};

/** Returns the objects of a kind, or undefined if it is not served. */
type OpenKind = (
  group: string,
  version: string,
  kind: string,
) => { readonly resource: ResourceName; readonly source: ObjectSource } | undefined;

/** The shared caches of one process, by kind. */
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

/** Returns the shared caches of the API server, which are views of its watch caches. */
export const localCaches = (registry: Registry, catalog: Catalog): SharedCaches =>
  new SharedCaches((group, version, kind) => {
    const resource = catalog.lookupKind(group, version, kind);
    return resource && { resource, source: localObjects(registry, resource) };
  });
