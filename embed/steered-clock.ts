import { setImmediate as turn } from 'node:timers/promises';
import type { Clock } from '../io/interfaces.ts';
import { EMBED_LIMITS } from './limits.ts';
import { Timers } from './timers.ts';

/** Node fires timers with a longer delay immediately. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

export interface SteeredClockOptions {
  /**
   * Resolves when the work that a timer triggered has finished. The clock waits for it before it moves on, to preserve
   * the order of events.
   */
  readonly settled: () => Promise<void>;
  /** Called with each call to another program, which `settled` must wait for. */
  readonly onCall: (call: Promise<unknown>) => void;
  /** Called when long-running work yields. */
  readonly onTurn: () => void;
  /**
   * If set, the clock is frozen at this Unix time in milliseconds, and moves only when it is advanced or has a short
   * timer. Otherwise it follows the system clock, and can still be advanced.
   */
  readonly standsAtMs?: number | undefined;
}

/** A clock that can be advanced. Timers that fall due in the skipped period fire in order. */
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

  /** Uses the same source as `nowMs`, so that both advance together. */
  wallMs(): number {
    return Math.floor((this.#options.standsAtMs ?? performance.timeOrigin) + this.nowMs());
  }

  turn(): Promise<void> {
    this.#options.onTurn();
    return turn();
  }

  holdFor(call: Promise<unknown>): void {
    this.#options.onCall(call);
  }

  after(delayMs: number, fire: () => void): () => void {
    const dueMs = this.nowMs() + Math.max(0, delayMs);
    const cancel = this.#timers.add(dueMs, fire);
    if (this.#timers.firstMs === dueMs) this.#arm();
    return () => {
      cancel();
      // The system timer would keep a stopped cluster in memory until it fires.
      if (this.#timers.firstMs === undefined) this.#cancelNext();
    };
  }

  /** Advances the clock by `ms`. Concurrent calls are serialized. */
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

  /** Waits for `work` and, if the clock is frozen, for the work that it triggers. */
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

  /** Fires the timers that are due at or before `endMs`, in order. */
  async #passUntil(endMs: () => number): Promise<void> {
    for (;;) {
      const { firstMs } = this.#timers;
      if (firstMs === undefined || firstMs > endMs()) return;
      this.#aheadMs += Math.max(0, firstMs - this.nowMs());
      this.#timers.fireUntil(this.nowMs());
      await this.#options.settled();
    }
  }

  /** Sets one system timer for this clock's earliest timer. */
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

  /** Fires short timers, which belong to work in progress, such as retry delays and batching. */
  async #passShort(): Promise<void> {
    await this.#options.settled();
    await this.#passUntil(() => this.#shortMs());
  }

  #shortMs(): number {
    return this.nowMs() + EMBED_LIMITS.shortMs;
  }
}
