import type { Clock } from '../../io/interfaces.ts';
import { Pacer } from '../../io/pacer.ts';
import { CACHE_LIMITS } from './limits.ts';
import type { Attribute, CacheEvent, Term } from './types.ts';

/** Events in revision order. The array may grow at its end, and does not change otherwise. */
export type EventLog = readonly CacheEvent[];

/** The indexes of each log, by attribute. They are released with the log. */
const indexes = new WeakMap<EventLog, Map<string, EventIndex>>();

/**
 * Returns the events after `revision` that `log` has now. With a `term`, it may omit those that do not concern an
 * object with the term, so that each of many resuming watchers visits only its own events.
 */
export async function eventsAfter(
  log: EventLog,
  { revision, term }: { readonly revision: number; readonly term: Term | undefined },
  clock: Clock,
): Promise<EventLog> {
  const first = firstAfter(log, revision);
  const index = log.length - first < CACHE_LIMITS.minIndexedObjects ? undefined : term && indexOf(log, term.attribute);
  if (term === undefined || index === undefined) return log.slice(first);
  const upTo = log.at(-1)?.resourceVersion ?? revision;
  const own = await index.eventsWith(term.value, clock);
  return own.slice(firstAfter(own, revision), firstAfter(own, upTo));
}

/** Returns the position of the first event after `revision`. */
export function firstAfter(log: EventLog, revision: number): number {
  let low = 0;
  let high = log.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((log[middle] as CacheEvent).resourceVersion <= revision) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Returns undefined if the log has as many indexes as it may have. */
function indexOf(log: EventLog, attribute: Attribute): EventIndex | undefined {
  const own = indexes.get(log) ?? new Map<string, EventIndex>();
  indexes.set(log, own);
  if (!own.has(attribute.id) && own.size < CACHE_LIMITS.maxEventIndexes)
    own.set(attribute.id, new EventIndex(log, attribute));
  return own.get(attribute.id);
}

/** The events of a log by the values that their objects have or had. It reads new events only when it is asked. */
class EventIndex {
  readonly #log: EventLog;
  readonly #attribute: Attribute;
  readonly #byValue = new Map<string, CacheEvent[]>();
  #next = 0;
  /** Callers read one after the other. */
  #reading: Promise<void> = Promise.resolve();

  constructor(log: EventLog, attribute: Attribute) {
    this.#log = log;
    this.#attribute = attribute;
  }

  /** The result includes all events that the log had at the time of the call. */
  async eventsWith(value: string, clock: Clock): Promise<EventLog> {
    const end = this.#log.length;
    const read = (): Promise<void> => this.#readUpTo(end, new Pacer(clock));
    this.#reading = this.#reading.then(read, read);
    await this.#reading;
    return this.#byValue.get(value) ?? [];
  }

  async #readUpTo(end: number, pacer: Pacer): Promise<void> {
    for (; this.#next < end; this.#next++) {
      if (pacer.isDue()) await pacer.pause();
      const event = this.#log[this.#next] as CacheEvent;
      for (const value of valuesOf(event, this.#attribute)) {
        const own = this.#byValue.get(value);
        if (own === undefined) this.#byValue.set(value, [event]);
        else own.push(event);
      }
    }
  }
}

/** Returns the distinct values that the object of an event has after it and had before it. */
export function valuesOf({ type, object, previous }: CacheEvent, attribute: Attribute): readonly string[] {
  const before = previous && attribute.of(previous);
  const after = type === 'DELETED' && before !== undefined ? before : attribute.of(object);
  return (before === after ? [after] : [after, before]).filter((value) => value !== undefined);
}
