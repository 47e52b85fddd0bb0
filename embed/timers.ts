interface Timer {
  readonly dueMs: number;
  readonly serial: number;
  readonly fire: () => void;
}

/** The timers of an externally driven clock, ordered by due time and then by creation. */
export class Timers {
  readonly #timers: Timer[] = [];
  #serial = 0;

  /** The due time of the earliest timer; undefined if there is none. */
  get firstMs(): number | undefined {
    return this.#timers[0]?.dueMs;
  }

  /** Adds a timer and returns a function that cancels it. */
  add(dueMs: number, fire: () => void): () => void {
    const timer = { dueMs, serial: this.#serial++, fire };
    const at = this.#timers.findLastIndex((other) => other.dueMs <= dueMs) + 1;
    this.#timers.splice(at, 0, timer);
    return () => {
      const found = this.#timers.indexOf(timer);
      if (found >= 0) this.#timers.splice(found, 1);
    };
  }

  /** Fires the timers that are due. Timers that they set wait for the next call, however short they are. */
  fireUntil(nowMs: number): void {
    const firstNew = this.#serial;
    for (let next = this.#timers[0]; next !== undefined; next = this.#timers[0]) {
      if (next.dueMs > nowMs || next.serial >= firstNew) break;
      this.#timers.shift();
      next.fire();
    }
  }
}
