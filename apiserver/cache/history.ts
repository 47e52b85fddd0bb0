import type { Clock } from '../../io/interfaces.ts';
import { type EventLog, firstAfter } from './event-index.ts';
import { CACHE_LIMITS } from './limits.ts';
import { heldBy } from './summary.ts';
import type { CacheEvent } from './types.ts';

/** The memory for the histories of one server's caches. The largest history drops events when it is used up. */
export class HistoryBudget {
  readonly clock: Clock;
  readonly maxBytes: number;
  readonly #histories = new Set<History>();
  #usedBytes = 0;

  /** `limitBytes` is the server's memory limit. */
  constructor(clock: Clock, limitBytes: number = Number.POSITIVE_INFINITY) {
    this.clock = clock;
    this.maxBytes = Math.min(CACHE_LIMITS.maxHistoriesBytes, CACHE_LIMITS.historiesShare * limitBytes);
  }

  /** Called when the size of a history has changed. */
  count(history: History, sizeBytes: number): void {
    this.#usedBytes += sizeBytes;
    if (history.sizeBytes === 0) this.#histories.delete(history);
    else this.#histories.add(history);
  }

  enforce(): void {
    while (this.#usedBytes > this.maxBytes) {
      let largest: History | undefined;
      for (const history of this.#histories) if (history.sizeBytes > (largest?.sizeBytes ?? 0)) largest = history;
      largest?.dropOldest({ isFull: true });
    }
  }
}

/**
 * The recent events of a resource, oldest first. Invariant: it contains every event after `start`, and revisions never
 * decrease.
 */
export class History {
  readonly #budget: HistoryBudget;
  readonly #maxBytes: number;
  #events: CacheEvent[] = [];
  #times: number[] = [];
  /** Events before this index are already dropped. The arrays are compacted when those are an eighth of the rest. */
  #head = 0;
  #droppedBytes = 0;
  #sizeBytes = 0;
  #start = 0;
  #isFull = false;
  #cancelSweep: (() => void) | undefined;

  constructor(budget: HistoryBudget, maxBytes: number = CACHE_LIMITS.maxHistoryBytes) {
    this.#maxBytes = maxBytes;
    this.#budget = budget;
  }

  get start(): number {
    return this.#start;
  }

  /** The size of the states that its events keep in memory. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Reports whether the last event was dropped for lack of space, rather than for its age. */
  get isFull(): boolean {
    return this.#isFull;
  }

  /** The events after `start`, which may be preceded by some that are already dropped. */
  get log(): EventLog {
    return this.#events;
  }

  /** Forgets all events. Those up to and including the revision `start` are unknown. */
  restart(start: number): void {
    this.#cancelSweep?.();
    this.#cancelSweep = undefined;
    this.#head = this.#events.length;
    this.#compact();
    this.#count(-this.#sizeBytes);
    this.#start = start;
    this.#isFull = false;
  }

  push(event: CacheEvent, nowMs: number): void {
    this.#events.push(event);
    this.#times.push(nowMs);
    this.#count(sizeOf(event));
    this.#trim(nowMs);
    this.#budget.enforce();
  }

  /** Events after `revision`; undefined when some of them are gone. */
  since(revision: number): readonly CacheEvent[] | undefined {
    if (revision < this.#start) return undefined;
    return this.#events.slice(firstAfter(this.#events, revision));
  }

  /** Returns the length of `since`. */
  countSince(revision: number): number | undefined {
    return revision < this.#start ? undefined : this.#events.length - firstAfter(this.#events, revision);
  }

  dropOldest({ isFull }: { readonly isFull: boolean }): void {
    const dropped = this.#events[this.#head++] as CacheEvent;
    this.#isFull = isFull;
    this.#start = dropped.resourceVersion;
    this.#droppedBytes += sizeOf(dropped);
    this.#count(-sizeOf(dropped));
    if (this.#droppedBytes > Math.max(CACHE_LIMITS.minHistoryBytes, this.#sizeBytes) / 8) this.#compact();
  }

  #trim(nowMs: number): void {
    const { historyWindowMs, maxHistoryEvents, minHistoryEvents, minHistoryBytes } = CACHE_LIMITS;
    for (;;) {
      const count = this.#events.length - this.#head;
      const isFull = count > maxHistoryEvents || this.#sizeBytes > this.#maxBytes;
      const exceedsMinimum = count > minHistoryEvents || this.#sizeBytes > minHistoryBytes;
      if (!isFull && !(exceedsMinimum && (this.#times[this.#head] as number) < nowMs - historyWindowMs)) break;
      this.dropOldest({ isFull });
    }
    if (this.#sizeBytes <= minHistoryBytes) return;
    // Otherwise the last objects that were deleted would stay until the next event.
    const { clock } = this.#budget;
    this.#cancelSweep ??= clock.after(CACHE_LIMITS.historySweepMs, () => {
      this.#cancelSweep = undefined;
      this.#trim(clock.nowMs());
    });
  }

  #count(sizeBytes: number): void {
    this.#sizeBytes += sizeBytes;
    this.#budget.count(this, sizeBytes);
  }

  #compact(): void {
    this.#events = this.#events.slice(this.#head);
    this.#times = this.#times.slice(this.#head);
    this.#head = 0;
    this.#droppedBytes = 0;
  }
}

/** Returns the memory that an event adds to a history. */
export const sizeOf = ({ object, previous }: CacheEvent): number => Math.max(heldBy(object), heldBy(previous));
