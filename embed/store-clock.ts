import type { Clock } from '../io/interfaces.ts';
import { EMBED_LIMITS } from './limits.ts';
import { Timers } from './timers.ts';

/**
 * A deterministic clock for the store. While calls are waiting for responses, it advances by a fixed step on each turn
 * of the event loop; otherwise it is frozen.
 */
export class StoreClock implements Clock {
  readonly #isNeeded: () => boolean;
  readonly #startMs: number;
  readonly #timers = new Timers();
  #nowMs = 0;
  #isPassing = false;
  #calls = 0;

  /** `isNeeded` reports whether a call is waiting. `startMs` is the initial wall-clock time. */
  constructor(isNeeded: () => boolean, startMs: number) {
    this.#isNeeded = isNeeded;
    this.#startMs = startMs;
  }

  nowMs(): number {
    return this.#nowMs;
  }

  wallMs(): number {
    return this.#startMs + Math.floor(this.#nowMs);
  }

  turn(): Promise<void> {
    return new Promise((resolve) => setImmediate(resolve));
  }

  after(delayMs: number, fire: () => void): () => void {
    const cancel = this.#timers.add(this.#nowMs + Math.max(0, delayMs), fire);
    this.go();
    return cancel;
  }

  /** Lets time pass in its usual steps until a call has ended, which may wait for timers of any length. */
  holdFor(call: Promise<unknown>): void {
    const ended = (): void => void this.#calls--;
    this.#calls++;
    call.then(ended, ended);
    this.go();
  }

  /** Advances time for as long as a call is waiting or a short timer of the work in progress is pending. */
  go(): void {
    if (this.#isPassing || !this.#mayPass()) return;
    this.#isPassing = true;
    const step = (): void => {
      this.#nowMs += EMBED_LIMITS.turnMs;
      this.#timers.fireUntil(this.#nowMs);
      this.#isPassing = this.#mayPass();
      if (this.#isPassing) setImmediate(step);
    };
    setImmediate(step);
  }

  #mayPass(): boolean {
    const { firstMs = Number.POSITIVE_INFINITY } = this.#timers;
    return this.#calls > 0 || this.#isNeeded() || firstMs - this.#nowMs <= EMBED_LIMITS.storeShortMs;
  }
}
