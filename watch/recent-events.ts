import { assert } from '../base/assert.ts';
import { EventRing } from './event-ring.ts';
import { type PreparedEvent, preparedEvent, sizeOfEvent, type WatchEvent } from './watch-event.ts';

/** Initial capacity in revisions, a power of two. It doubles when full. */
const FIRST_CAPACITY = 1024;

/** The events of consecutive revisions, in order and complete up to revision `through`. */
export interface RecentSlice {
  readonly events: readonly PreparedEvent[];
  readonly through: number;
}

/**
 * The events of the newest revisions, so that a watcher that is slightly behind needs no disk read. Invariant: it holds
 * revisions [firstRevision, lastRevision] without a gap, and may be empty (first = last + 1).
 */
export class RecentEvents {
  readonly #maxRevisions: number;
  readonly #maxBytes: number;
  #first: number;
  #bytes = 0;
  readonly #events = new EventRing();
  /** Rings indexed by revision: the number of its first event, and its size in bytes. */
  #starts: Float64Array;
  #sizes: number[];
  #last: number;

  constructor(lastRevision: number, limits: { readonly recentRevisions: number; readonly recentBytes: number }) {
    this.#first = lastRevision + 1;
    this.#last = lastRevision;
    this.#maxRevisions = limits.recentRevisions;
    this.#maxBytes = limits.recentBytes;
    this.#starts = new Float64Array(FIRST_CAPACITY);
    this.#sizes = new Array<number>(FIRST_CAPACITY).fill(0);
  }

  get firstRevision(): number {
    return this.#first;
  }

  get lastRevision(): number {
    return this.#last;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Adds the next revision and evicts the oldest while a limit is exceeded. The newest is always kept. */
  add(revision: number, events: readonly WatchEvent[]): void {
    assert(revision === this.#last + 1, 'revisions are published one after the other');
    if (revision - this.#first === this.#starts.length) this.#grow();
    this.#last = revision;
    let bytes = 0;
    const slot = this.#slotOf(revision);
    this.#starts[slot] = this.#events.end;
    for (const event of events) {
      bytes += sizeOfEvent(event);
      this.#events.add(event);
    }
    this.#sizes[slot] = bytes;
    this.#bytes += bytes;
    while (this.#isOverfull()) this.#dropFirst();
  }

  /** Returns up to `maxRevisions` revisions from `from`, about `maxBytes` at most; undefined if `from` was evicted. */
  slice(from: number, bounds: { readonly maxRevisions: number; readonly maxBytes: number }): RecentSlice | undefined {
    if (from < this.#first) return undefined;
    const events: PreparedEvent[] = [];
    const last = Math.min(this.lastRevision, from + bounds.maxRevisions - 1);
    let bytes = 0;
    let revision = from;
    for (; revision <= last && bytes < bounds.maxBytes; revision++) {
      for (let number = this.#startOf(revision); number < this.#startOf(revision + 1); number++)
        events.push(preparedEvent(revision, this.#events.at(number)));
      bytes += this.#sizes[this.#slotOf(revision)] as number;
    }
    return { events, through: revision - 1 };
  }

  #slotOf(revision: number): number {
    return revision & (this.#starts.length - 1);
  }

  /** Returns the number of the first event of a retained revision or of the next revision. */
  #startOf(revision: number): number {
    return revision > this.#last ? this.#events.end : (this.#starts[this.#slotOf(revision)] as number);
  }

  #isOverfull(): boolean {
    const count = this.#last - this.#first + 1;
    return count > 1 && (count > this.#maxRevisions || this.#bytes > this.#maxBytes);
  }

  #dropFirst(): void {
    this.#bytes -= this.#sizes[this.#slotOf(this.#first)] as number;
    this.#first++;
    this.#events.dropBefore(this.#startOf(this.#first));
  }

  #grow(): void {
    const starts = new Float64Array(2 * this.#starts.length);
    const sizes = new Array<number>(2 * this.#starts.length).fill(0);
    for (let revision = this.#first; revision <= this.#last; revision++) {
      const to = revision & (starts.length - 1);
      starts[to] = this.#startOf(revision);
      sizes[to] = this.#sizes[this.#slotOf(revision)] as number;
    }
    this.#starts = starts;
    this.#sizes = sizes;
  }
}
