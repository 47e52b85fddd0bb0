import { setImmediate as turn } from 'node:timers/promises';
import type { Clock } from '../io/interfaces.ts';
import { EMBED_LIMITS } from './limits.ts';
import { Timers } from './timers.ts';

/** Node fires timers above this bound at once. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

export interface SteeredClockOptions {
  /**
   * Resolves when the work that a timer began has ended: it is waited for before the next moment comes, so that things
   * follow each other as they would.
   */
  readonly settled: () => Promise<void>;
  /** Called when work is interrupted to let other work go on first. */
  readonly onTurn: () => void;
  /**
   * The clock stands at this moment and goes forward only when it is told to, or has a short timer: milliseconds since
   * 1970. Undefined: it is the machine's clock, which can be put forward.
   */
  readonly standsAtMs?: number | undefined;
}

/** A clock that can be put forward: whatever was to happen meanwhile happens then, in its order. */
export class SteeredClock implements Clock {
  readonly #options: SteeredClockOptions;
  readonly #timers = new Timers();
  #aheadMs = 0;
  #cancelNext: () => void = () => undefined;
  #last: Promise<void> = Promise.resolve();
  #isSettling = false;

  constructor(options: SteeredClockOptions) {
    this.#options = options;
  }

  nowMs(): number {
    return this.#options.standsAtMs === undefined ? performance.now() + this.#aheadMs : this.#aheadMs;
  }

  /** From the same source as `nowMs`, so that both go forward alike. */
  wallMs(): number {
    return Math.floor((this.#options.standsAtMs ?? performance.timeOrigin) + this.nowMs());
  }

  turn(): Promise<void> {
    this.#options.onTurn();
    return turn();
  }

  after(delayMs: number, fire: () => void): () => void {
    const dueMs = this.nowMs() + Math.max(0, delayMs);
    const cancel = this.#timers.add(dueMs, fire);
    if (this.#timers.firstMs === dueMs) this.#arm();
    return cancel;
  }

  /** Puts the clock forward by `ms`. One call at a time; more wait for each other. */
  advance(ms: number): Promise<void> {
    return this.#next(async () => {
      const endMs = this.nowMs() + ms;
      await this.#options.settled();
      await this.#passUntil(() => endMs);
      this.#aheadMs += Math.max(0, endMs - this.nowMs());
      if (this.#options.standsAtMs === undefined) this.#arm();
      else await this.#passShort();
    });
  }

  /** Waits for `work`, and with a clock that stands for what follows from it. */
  async during<T>(work: Promise<T>): Promise<T> {
    const result = await work;
    if (this.#options.standsAtMs !== undefined) await this.#next(() => this.#passShort());
    return result;
  }

  #next(work: () => Promise<void>): Promise<void> {
    const next = this.#last.then(work);
    this.#last = next.catch(() => undefined);
    return next;
  }

  /** Goes from timer to timer, as long as the next one is due at `endMs` or before. */
  async #passUntil(endMs: () => number): Promise<void> {
    for (;;) {
      const { firstMs } = this.#timers;
      if (firstMs === undefined || firstMs > endMs()) return;
      this.#aheadMs += Math.max(0, firstMs - this.nowMs());
      this.#timers.fireUntil(this.nowMs());
      await this.#options.settled();
    }
  }

  /** One timer of the machine's waits for the first of ours. */
  #arm(): void {
    if (this.#options.standsAtMs !== undefined) {
      this.#settleSoon();
      return;
    }
    this.#cancelNext();
    const { firstMs } = this.#timers;
    if (firstMs === undefined) return;
    const delayMs = Math.ceil(Math.min(Math.max(0, firstMs - this.nowMs()), LONGEST_TIMER_MS));
    const timer = setTimeout(() => {
      this.#timers.fireUntil(this.nowMs());
      this.#arm();
    }, delayMs);
    timer.unref();
    this.#cancelNext = () => clearTimeout(timer);
  }

  /** Fires short timers soon, without a call. */
  #settleSoon(): void {
    if (this.#isSettling || (this.#timers.firstMs ?? Number.POSITIVE_INFINITY) > this.#shortMs()) return;
    this.#isSettling = true;
    void this.#next(async () => {
      await this.#passShort();
      this.#isSettling = false;
    });
  }

  /** Short timers belong to work that has begun: pauses before a retry, changes that are gathered. */
  async #passShort(): Promise<void> {
    await this.#options.settled();
    await this.#passUntil(() => this.#shortMs());
  }

  #shortMs(): number {
    return this.nowMs() + EMBED_LIMITS.shortMs;
  }
}
