import type { Clock } from '../../../io/interfaces.ts';
import { type ClockFaults, GOOD_CLOCK } from './orders.ts';

/** A clock that jumps and drifts on command. Its monotonic time never goes back, regardless of its rate. */
export class SkewedClock implements Clock {
  readonly #clock: Clock;
  #faults: ClockFaults = GOOD_CLOCK;
  #sinceMs: number;
  #thenMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#sinceMs = clock.nowMs();
    this.#thenMs = this.#sinceMs;
  }

  set faults(faults: ClockFaults) {
    this.#thenMs = this.nowMs();
    this.#sinceMs = this.#clock.nowMs();
    this.#faults = faults;
  }

  nowMs(): number {
    return this.#thenMs + (this.#clock.nowMs() - this.#sinceMs) * this.#faults.rate;
  }

  wallMs(): number {
    return this.#clock.wallMs() + this.#faults.wallOffsetMs;
  }

  turn(): Promise<void> {
    return this.#clock.turn();
  }

  after(delayMs: number, fire: () => void): () => void {
    return this.#clock.after(delayMs / this.#faults.rate, fire);
  }
}
