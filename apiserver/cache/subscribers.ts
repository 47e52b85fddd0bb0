import type { ApiError } from '../errors.ts';
import { valuesOf } from './event-index.ts';
import type { Attribute, CacheEvent, OnGap, Term } from './types.ts';

export interface Subscriber {
  readonly onEvents: (events: readonly CacheEvent[]) => void;
  readonly onGap: OnGap | undefined;
}

/** The subscribers whose terms have one attribute, by their values. */
interface Route {
  readonly attribute: Attribute;
  readonly byValue: Map<string, Set<Subscriber>>;
}

/**
 * The subscribers of one cache. Those with a term are found by the values in an event, so the cost of an event depends
 * on the watchers that it concerns, not on all watchers.
 */
export class Subscribers {
  readonly #ofEverything = new Set<Subscriber>();
  readonly #routes = new Map<string, Route>();
  readonly #onError: (error: unknown) => void;

  /** `onError` is called for a subscriber that throws. The others still receive their events. */
  constructor(onError: (error: unknown) => void) {
    this.#onError = onError;
  }

  get isEmpty(): boolean {
    return this.#ofEverything.size === 0 && this.#routes.size === 0;
  }

  /** Returns a function that removes the subscriber. */
  add(subscriber: Subscriber, term: Term | undefined): () => void {
    if (term === undefined) {
      this.#ofEverything.add(subscriber);
      return () => this.#ofEverything.delete(subscriber);
    }
    const { attribute, value } = term;
    const route: Route = this.#routes.get(attribute.id) ?? { attribute, byValue: new Map() };
    const peers = route.byValue.get(value) ?? new Set();
    this.#routes.set(attribute.id, route);
    route.byValue.set(value, peers.add(subscriber));
    return () => {
      if (!peers.delete(subscriber) || peers.size > 0) return;
      route.byValue.delete(value);
      if (route.byValue.size === 0) this.#routes.delete(attribute.id);
    };
  }

  clear(): void {
    this.#ofEverything.clear();
    this.#routes.clear();
  }

  /** Delivers events. Subscribers with equal terms receive the same array, so that they can share its encoding. */
  emit(events: readonly CacheEvent[]): void {
    this.#call(this.#ofEverything, ({ onEvents }) => onEvents(events));
    for (const route of this.#routes.values())
      for (const [peers, own] of routed(route, events)) this.#call(peers, ({ onEvents }) => onEvents(own));
  }

  /** Reports a gap in the history. Subscribers that only follow the state receive the differences instead. */
  gap(differences: readonly CacheEvent[], reached: number, reason?: ApiError): void {
    const report = ({ onEvents, onGap }: Subscriber): void => (onGap ? onGap(reason, reached) : onEvents(differences));
    this.#call(this.#ofEverything, report);
    for (const { byValue } of this.#routes.values()) for (const peers of byValue.values()) this.#call(peers, report);
  }

  #call(subscribers: Iterable<Subscriber>, how: (subscriber: Subscriber) => void): void {
    for (const subscriber of subscribers) {
      try {
        how(subscriber);
      } catch (error) {
        this.#onError(error);
      }
    }
  }
}

/** Returns, for each group of subscribers, the events of objects that have or had its value. */
function routed({ attribute, byValue }: Route, events: readonly CacheEvent[]): Map<Set<Subscriber>, CacheEvent[]> {
  const found = new Map<Set<Subscriber>, CacheEvent[]>();
  for (const event of events)
    for (const value of valuesOf(event, attribute)) {
      const peers = byValue.get(value);
      if (peers === undefined) continue;
      const own = found.get(peers);
      if (own === undefined) found.set(peers, [event]);
      else own.push(event);
    }
  return found;
}
