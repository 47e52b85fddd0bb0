import type { Random } from '../../base/random.ts';
import type { Clock } from '../../io/interfaces.ts';
import { applyPatch } from '../apply/apply-patch.ts';
import { isConflict, isNotFound } from '../client/calls.ts';
import type { Stored } from '../client/informer.ts';
import type { ControllerRecord, CreateOptions, EventFacts, EventSubject, New, Tools } from '../client/record.ts';
import { type Key, keyText, textKey } from '../client/watches.ts';
import { notFound } from '../errors.ts';
import type { ResourceDefinition } from '../registry/definition.ts';
import { timestamp } from '../registry/object-meta.ts';
import type { WriteOptions } from '../registry/registry.ts';
import { apiVersionOf, conform } from '../scheme/decode.ts';
import { isArray, isObject, type Json, type KubeObject, setOwn } from '../scheme/json.ts';
import type { Shape } from '../scheme/shapes.ts';
import type { Controller, ControllerServices } from './controller.ts';
import type { EventRecorder } from './events.ts';
import { CONTROLLER_LIMITS } from './limits.ts';
import { whileItStays } from './namespace-stays.ts';
import type { SharedCache, SharedCaches } from './shared-cache.ts';
import { systemContext } from './system-context.ts';
import { WorkQueue } from './work-queue.ts';

/** The services that every controller record runs with. */
export interface RecordServices extends ControllerServices {
  readonly caches: SharedCaches;
  readonly events: EventRecorder;
}

/** Turns a record into a runnable controller. It stays idle if a kind that it watches is not served. */
export function controllerOf(record: ControllerRecord, services: RecordServices): Controller {
  return {
    name: record.name,
    async start() {
      const sources = record.watches.map((watch) => watch(services.caches)).filter((source) => source !== undefined);
      if (sources.length < record.watches.length) return async () => {};
      await Promise.all(sources.map((source) => source.ready()));
      const queue: WorkQueue = new WorkQueue((text) => reconcileOnce(record, text, { services, queue }), {
        counts: services.queues?.of(record.name),
        clock: services.clock,
        ...(record.concurrency === undefined ? {} : { concurrency: record.concurrency }),
        onFailure: (key, error) => {
          // Conflicts are a normal result of concurrent writers.
          if (!isConflict(error)) services.onError(`the controller ${record.name}, ${key}`, error);
        },
      });
      record.begin?.();
      const { gatherMs } = record;
      const add = (key: Key): void =>
        gatherMs === undefined ? queue.add(keyText(key)) : queue.addAfter(keyText(key), gatherMs);
      const stops = sources.map((source) => source.start(add));
      return async () => {
        for (const stop of stops) stop();
        await queue.close();
      };
    },
  };
}

async function reconcileOnce(
  record: ControllerRecord,
  text: string,
  { services, queue }: { readonly services: RecordServices; readonly queue: WorkQueue },
): Promise<void> {
  const bench = new Workbench(record, services, (delayMs) => queue.addAfter(text, delayMs));
  try {
    await record.reconcile(textKey(text), bench);
  } finally {
    await bench.settle();
  }
}

/** The tools of one call. It remembers its writes, so that the caches can catch up before the next call. */
class Workbench implements Tools {
  readonly again: (delayMs: number) => void;
  readonly #record: ControllerRecord;
  readonly #services: RecordServices;
  /** The revision that each cache must reach. Infinity means the store's current one. */
  readonly #written = new Map<SharedCache<Stored>, number>();

  constructor(record: ControllerRecord, services: RecordServices, again: (delayMs: number) => void) {
    this.#record = record;
    this.#services = services;
    this.again = again;
  }

  get clock(): Clock {
    return this.#services.clock;
  }
  get random(): Random {
    return this.#services.random;
  }

  get<T extends Stored>(shape: Shape<T>, namespace: string, name: string): T | undefined {
    const informer = this.#cache(shape);
    informer.cache.checkReadable(namespace, name);
    return informer.get(namespace, name);
  }

  list<T extends Stored>(shape: Shape<T>, namespace?: string): readonly T[] {
    return this.#complete(shape, namespace).list(namespace);
  }

  controlledBy<T extends Stored>(shape: Shape<T>, owner: Stored): readonly T[] {
    return this.#complete(shape, owner.metadata.namespace).controlledBy(owner.metadata.uid ?? '');
  }

  orphans<T extends Stored>(shape: Shape<T>, namespace: string): readonly T[] {
    return this.#complete(shape, namespace).orphans(namespace);
  }

  /** A controller must not act on a list from which an unreadable object is missing. Errors: ApiError 500. */
  #complete<T extends Stored>(shape: Shape<T>, namespace = ''): SharedCache<T> {
    const informer = this.#cache(shape);
    informer.cache.checkReadable(namespace);
    return informer;
  }

  async fresh(...shapes: readonly Shape<Stored>[]): Promise<void> {
    await Promise.all(shapes.map((shape) => this.#cache(shape).cache.waitFresh()));
  }

  async live<T extends Stored>(shape: Shape<T>, namespace: string, name: string): Promise<T | undefined> {
    try {
      return (await this.#services.registry.get(this.#cache(shape).definition, namespace, name)) as unknown as T;
    } catch (error) {
      if (isNotFound(error)) return undefined;
      throw error;
    }
  }

  async create<T extends Stored>(
    shape: Shape<T>,
    object: New<T>,
    { inActiveNamespace }: CreateOptions = {},
  ): Promise<T> {
    const cache = this.#cache(shape);
    const { definition } = cache;
    const full = { kind: definition.kind, apiVersion: apiVersionOf(definition), ...object } as unknown as KubeObject;
    const options = inActiveNamespace && { namespacePrecondition: whileItStays(this, inActiveNamespace) };
    const created = await this.#services.registry.create(
      definition,
      object.metadata.namespace ?? '',
      this.#sent(full, definition),
      { ...options, ...this.#writer, ownsObject: this.#copies },
    );
    return this.#wrote(cache, created as unknown as T);
  }

  async update<T extends Stored>(
    shape: Shape<T>,
    seen: Stored,
    change: (draft: T) => void,
    options: { readonly subresource?: string } = {},
  ): Promise<T> {
    const cache = this.#cache(shape);
    const { namespace = '', name = '', uid } = seen.metadata;
    const { definition } = cache;
    // The registry takes over the effect of such an endpoint on the object, as its own work.
    const isTakenOver = definition.subresources.some(
      ({ name: endpoint, type }) => endpoint === options.subresource && type === 'action',
    );
    const { object } = await this.#services.registry.update(
      definition,
      namespace,
      name,
      (current) => {
        const draft = current as unknown as T;
        if (draft.metadata.uid !== uid) throw notFound({ group: definition.group, resource: definition.plural }, name);
        change(draft);
        const changed = draft as unknown as KubeObject;
        return isTakenOver ? changed : this.#sent(changed, definition);
      },
      { ...options, ...this.#writer, ownsObject: isTakenOver || this.#copies },
    );
    return this.#wrote(cache, object as unknown as T);
  }

  async apply<T extends Stored>(
    shape: Shape<T>,
    seen: Stored,
    patch: Omit<New<T>, 'metadata'>,
    { manager, ...options }: { readonly manager: string; readonly subresource?: string },
  ): Promise<T> {
    const cache = this.#cache(shape);
    const { definition } = cache;
    const { registry, clock } = this.#services;
    const { namespace = '', name = '', uid } = seen.metadata;
    const endpoint = definition.subresources.find((one) => one.name === options.subresource);
    const kind = registry.managedKind(definition, endpoint);
    const stated = { kind: definition.kind, apiVersion: apiVersionOf(definition), ...patch } as unknown as KubeObject;
    const change = (live: KubeObject | undefined): KubeObject => {
      if (live?.metadata?.uid !== uid) throw notFound({ group: definition.group, resource: definition.plural }, name);
      const applier = { manager, time: timestamp(clock.wallMs()), force: true };
      return decoded(applyPatch(kind, live, stated, applier), definition);
    };
    const { object } = await registry.update(definition, namespace, name, change, {
      ...options,
      ...this.#writer,
      isApplied: true,
      ownsObject: true,
    });
    return this.#wrote(cache, object as unknown as T);
  }

  async remove<T extends Stored>(
    shape: Shape<T>,
    object: Stored,
    options: {
      readonly gracePeriodSeconds?: number;
      readonly propagationPolicy?: 'Orphan' | 'Background' | 'Foreground';
    } = {},
  ): Promise<void> {
    const cache = this.#cache(shape);
    const { namespace = '', name = '', uid = '' } = object.metadata;
    try {
      const deleted = await this.#services.registry.delete(cache.definition, namespace, name, {
        ...options,
        preconditions: { uid },
        ...this.#writer,
      });
      if (deleted.gone) this.#written.set(cache as unknown as SharedCache<Stored>, Number.POSITIVE_INFINITY);
      else this.#wrote(cache, deleted.object as unknown as T);
    } catch (error) {
      // A conflict means that another object has the name now, so the intended one is gone.
      if (!isNotFound(error) && !isConflict(error)) throw error;
    }
  }

  event(about: EventSubject, facts: EventFacts): void {
    this.#services.events.record(about, this.#record.component ?? this.#record.name, facts);
  }

  /** Waits until the caches contain the writes. */
  async settle(): Promise<void> {
    await Promise.all(
      [...this.#written].map(([{ cache }, revision]) =>
        revision === Number.POSITIVE_INFINITY
          ? cache.waitFresh()
          : cache.waitFor(revision, CONTROLLER_LIMITS.ownWritesMs),
      ),
    );
  }

  #sent(object: KubeObject, definition: ResourceDefinition): KubeObject {
    return this.#copies ? decoded(object, definition) : object;
  }

  /** Whether the object that is sent is a private copy. */
  get #copies(): boolean {
    return this.#record.component !== undefined;
  }

  get #writer(): Pick<WriteOptions, 'context' | 'fieldManager'> {
    const { component, fieldManager } = this.#record;
    if (component !== undefined) return { context: systemContext(component) };
    return fieldManager === undefined ? {} : { fieldManager };
  }

  #cache<T extends Stored>(shape: Shape<T>): SharedCache<T> {
    const cache = this.#services.caches.of(shape);
    if (cache === undefined) throw notFound({ group: '', resource: shape.name ?? '' }, '');
    return cache;
  }

  #wrote<T extends Stored>(cache: SharedCache<T>, object: T): T {
    const key = cache as unknown as SharedCache<Stored>;
    const revision = Number(object.metadata.resourceVersion ?? 0);
    this.#written.set(key, Math.max(this.#written.get(key) ?? 0, revision));
    return object;
  }
}

/**
 * Normalizes the object as if a client had sent it: unset fields are dropped, and fields that are always serialized are
 * added.
 */
const decoded = (object: KubeObject, definition: ResourceDefinition): KubeObject =>
  conform(withoutUndefined(object), definition).object;

function withoutUndefined(value: Json): Json {
  if (isArray(value)) return value.map(withoutUndefined);
  if (!isObject(value)) return value;
  const copy: Record<string, Json> = {};
  for (const [name, inner] of Object.entries(value))
    if (inner !== undefined) setOwn(copy, name, withoutUndefined(inner));
  return copy;
}
