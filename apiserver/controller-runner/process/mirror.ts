import type { Clock } from '../../../io/interfaces.ts';
import { ObjectsByPath } from '../../cache/sorted-objects.ts';
import type { EncodedEvent, EncodedObject } from '../../controller-api/informer.ts';
import { readJson } from '../../scheme/exact-json.ts';
import type { KubeObject } from '../../scheme/json.ts';
import { objectPath } from '../../store/keys.ts';
import { textWithoutManagers } from '../../store/served-bytes.ts';
import { reinitializing } from '../../store/store-failure.ts';
import { unreadableObject } from '../../store/unreadable.ts';
import type { ObjectSource } from '../local-objects.ts';
import type { ResourceName } from '../object-calls.ts';
import { GUEST_LIMITS } from './limits.ts';
import type { CallHost, FeedMessage, UnreadableObject } from './protocol.ts';
import { shareValues } from './shared-values.ts';

export interface MirrorOptions {
  readonly feed: number;
  readonly resource: ResourceName;
  readonly call: CallHost;
  readonly clock: Clock;
  readonly onError: (what: string, error: unknown) => void;
}

/** A copy of one watch cache in the guest. Its objects are decoded, and have no managedFields. */
export class Mirror implements ObjectSource {
  readonly #options: MirrorOptions;
  #objects = new ObjectsByPath<MirroredObject>();
  /** The latest object of each owner, by the owner's uid, as long as that object is current. */
  readonly #models = new Map<string, KubeObject>();
  readonly #subscribers = new Set<(events: readonly EncodedEvent[]) => void>();
  readonly #waiters = new Set<{ readonly revision: number; readonly done: () => void }>();
  readonly #closed = new AbortController();
  #latest: KubeObject | undefined;
  #unreadable: readonly UnreadableObject[] = [];
  #revision = 0;
  #hasWholeObjects = false;
  #following: Promise<void> | undefined;

  constructor(options: MirrorOptions) {
    this.#options = options;
  }

  /** 0 until the initial state is complete. */
  get revision(): number {
    return this.#revision;
  }

  get closed(): AbortSignal {
    return this.#closed.signal;
  }

  ready(): Promise<void> {
    const { call, feed, resource } = this.#options;
    this.#following ??= call('follow', { feed, resource }).catch((error: unknown) => {
      this.#following = undefined;
      throw error;
    });
    return this.#following;
  }

  get(namespace: string, name: string): EncodedObject | undefined {
    return this.#objects.get(objectPath(namespace, name));
  }

  /** Returns an object from which an edit may be computed. An edit of a summary would remove what that omits. */
  editable(namespace: string, name: string): KubeObject | undefined {
    return this.#hasWholeObjects ? this.get(namespace, name)?.object() : undefined;
  }

  /** Also fails before the initial state is complete, so that no controller concludes that an object is absent. */
  checkReadable(namespace: string, name?: string): void {
    if (this.#revision === 0) {
      this.ready().catch(() => undefined); // The controller retries.
      throw reinitializing(`the ${this.#options.resource.plural} are not loaded yet`);
    }
    for (const one of this.#unreadable)
      if (
        name === undefined
          ? namespace === '' || one.namespace === namespace
          : one.namespace === namespace && one.name === name
      )
        throw unreadableObject(one);
  }

  list(namespace = ''): readonly EncodedObject[] {
    this.checkReadable(namespace);
    return this.listReadable(namespace);
  }

  listReadable(namespace = ''): readonly EncodedObject[] {
    return this.#objects.scan(namespace === '' ? '' : `${namespace}/`);
  }

  subscribe(onEvents: (events: readonly EncodedEvent[]) => void): () => void {
    this.#subscribers.add(onEvents);
    return () => this.#subscribers.delete(onEvents);
  }

  async waitFresh(): Promise<void> {
    await this.ready();
    await this.#options.call('waitFresh', { feed: this.#options.feed });
  }

  /** The revision is usually that of a write whose change is on its way, so the host is asked only later. */
  async waitFor(revision: number, timeoutMs: number): Promise<void> {
    if (this.#revision >= revision) return;
    const { call, clock, feed } = this.#options;
    await new Promise<void>((resolve) => {
      const done = (): void => {
        cancel();
        this.#waiters.delete(waiter);
        resolve();
      };
      const waiter = { revision, done };
      const cancel = clock.after(GUEST_LIMITS.progressMs, done);
      this.#waiters.add(waiter);
    });
    if (this.#revision >= revision) return;
    await this.ready();
    await call('waitFor', { feed, revision, timeoutMs });
  }

  receive(message: FeedMessage, body: Buffer): void {
    if (message.type === 'closed') {
      this.#closed.abort();
      return;
    }
    if (message.type === 'reset') {
      this.#objects = new ObjectsByPath();
      this.#models.clear();
      this.#latest = undefined;
      return;
    }
    if (message.type === 'state') {
      this.#unreadable = message.unreadable;
      this.#hasWholeObjects = !message.isSummarized;
    } else {
      const event = this.#apply(message.type, body);
      if (this.#revision === 0) return;
      this.#notify([event]);
    }
    // Not the maximum: after a restore of the store, revisions go back.
    this.#revision = message.revision;
    for (const { revision, done } of this.#waiters) if (revision <= message.revision) done();
  }

  #apply(type: 'put' | 'delete', body: Buffer): EncodedEvent {
    const decoded = readJson(textWithoutManagers(body)) as KubeObject;
    const { namespace = '', name = '' } = decoded.metadata ?? {};
    const path = objectPath(namespace, name);
    const previous = this.#objects.get(path);
    const owner = ownerOf(decoded);
    const shared = shareValues(decoded, this.#models.get(owner) ?? this.#latest, previous?.object()) as KubeObject;
    const object = new MirroredObject(previous?.path ?? path, shared);
    if (previous !== undefined) this.#dropModel(previous.object());
    if (type === 'delete') this.#objects.delete(path);
    else {
      this.#objects.set(object);
      this.#models.set(owner, shared);
      this.#latest = shared;
    }
    return { type: type === 'delete' ? 'DELETED' : previous === undefined ? 'ADDED' : 'MODIFIED', object, previous };
  }

  #dropModel(object: KubeObject): void {
    const owner = ownerOf(object);
    if (this.#models.get(owner) === object) this.#models.delete(owner);
    if (this.#latest === object) this.#latest = undefined;
  }

  #notify(events: readonly EncodedEvent[]): void {
    for (const onEvents of this.#subscribers) {
      try {
        onEvents(events);
      } catch (error) {
        this.#options.onError('a subscriber of the watch cache failed', error);
      }
    }
  }
}

class MirroredObject implements EncodedObject {
  readonly path: string;
  readonly #object: KubeObject;

  constructor(path: string, object: KubeObject) {
    this.path = path;
    this.#object = object;
  }

  get namespace(): string {
    return this.#object.metadata?.namespace ?? '';
  }

  get name(): string {
    return this.#object.metadata?.name ?? '';
  }

  get labels(): Readonly<Record<string, string>> {
    return this.#object.metadata?.labels ?? {};
  }

  object(): KubeObject {
    return this.#object;
  }
}

const ownerOf = ({ metadata }: KubeObject): string => metadata?.ownerReferences?.[0]?.uid ?? '';
