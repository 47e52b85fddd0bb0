import type { Clock } from '../io/interfaces.ts';
import { EMBED_LIMITS } from './limits.ts';
import { Timers } from './timers.ts';

/**
 * The time of a store that is to repeat what it did: it passes while calls wait for their answers, by the same step with
 * each turn of the event loop, and stands otherwise.
 */
export class StoreClock implements Clock {
  readonly #isNeeded: () => boolean;
  readonly #startMs: number;
  readonly #timers = new Timers();
  #nowMs = 0;
  #isPassing = false;

  /** `isNeeded`: whether a call waits. `startMs`: what the calendar says at first. */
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

  /** Lets time pass for as long as calls wait, or a short timer does: one that the work under way has set. */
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
    return this.#isNeeded() || firstMs - this.#nowMs <= EMBED_LIMITS.storeShortMs;
  }
}
