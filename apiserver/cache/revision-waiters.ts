import { Heap } from '../../base/heap.ts';
import type { Clock } from '../../io/interfaces.ts';

interface Waiter {
  readonly revision: number;
  readonly serial: number;
  readonly end: (isReached: boolean) => void;
  heapIndex: number;
}

/** The readers that wait for a cache to reach a revision. */
export class RevisionWaiters {
  readonly #clock: Clock;
  readonly #waiters = new Heap<Waiter>(
    (a, b) => a.revision < b.revision || (a.revision === b.revision && a.serial < b.serial),
  );
  #serial = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isEmpty(): boolean {
    return this.#waiters.size === 0;
  }

  /** Waits for a revision, and reports whether it arrived in time. */
  wait(revision: number, timeoutMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (isReached: boolean): void => {
        cancel();
        this.#waiters.delete(waiter);
        resolve(isReached);
      };
      const waiter: Waiter = { revision, serial: this.#serial++, end, heapIndex: -1 };
      const cancel = this.#clock.after(timeoutMs, () => end(false));
      this.#waiters.place(waiter);
    });
  }

  /** Ends the waits for this revision and earlier ones. */
  reach(revision: number): void {
    for (let next = this.#waiters.first; next !== undefined && next.revision <= revision; next = this.#waiters.first)
      next.end(true);
  }

  failAll(): void {
    for (let next = this.#waiters.first; next !== undefined; next = this.#waiters.first) next.end(false);
  }
}
