import type { Clock } from '../../io/interfaces.ts';
import { CACHE_LIMITS } from './limits.ts';
import type { CacheEvent } from './types.ts';

/** Reads the events after one revision up to another. Returns undefined if they are not available. */
type Read = (after: number, upTo: number) => Promise<readonly CacheEvent[] | undefined>;

/**
 * The events from before a cache's own history. When a server restarts, all its watchers ask for nearly the same ones,
 * so they share one read of the store at a time, and its result is kept for a moment.
 */
export class OlderEvents {
  readonly #read: Read;
  readonly #clock: Clock;
  #reading: Promise<unknown> | undefined;
  #kept: { readonly after: number; readonly upTo: number; readonly events: readonly CacheEvent[] } | undefined;
  /** The events after this revision, and so those after earlier ones, were not available. */
  #unavailable = -1;
  #cancelExpiry: (() => void) | undefined;

  constructor(read: Read, clock: Clock) {
    this.#read = read;
    this.#clock = clock;
  }

  /** Errors: those of the read, also of one that another caller started. */
  async between(after: number, upTo: number): Promise<readonly CacheEvent[] | undefined> {
    while (this.#reading !== undefined) await this.#reading;
    if (after <= this.#unavailable) return undefined;
    const kept = this.#kept;
    if (kept?.upTo === upTo && kept.after <= after) return kept.events.filter((one) => one.resourceVersion > after);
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

  async #load(after: number, upTo: number): Promise<readonly CacheEvent[] | undefined> {
    const events = await this.#read(after, upTo);
    if (events === undefined) this.#unavailable = after;
    else this.#kept = { after, upTo, events };
    this.#cancelExpiry?.();
    this.#cancelExpiry = this.#clock.after(CACHE_LIMITS.storeHistoryKeptMs, () => this.forget());
    return events;
  }
}
