import type { Prng } from '../../base/prng.ts';
import type { HeldObject, InformerStep } from '../checkers/informers.ts';
import type { KubeClient, Place } from './client.ts';
import { KUBE_LIMITS } from './limits.ts';
import type { KubeObject } from './object.ts';
import type { WatchClose, WatchMessage } from './watch.ts';

/**
 * How a cache is filled: one list from the API server's cache, a list in pages, or a watch that begins with the state.
 */
export type InformerMode = 'list' | 'paged' | 'stream';

/** Objects on a page of a paged list: few, so that there are several. */
const PAGE_OBJECTS = 3;

/**
 * A cache of a collection that works like client-go's reflector. It is filled at a resourceVersion, then follows
 * consecutive watches, each resuming from the last resourceVersion on any available API server. It is refilled only if
 * that version has expired (410). Source: client-go tools/cache/reflector.go.
 */
export class Informer {
  readonly steps: InformerStep[] = [];
  readonly #api: KubeClient;
  readonly #place: Place;
  readonly #mode: InformerMode;
  readonly #prng: Prng;
  readonly #selector: Readonly<Record<string, string>>;
  #revision = 0;
  /** Whether the cache is filled and its revision has not been reported as expired. */
  #isFilled = false;
  /** Whether the last revision has expired, so that the next list must be current. */
  #isExpired = false;
  #expirations = 0;
  #watches = 0;

  /** If `place` has a name, the cache has only that object. It is then not listed in pages. */
  constructor(api: KubeClient, place: Place, options: { readonly mode: InformerMode; readonly prng: Prng }) {
    this.#api = api;
    this.#place = { ...place, name: '' };
    this.#selector = place.name === '' ? {} : { fieldSelector: `metadata.name=${place.name}` };
    this.#mode = options.mode;
    this.#prng = options.prng;
  }

  /** The revision up to which the cache has received all changes. */
  get revision(): number {
    return this.#revision;
  }

  /** The number of expirations, and of watches started. */
  get counts(): { readonly expirations: number; readonly watches: number } {
    return { expirations: this.#expirations, watches: this.#watches };
  }

  /** Maintains the cache until `until` aborts. A later call resumes where it stopped. */
  async run(until: AbortSignal): Promise<void> {
    while (!until.aborted) {
      const isWell = this.#isFilled
        ? this.#hasEnded(await this.#watch(until))
        : this.#mode === 'stream'
          ? this.#hasEnded(await this.#streamList(until))
          : await this.#list(until);
      if (!isWell) await this.#api.time.sleep(KUBE_LIMITS.informerPauseMs * (0.5 + this.#prng.unit() / 2));
    }
  }

  async #list(signal: AbortSignal): Promise<boolean> {
    const resourceVersion = this.#isExpired ? '' : String(this.#revision);
    const list =
      this.#mode === 'paged'
        ? await this.#api.list(this.#place, PAGE_OBJECTS, { signal })
        : await this.#api.page(
            this.#place,
            { ...this.#selector, ...(resourceVersion !== '' && { resourceVersion }) },
            { signal },
          );
    if (list.type === 'done') this.#fill(list.value.items.map(heldOf), list.value.resourceVersion);
    // The revision of the cache cannot be read: it was compacted, or the API server has not reached it within its
    // deadline.
    else if (list.type === 'refused' && [410, 504].includes(list.status.code)) this.#isExpired = true;
    return list.type === 'done';
  }

  #watch(signal: AbortSignal): Promise<WatchClose> {
    const query = { allowWatchBookmarks: 'true', resourceVersion: String(this.#revision) };
    return this.#open(query, (message) => this.#take(message), signal);
  }

  /** Collects the initial state up to the bookmark that ends it, then continues as a normal watch. */
  #streamList(signal: AbortSignal): Promise<WatchClose> {
    const gathered = new Map<string, HeldObject>();
    const query = {
      allowWatchBookmarks: 'true',
      sendInitialEvents: 'true',
      resourceVersionMatch: 'NotOlderThan',
      ...(this.#isExpired || this.#revision === 0 ? {} : { resourceVersion: String(this.#revision) }),
    };
    const onMessage = (message: WatchMessage): void => {
      if (this.#isFilled) this.#take(message);
      else if (message.type === 'bookmark') {
        if (message.endsInitial) this.#fill([...gathered.values()], message.resourceVersion);
      } else if (message.kind === 'DELETED') gathered.delete(message.object.name);
      else gathered.set(message.object.name, heldOf(message.object));
    };
    return this.#open(query, onMessage, signal);
  }

  #open(
    query: Readonly<Record<string, string>>,
    onMessage: (message: WatchMessage) => void,
    signal: AbortSignal,
  ): Promise<WatchClose> {
    this.#watches++;
    const seconds = this.#prng.between(KUBE_LIMITS.minWatchSeconds, KUBE_LIMITS.maxWatchSeconds);
    return this.#api.watch(
      this.#place,
      {
        query: { ...query, ...this.#selector },
        seconds,
        onMessage: (message) => !signal.aborted && onMessage(message),
      },
      signal,
    );
  }

  /** Reports whether the watch ended normally, so that the next may start immediately. */
  #hasEnded(close: WatchClose): boolean {
    if (close.type === 'refused' && close.status.code === 410) {
      this.#expirations++;
      this.#isFilled = false;
      this.#isExpired = true;
    }
    return close.type === 'ended';
  }

  #fill(objects: readonly HeldObject[], revision: number): void {
    this.steps.push({ type: 'list', revision, objects });
    this.#revision = revision;
    this.#isFilled = true;
    this.#isExpired = false;
  }

  #take(message: WatchMessage): void {
    if (message.type === 'bookmark') {
      this.steps.push({ type: 'bookmark', revision: message.resourceVersion });
      this.#revision = message.resourceVersion;
    } else {
      this.steps.push({ type: 'event', kind: message.kind, object: heldOf(message.object) });
      this.#revision = message.object.resourceVersion;
    }
  }
}

/** The label in which writers record the version that they replace. */
export const REPLACES = 'replaces';

/** An object as an informer holds it. */
export function heldOf({ name, uid, resourceVersion, data }: KubeObject): HeldObject {
  const replaces = data[REPLACES];
  const value = JSON.stringify(data);
  return { name, uid, resourceVersion, value, replaces: replaces === undefined ? undefined : Number(replaces) };
}
