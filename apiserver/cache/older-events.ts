import type { Clock } from '../../io/interfaces.ts';
import type { EventLog } from './event-index.ts';
import { CACHE_LIMITS } from './limits.ts';

/** Reads the events after one revision up to another. Returns undefined if they are not available. */
type Read = (after: number, upTo: number) => Promise<EventLog | undefined>;

/**
 * The events from before a cache's own history. When a server restarts, all its watchers ask for nearly the same ones,
 * so they share one read of the store at a time, and its result is kept while they use it.
 */
export class OlderEvents {
  readonly #read: Read;
  readonly #clock: Clock;
  #reading: Promise<unknown> | undefined;
  #kept: { readonly after: number; readonly upTo: number; readonly events: EventLog } | undefined;
  /** The events after this revision, and so those after earlier ones, were not available. */
  #unavailable = -1;
  #cancelExpiry: (() => void) | undefined;

  constructor(read: Read, clock: Clock) {
    this.#read = read;
    this.#clock = clock;
  }

  /**
   * Returns a log that has the events after `after` up to `upTo`, and possibly earlier ones. Errors: those of the read,
   * also of one that another caller started.
   */
  async between(after: number, upTo: number): Promise<EventLog | undefined> {
    for (;;) {
      if (after <= this.#unavailable) return undefined;
      // A read of older events does not delay the callers for which the kept ones are enough.
      if (this.#kept?.upTo === upTo && this.#kept.after <= after) {
        this.#keepLonger();
        return this.#kept.events;
      }
      if (this.#reading === undefined) break;
      await this.#reading;
    }
    const reading = this.#load(after, upTo).finally(() => {
      this.#reading = undefined;
    });
    this.#reading = reading;
    return reading;
  }

  forget(): void {
    this.#cancelExpiry?.();
    this.#kept = undefined;
    this.#unavailable = -1;
  }

  /** Reads only the events that precede the kept ones. */
  async #load(after: number, upTo: number): Promise<EventLog | undefined> {
    const later = this.#kept?.upTo === upTo ? this.#kept : { after: upTo, events: [] };
    const events = (await this.#read(after, later.after))?.concat(later.events);
    this.#keepLonger();
    if (events === undefined || events.length > CACHE_LIMITS.maxStoreHistoryEvents) {
      this.#unavailable = after;
      return undefined;
    }
    this.#kept = { after, upTo, events };
    return events;
  }

  #keepLonger(): void {
    this.#cancelExpiry?.();
    this.#cancelExpiry = this.#clock.after(CACHE_LIMITS.storeHistoryKeptMs, () => this.forget());
  }
}
