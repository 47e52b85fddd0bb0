import type { Random } from '../../base/random.ts';
import type { Clock } from '../../io/interfaces.ts';
import { pod as podShape } from '../api/core/pod.ts';
import { isConflict, isNotFound } from '../controller-api/calls.ts';
import type { Index, Stored } from '../controller-api/informer.ts';
import type { AgeOf, Brief, ControllerRecord, EventFacts, EventSubject, New, Tools } from '../controller-api/record.ts';
import { notFound } from '../errors.ts';
import type { Features } from '../scheme/features.ts';
import type { KubeObject } from '../scheme/json.ts';
import type { Shape } from '../scheme/shapes.ts';
import type { Ages } from './ages.ts';
import type { ControllerServices } from './controller.ts';
import type { EventRecorder } from './events.ts';
import { API_SERVER } from './identities.ts';
import { CONTROLLER_LIMITS } from './limits.ts';
import type { ObjectSource } from './local-objects.ts';
import type { ObjectCalls, ObjectWrite, Writer } from './object-calls.ts';
import type { SharedCache, SharedCaches } from './shared-cache.ts';

/** The services that a controller record runs with, in any process. */
export interface RunnerServices extends Omit<ControllerServices, 'registry' | 'catalog'> {
  readonly caches: SharedCaches;
  readonly calls: ObjectCalls;
  readonly events: Pick<EventRecorder, 'record'>;
  /** See `ServerSettings`. */
  readonly staysPaused?: boolean | undefined;
  /** Decides whether and how each call of `reconcile` runs. Default: it runs directly. */
  readonly guard?: (call: GuardedCall) => Promise<void>;
}

/** One call of `reconcile`. */
export interface GuardedCall {
  readonly controller: string;
  readonly key: string;
  /** The kinds that the controller watches, starting with its own. */
  readonly watched: readonly SharedCache<Stored>[];
  run(): Promise<void>;
  /** Queues the key again. */
  requeue(): void;
}

/** The tools of one call. It remembers its writes, so that the caches can catch up before the next call. */
export class Workbench implements Tools {
  readonly again: (delayMs: number) => void;
  readonly #record: ControllerRecord;
  readonly #services: RunnerServices;
  readonly #ages: Ages;
  #ageOf: AgeOf | undefined;
  readonly ageMs: AgeOf = (object, time) => (this.#ageOf ??= this.#ages.now())(object, time);
  /** The revision that each cache must reach. Infinity means the store's current one. */
  #written = new Map<ObjectSource, number>();

  constructor(
    record: ControllerRecord,
    services: RunnerServices,
    { ages, again }: { readonly ages: Ages } & Pick<Tools, 'again'>,
  ) {
    this.#record = record;
    this.#services = services;
    this.#ages = ages;
    this.again = again;
  }

  get features(): Features {
    return this.#services.features;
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
    return this.#complete(shape, owner.metadata.namespace).controlledBy(owner);
  }

  indexed<T extends Stored>(shape: Shape<T>, index: Index<T>, value: string): readonly T[] {
    return this.#complete(shape).indexed(index, value);
  }

  count<T extends Stored>(shape: Shape<T>, index: Index<T>, value: string): number {
    return this.#complete(shape).count(index, value);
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
    const { resource } = this.#cache(shape);
    return (await this.#services.calls.live({ resource, namespace, name })) as T | undefined;
  }

  async create<T extends Stored>(shape: Shape<T>, object: New<T>, { isBrief }: Partial<Brief> = {}): Promise<T> {
    const { resource } = this.#cache(shape);
    const call = {
      resource,
      object: object as unknown as KubeObject,
      writer: this.#writer,
      isBrief,
    };
    return this.#wrote(shape, await this.#services.calls.create(call));
  }

  async update<T extends Stored>(
    shape: Shape<T>,
    seen: Stored,
    change: (draft: T) => void,
    options: { readonly subresource?: string } & Partial<Brief> = {},
  ): Promise<T> {
    const write = { ...this.#writeTo(shape, seen), ...options };
    return this.#wrote(shape, await this.#services.calls.update(write, (draft) => change(draft as unknown as T)));
  }

  async apply<T extends Stored>(
    shape: Shape<T>,
    seen: Stored,
    patch: Omit<New<T>, 'metadata'>,
    options: { readonly manager: string; readonly subresource?: string },
  ): Promise<T> {
    const write = { ...this.#writeTo(shape, seen), ...options, patch: patch as unknown as KubeObject };
    return this.#wrote(shape, await this.#services.calls.apply(write));
  }

  async remove<T extends Stored>(
    shape: Shape<T>,
    object: Stored,
    options: Parameters<Tools['remove']>[2] = {},
  ): Promise<void> {
    const write = { ...this.#writeTo(shape, object), ...options };
    try {
      const version = await this.#services.calls.remove(write);
      this.#expect(shape, version === undefined ? Number.POSITIVE_INFINITY : Number(version));
    } catch (error) {
      // A conflict means that another object has the name now, so the intended one is gone.
      if (!isNotFound(error) && !isConflict(error)) throw error;
    }
  }

  async bind(pod: Stored, nodeName: string): Promise<void> {
    await this.#services.calls.bind({ ...this.#writeTo(podShape, pod), nodeName });
    this.#expect(podShape, Number.POSITIVE_INFINITY);
  }

  as(component: string): Tools {
    const other = new Workbench({ ...this.#record, component }, this.#services, {
      ages: this.#ages,
      again: this.again,
    });
    other.#written = this.#written;
    return other;
  }

  event(about: EventSubject, facts: EventFacts): void {
    this.#services.events.record(about, this.#writer.component, facts);
  }

  /** Waits until the caches contain the writes. */
  async settle(): Promise<void> {
    await Promise.all(
      [...this.#written].map(([cache, revision]) =>
        revision === Number.POSITIVE_INFINITY
          ? cache.waitFresh()
          : cache.waitFor(revision, CONTROLLER_LIMITS.ownWritesMs),
      ),
    );
  }

  get #writer(): Writer {
    const { component = API_SERVER, fieldManager } = this.#record;
    return { component, fieldManager };
  }

  #writeTo<T extends Stored>(shape: Shape<T>, { metadata: { namespace = '', name = '', uid } }: Stored): ObjectWrite {
    return { resource: this.#cache(shape).resource, namespace, name, uid, writer: this.#writer };
  }

  #cache<T extends Stored>(shape: Shape<T>): SharedCache<T> {
    const cache = this.#services.caches.of(shape);
    if (cache === undefined) throw notFound({ group: '', resource: shape.name ?? '' }, '');
    return cache;
  }

  #wrote<T extends Stored>(shape: Shape<T>, object: KubeObject): T {
    this.#expect(shape, Number(object.metadata?.resourceVersion ?? 0));
    return object as unknown as T;
  }

  #expect<T extends Stored>(shape: Shape<T>, revision: number): void {
    const { cache } = this.#cache(shape);
    this.#written.set(cache, Math.max(this.#written.get(cache) ?? 0, revision));
  }
}
