import { Pacer } from '../../../io/pacer.ts';
import { CRD_STORAGE_PATH } from '../../api/apiextensions/custom-resource-definition.ts';
import type { CachedObject, CacheEvent, ResourceCache } from '../../cache/types.ts';
import { isNotFound, unless } from '../../controller-api/calls.ts';
import type { ControllerServices } from '../../controller-runner/controller.ts';
import { WorkQueue } from '../../controller-runner/work-queue.ts';
import { ApiError, serviceUnavailable } from '../../errors.ts';
import type { ResourceDefinition } from '../../registry/definition.ts';
import { apiVersionOf } from '../../scheme/decode.ts';
import { servedUid } from './ownership.ts';

/** One stored resource whose objects may own and be owned. */
export interface FollowedResource {
  readonly definition: ResourceDefinition;
  readonly cache: ResourceCache;
}

type Followed = FollowedResource & { readonly stop: () => void };

/** Receives the objects of all resources. */
export interface ObjectListener {
  /** Called for an existing or changed object. */
  observe(key: string, object: CachedObject): void;
  /** Called when the object with this UID is gone, with the revision of its deletion if that is known. */
  vanished(key: string, uid: string, revision?: number): void;
  /** A cache has missed changes. After a restore of the store, deleted objects may exist again. */
  reloaded(): void;
  /** Called when the catalog changes, so that a previously unknown kind may be known. */
  kindsChanged(): void;
}

/** Identifies an object in the graph. Neither storage paths nor namespaces hold a blank. */
export const keyOf = ({ storagePath }: ResourceDefinition, namespace: string, name: string): string =>
  `${storagePath} ${namespace} ${name}`;

/** Returns the namespace in an object's key. */
export function namespaceIn(key: string): string {
  const start = key.indexOf(' ') + 1;
  return key.slice(start, key.indexOf(' ', start));
}

/** Events are neither owners nor dependents. Source: garbagecollector DefaultIgnoredResources. */
const IGNORED: ReadonlySet<string> = new Set(['events']);

const isApiError = (error: unknown): boolean => error instanceof ApiError;

function isReadable(cache: ResourceCache, namespace: string, name: string): boolean {
  try {
    cache.checkReadable(namespace, name);
    return true;
  } catch {
    return false;
  }
}

/** Follows the objects of every stored resource, custom resources included, as the catalog changes. */
export class FollowedResources {
  readonly #services: ControllerServices;
  readonly #listener: ObjectListener;
  readonly #followed = new Map<string, Followed>();
  readonly #openings: WorkQueue;
  #unsubscribe: (() => void) | undefined;
  #kinds: { readonly generation: number; readonly byName: ReadonlyMap<string, ResourceDefinition> } | undefined;
  /** Settles when the first attempt to open each resource has ended. */
  #opened: Promise<unknown> | undefined;
  #closed = false;

  constructor(services: ControllerServices, listener: ObjectListener) {
    this.#services = services;
    this.#listener = listener;
    this.#openings = new WorkQueue((path) => this.#open(path), {
      clock: services.clock,
      counts: services.queues?.of('garbage-collection-resources'),
      onFailure: (path, error) => services.onError(`garbage collection of ${path}`, error),
    });
  }

  /** Resolves when every object known now has been reported. A resource that cannot be read is retried later. */
  async start(): Promise<void> {
    this.#opened = Promise.all([...this.#wanted().keys()].map((path) => unless(this.#open(path), isApiError)));
    await this.#opened;
    this.#unsubscribe = this.#services.catalog.onChange(() => this.#follow());
    this.#follow();
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#unsubscribe?.();
    for (const { stop } of this.#followed.values()) stop();
    this.#followed.clear();
    await this.#openings.close();
  }

  /** Returns the resource that an object's key names, and the object's location in it. */
  find(key: string): (FollowedResource & { readonly namespace: string; readonly name: string }) | undefined {
    const pathEnd = key.indexOf(' ');
    const namespaceEnd = key.indexOf(' ', pathEnd + 1);
    const resource = this.#followed.get(key.slice(0, pathEnd));
    if (resource === undefined) return undefined;
    return { ...resource, namespace: key.slice(pathEnd + 1, namespaceEnd), name: key.slice(namespaceEnd + 1) };
  }

  cacheOf(definition: ResourceDefinition): ResourceCache | undefined {
    return this.#followed.get(definition.storagePath)?.cache;
  }

  /** Returns the definition of a kind in any served version. */
  kind(apiVersion: string, kind: string): ResourceDefinition | undefined {
    const { catalog } = this.#services;
    if (this.#kinds?.generation !== catalog.generation) {
      const stored = catalog.all().filter((definition) => definition.stored);
      const byName = new Map(
        stored.map((definition) => [`${apiVersionOf(definition)} ${definition.kind}`, definition]),
      );
      this.#kinds = { generation: catalog.generation, byName };
    }
    return this.#kinds.byName.get(`${apiVersion} ${kind}`);
  }

  /**
   * Resolves when every possible dependent of an owner in `namespace` ('': a cluster-scoped owner) has been observed as
   * it was when this was called. Errors: ApiError if an object is unreadable or a cache does not catch up in time.
   */
  async waitComplete(namespace: string): Promise<void> {
    await this.#opened;
    await Promise.all(
      [...this.#wanted()].map(async ([path, definition]) => {
        // A failed conversion webhook stops the cache, but must hold only the namespaces that have such objects.
        const mayBeAbsent = definition.converter !== undefined && namespace !== '';
        if (mayBeAbsent && (await this.#services.registry.isEmpty(definition, namespace))) return;
        const cache = this.#followed.get(path)?.cache;
        if (cache === undefined) throw serviceUnavailable(`the objects of ${path} have not been read yet`);
        await cache.waitFresh();
        if (definition.scope === 'Namespaced') cache.checkReadable(namespace);
        // An unreadable CRD hides all of its objects.
        else if (namespace === '' || path === CRD_STORAGE_PATH) cache.checkReadable('');
      }),
    );
  }

  /** Returns one definition of each stored resource that can be deleted, by storage path. */
  #wanted(): ReadonlyMap<string, ResourceDefinition> {
    const wanted = new Map<string, ResourceDefinition>();
    for (const definition of this.#services.catalog.all()) {
      const { stored, verbs, storagePath } = definition;
      if (stored && verbs.includes('delete') && !wanted.has(storagePath) && !IGNORED.has(storagePath))
        wanted.set(storagePath, definition);
    }
    return wanted;
  }

  #follow(): void {
    const wanted = this.#wanted();
    for (const [path, { definition, cache }] of this.#followed) {
      if (!wanted.has(path) || cache.closed.aborted) this.#openings.add(path);
      else if (wanted.get(path) !== definition) this.#redefine(path, wanted.get(path) as ResourceDefinition);
    }
    for (const path of wanted.keys()) if (!this.#followed.has(path)) this.#openings.add(path);
    this.#listener.kindsChanged();
  }

  #redefine(path: string, definition: ResourceDefinition): void {
    const resource = this.#followed.get(path);
    if (resource !== undefined) this.#followed.set(path, { ...resource, definition });
  }

  /**
   * The resource is no longer served. Its last objects have usually been deleted, but a CRD can also stop serving
   * objects that still exist, so the store decides.
   */
  async #drop(path: string, { definition, cache, stop }: Followed): Promise<void> {
    stop();
    for (const { namespace, name, bytes } of cache.listReadable()) {
      const live = await unless(this.#services.registry.get(definition, namespace, name), isNotFound);
      const uid = servedUid(bytes);
      if (live?.metadata?.uid !== uid) this.#listener.vanished(keyOf(definition, namespace, name), uid);
    }
    this.#followed.delete(path);
    // The resource may be served again by now.
    if (this.#wanted().has(path)) this.#openings.add(path);
  }

  async #open(path: string): Promise<void> {
    const definition = this.#wanted().get(path);
    const before = this.#followed.get(path);
    if (definition === undefined) return before && this.#drop(path, before);
    if (before !== undefined && !before.cache.closed.aborted) return;
    const cache = this.#services.registry.cache(definition, 'summaries');
    await cache.ready();
    if (this.#closed || cache.closed.aborted) return;
    before?.stop();
    const stops = [
      cache.subscribe(
        () => undefined,
        () => this.#listener.reloaded(),
      ),
      cache.subscribe((events) => {
        for (const event of events) this.#take(definition, event);
      }),
    ];
    const stop = (): void => {
      for (const end of stops) end();
    };
    this.#followed.set(path, { definition, cache, stop });
    await this.#compare(definition, before?.cache, cache);
  }

  /** Reports the objects of a new cache, and those of the old cache that no longer exist. */
  async #compare(definition: ResourceDefinition, old: ResourceCache | undefined, now: ResourceCache): Promise<void> {
    await new Pacer(this.#services.clock).each(now.listReadable(), (object) => {
      const { namespace, name } = object;
      // An object that changed in the meantime was reported by its event.
      const current = now.get(namespace, name);
      if (current?.resourceVersion === object.resourceVersion)
        this.#listener.observe(keyOf(definition, namespace, name), current);
    });
    for (const { namespace, name, bytes } of old?.listReadable() ?? []) {
      if (!isReadable(now, namespace, name)) continue;
      const successor = now.get(namespace, name);
      const uid = servedUid(bytes);
      if (successor === undefined || servedUid(successor.bytes) !== uid)
        this.#listener.vanished(keyOf(definition, namespace, name), uid);
    }
  }

  #take(definition: ResourceDefinition, { type, object, previous }: CacheEvent): void {
    const key = keyOf(definition, object.namespace, object.name);
    if (type === 'DELETED') {
      this.#listener.vanished(key, servedUid(object.bytes), object.resourceVersion);
      return;
    }
    // After a gap in the history, an object that was deleted and recreated looks modified.
    const uid = previous === undefined ? '' : servedUid(previous.bytes);
    if (previous !== undefined && uid !== servedUid(object.bytes)) this.#listener.vanished(key, uid);
    this.#listener.observe(key, object);
  }
}
