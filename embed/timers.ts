import { Heap } from '../base/heap.ts';

interface Timer {
  readonly dueMs: number;
  readonly serial: number;
  readonly fire: () => void;
  heapIndex: number;
}

/** The timers of an externally driven clock, ordered by due time and then by creation. */
export class Timers {
  readonly #timers = new Heap<Timer>((a, b) => a.dueMs < b.dueMs || (a.dueMs === b.dueMs && a.serial < b.serial));
  #serial = 0;

  /** The due time of the earliest timer; undefined if there is none. */
  get firstMs(): number | undefined {
    return this.#timers.first?.dueMs;
  }

  /** Adds a timer and returns a function that cancels it. */
  add(dueMs: number, fire: () => void): () => void {
    const timer = { dueMs, serial: this.#serial++, fire, heapIndex: -1 };
    this.#timers.place(timer);
    return () => this.#timers.delete(timer);
  }

  /** Fires the timers that are due. Timers that they set wait for the next call, however short they are. */
  fireUntil(nowMs: number): void {
    const firstNew = this.#serial;
    for (let next = this.#timers.first; next !== undefined; next = this.#timers.first) {
      if (next.dueMs > nowMs || next.serial >= firstNew) break;
      this.#timers.delete(next);
      next.fire();
    }
  }
}
