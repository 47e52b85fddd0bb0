import { KINDS } from '../../api/kinds.ts';
import { summarize } from '../../cache/summarize.ts';
import type { CachedObject, ResourceCache } from '../../cache/types.ts';
import { failureOf } from '../../controller-api/calls.ts';
import { noSuchPath } from '../../errors.ts';
import { isSummarized } from '../../registry/cache-detail.ts';
import type { ResourceDefinition } from '../../registry/definition.ts';
import { parseObjectPath, resourcePrefix } from '../../store/keys.ts';
import type { Unreadable } from '../../store/unreadable.ts';
import type { ControllerServices } from '../controller.ts';
import type { ResourceName } from '../object-calls.ts';
import { GUEST_LIMITS } from './limits.ts';
import type { Outbox, Outgoing } from './outbox.ts';
import { type KindFacts, pathOfResource, type UnreadableObject } from './protocol.ts';

export interface FeedServices extends ControllerServices {
  readonly storePrefix: string;
  /** Returns the unreadable objects of all watch caches. */
  readonly unreadable: () => readonly Unreadable[];
}

/** Sends the catalog, and the watch caches that the guest asks for, with all later changes. */
export class Feeds {
  readonly #services: FeedServices;
  readonly #outbox: Outbox;
  readonly #feeds = new Map<number, { readonly cache: ResourceCache; readonly stop: () => void }>();
  readonly #stopKinds: () => void;
  #kinds = new Map<string, ResourceDefinition>();
  #isClosed = false;

  constructor(services: FeedServices, outbox: Outbox) {
    this.#services = services;
    this.#outbox = outbox;
    this.#stopKinds = services.catalog.onChange(() => this.#sendKinds());
    this.#sendKinds();
  }

  /** Errors: ApiError if the resource is not served, or its cache cannot be filled. */
  async follow(feed: number, { group, version, plural }: ResourceName): Promise<void> {
    const { catalog, registry, clock } = this.#services;
    const definition = catalog.lookup(group, version, plural);
    if (definition === undefined) throw noSuchPath();
    const cache = registry.cache(definition, isSummarized(definition) ? 'summaries' : 'objects');
    const outbox = this.#outbox;
    const previewed = await this.#sendWhileFilling(feed, cache, definition);
    if (this.#isClosed || cache.closed.aborted) throw noSuchPath();
    if (previewed !== cache.revision) {
      outbox.send({ type: 'reset', feed });
      outbox.sendAll(initialState(feed, cache.listReadable(), definition));
    }
    let cancelRepeat: (() => void) | undefined;
    const sendState = (): void => {
      const unreadable = this.#unreadableOf(definition);
      outbox.send({
        type: 'state',
        feed,
        revision: cache.revision,
        unreadable,
        isSummarized: isSummarized(definition),
      });
      // The deletion of an unreadable object is neither an event nor a gap.
      cancelRepeat?.();
      if (unreadable.length > 0) cancelRepeat = clock.after(GUEST_LIMITS.unreadableMs, sendState);
    };
    sendState();
    const stopChanges = cache.subscribe((events) => {
      for (const { type, object, resourceVersion: revision } of events)
        outbox.send({ type: type === 'DELETED' ? 'delete' : 'put', feed, revision }, bodyOf(object, definition));
    });
    const stopGaps = cache.subscribe(() => undefined, sendState);
    const stop = (): void => {
      stopChanges();
      stopGaps();
      cancelRepeat?.();
      cache.closed.removeEventListener('abort', stop);
      this.#feeds.delete(feed);
      outbox.send({ type: 'closed', feed });
    };
    cache.closed.addEventListener('abort', stop);
    this.#feeds.set(feed, { cache, stop });
  }

  /** Errors: ApiError 404 if the feed has ended. */
  cacheOf(feed: number): ResourceCache {
    const found = this.#feeds.get(feed);
    if (found === undefined) throw noSuchPath();
    return found.cache;
  }

  close(): void {
    this.#isClosed = true;
    this.#stopKinds();
    for (const { stop } of this.#feeds.values()) stop();
  }

  /**
   * Lets the guest decode the objects while the host reads them from the store, however long that takes. Returns
   * their revision if they were the whole state. Errors: those of `ready`, once no more objects arrive.
   */
  async #sendWhileFilling(
    feed: number,
    cache: ResourceCache,
    definition: ResourceDefinition,
  ): Promise<number | undefined> {
    let pages = 0;
    const stop = cache.preview((objects) => {
      pages++;
      this.#outbox.sendAll(initialState(feed, objects, definition));
    });
    for (;;) {
      const before = pages;
      const failure = await failureOf(cache.ready());
      if (failure === undefined) return stop();
      if (pages > before) continue;
      stop();
      this.#outbox.send({ type: 'reset', feed });
      throw failure;
    }
  }

  #unreadableOf(definition: ResourceDefinition): readonly UnreadableObject[] {
    const prefix = resourcePrefix(this.#services.storePrefix, definition);
    const own = this.#services.unreadable().filter(({ key }) => key.startsWith(prefix));
    return own.map(({ key, reason }) => ({ key, reason, ...parseObjectPath(definition, key.slice(prefix.length)) }));
  }

  #sendKinds(): void {
    const before = this.#kinds;
    this.#kinds = new Map(this.#services.catalog.all().map((definition) => [pathOfResource(definition), definition]));
    for (const [path, { group, version, plural }] of new Map([...before, ...this.#kinds])) {
      const now = this.#kinds.get(path);
      if (now !== before.get(path))
        this.#outbox.send({ type: 'kind', resource: { group, version, plural }, kind: now && factsOf(now) });
    }
  }
}

function* initialState(
  feed: number,
  objects: readonly CachedObject[],
  definition: ResourceDefinition,
): Iterator<Outgoing> {
  for (const object of objects)
    yield { message: { type: 'put', feed, revision: object.resourceVersion }, body: bodyOf(object, definition) };
}

const bodyOf = (object: CachedObject, definition: ResourceDefinition): Buffer =>
  isSummarized(definition) ? summarize(object, definition.summary ?? {}) : object.bytes;

function factsOf(definition: ResourceDefinition): KindFacts {
  const { group, version, kind, plural, schema, scope, stored, builtIn } = definition;
  const isKnown = KINDS.some((one) => one.schema === schema && pathOfResource(one) === pathOfResource(definition));
  const subresources = definition.subresources.map(({ name }) => ({ name }));
  const isNamespaced = scope === 'Namespaced';
  return {
    group,
    version,
    kind,
    plural,
    schema: isKnown ? undefined : schema,
    subresources,
    isNamespaced,
    stored,
    builtIn,
  };
}
