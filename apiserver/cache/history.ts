import { type EventLog, firstAfter } from './event-index.ts';
import { CACHE_LIMITS } from './limits.ts';
import type { CacheEvent } from './types.ts';

/**
 * The recent events of a resource, oldest first. Invariant: it contains every event after `start`, and revisions never
 * decrease.
 */
export class History {
  #events: CacheEvent[] = [];
  #times: number[] = [];
  /** Events before this index are already dropped. The arrays are compacted when an eighth of their entries are. */
  #head = 0;
  #bytes = 0;
  #start: number;
  #isFull = false;

  /** Events up to and including the revision `start` are unknown. */
  constructor(start: number) {
    this.#start = start;
  }

  get start(): number {
    return this.#start;
  }

  /** Reports whether the last event was dropped for lack of space, rather than for its age. */
  get isFull(): boolean {
    return this.#isFull;
  }

  /** The events after `start`, which may be preceded by some that are already dropped. */
  get log(): EventLog {
    return this.#events;
  }

  push(event: CacheEvent, nowMs: number): void {
    this.#events.push(event);
    this.#times.push(nowMs);
    this.#bytes += event.object.sizeBytes;
    this.#trim(nowMs);
  }

  /** Events after `revision`; undefined when some of them are gone. */
  since(revision: number): readonly CacheEvent[] | undefined {
    if (revision < this.#start) return undefined;
    return this.#events.slice(firstAfter(this.#events, revision));
  }

  #trim(nowMs: number): void {
    const oldestMs = nowMs - CACHE_LIMITS.historyWindowMs;
    for (;;) {
      const count = this.#events.length - this.#head;
      const tooMany = count > CACHE_LIMITS.maxHistoryEvents || this.#bytes > CACHE_LIMITS.maxHistoryBytes;
      const tooOld = count > CACHE_LIMITS.minHistoryEvents && (this.#times[this.#head] as number) < oldestMs;
      if (count <= 1 || !(tooMany || tooOld)) break;
      const dropped = this.#events[this.#head] as CacheEvent;
      this.#isFull = tooMany;
      this.#start = dropped.resourceVersion;
      this.#bytes -= dropped.object.sizeBytes;
      this.#head++;
    }
    if (this.#head > 1024 && this.#head > this.#events.length / 8) {
      this.#events = this.#events.slice(this.#head);
      this.#times = this.#times.slice(this.#head);
      this.#head = 0;
    }
  }
}
