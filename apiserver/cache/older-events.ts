import { StoreError } from '../../base/store-error.ts';
import type { Clock } from '../../io/interfaces.ts';
import type { EventLog } from './event-index.ts';
import { CACHE_LIMITS } from './limits.ts';

/** Reads the events after one revision up to another, which `kept` follow. Returns undefined if they are not available. */
type Read = (after: number, upTo: number, kept: EventLog) => Promise<EventLog | undefined>;

/**
 * The events from before a cache's own history. When a server restarts, all its watchers ask for nearly the same ones,
 * so they share one read of the store at a time, and its result is kept while they use it.
 */
export class OlderEvents {
  readonly #read: Read;
  readonly #clock: Clock;
  #reading: Promise<unknown> | undefined;
  /** The callers that the kept events do not satisfy. */
  readonly #waiting = new Set<{ readonly after: number; readonly upTo: number }>();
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
    const caller = { after, upTo };
    this.#waiting.add(caller);
    try {
      for (;;) {
        if (after <= this.#unavailable) return undefined;
        // A read of older events does not delay the callers for which the kept ones are enough.
        if (this.#kept?.upTo === upTo && this.#kept.after <= after) {
          this.#keepLonger();
          return this.#kept.events;
        }
        this.#reading ??= this.#load(upTo).finally(() => {
          this.#reading = undefined;
        });
        await this.#reading;
      }
    } finally {
      this.#waiting.delete(caller);
    }
  }

  forget(): void {
    this.#cancelExpiry?.();
    this.#kept = undefined;
    this.#unavailable = -1;
  }

  /**
   * Reads the events that precede the kept ones. The store scans up to its current revision for each read, so one read
   * serves all waiting callers. If its events are unavailable, each further read decides for half of them.
   */
  async #load(upTo: number): Promise<void> {
    const later = this.#kept?.upTo === upTo ? this.#kept : { after: upTo, events: [] };
    const starts = [...this.#waiting]
      .filter((caller) => caller.upTo === upTo && caller.after > this.#unavailable && caller.after < later.after)
      .map((caller) => caller.after)
      .sort((a, b) => a - b);
    const after = starts[this.#unavailable < 0 ? 0 : starts.length >> 1] ?? later.after;
    const read = await this.#read(after, later.after, later.events).catch((error: unknown) => {
      // Otherwise the oldest watcher would cause the same timeout for all others each time that they retry.
      if (error instanceof StoreError && error.code === 'DEADLINE_EXCEEDED') {
        this.#unavailable = after;
        this.#keepLonger();
      }
      throw error;
    });
    const events = read?.concat(later.events);
    this.#keepLonger();
    if (events === undefined || events.length > CACHE_LIMITS.maxStoreHistoryEvents) this.#unavailable = after;
    else this.#kept = { after, upTo, events };
  }

  #keepLonger(): void {
    this.#cancelExpiry?.();
    this.#cancelExpiry = this.#clock.after(CACHE_LIMITS.storeHistoryKeptMs, () => this.forget());
  }
}
