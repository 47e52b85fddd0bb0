import type { Clock } from '../../io/interfaces.ts';

/** A wait with a deadline on the monotonic clock. */
export interface Expiring {
  readonly deadlineMs: number;
}

/**
 * The minimum delay for re-arming the timer. A delay below the clock's resolution could fire at the same time forever.
 */
const MIN_DELAY_MS = 1;

export interface ExpiryOptions<Wait extends Expiring> {
  readonly clock: Clock;
  /** Returns the unfinished waits. */
  readonly waits: () => Iterable<Wait>;
  /** Ends a wait whose deadline has passed. */
  readonly expire: (wait: Wait) => void;
}

/**
 * Expires waits at their deadlines, or up to a millisecond later, using one shared timer. Nearly all waits finish early
 * and then cost only a comparison. When the timer fires, it scans the few remaining waits and re-arms for the earliest.
 */
export class Expiry<Wait extends Expiring> {
  readonly #options: ExpiryOptions<Wait>;
  #armedMs = Number.POSITIVE_INFINITY;
  #cancelTimer: () => void = () => undefined;

  constructor(options: ExpiryOptions<Wait>) {
    this.#options = options;
  }

  /** Registers a new wait, which `waits` must return from now on. */
  began(wait: Wait): void {
    if (wait.deadlineMs < this.#armedMs) this.#arm(wait.deadlineMs);
  }

  /** Cancels the timer. */
  stop(): void {
    this.#cancelTimer();
    this.#armedMs = Number.POSITIVE_INFINITY;
  }

  #arm(atMs: number): void {
    const { clock } = this.#options;
    this.#cancelTimer();
    this.#armedMs = atMs;
    this.#cancelTimer = clock.after(Math.max(0, atMs - clock.nowMs()), () => this.#check());
  }

  #check(): void {
    const { clock, waits, expire } = this.#options;
    const nowMs = clock.nowMs();
    this.#armedMs = Number.POSITIVE_INFINITY;
    let nextMs = Number.POSITIVE_INFINITY;
    for (const wait of [...waits()]) {
      if (wait.deadlineMs <= nowMs) expire(wait);
      else nextMs = Math.min(nextMs, wait.deadlineMs);
    }
    if (nextMs < this.#armedMs) this.#arm(Math.max(nextMs, nowMs + MIN_DELAY_MS));
  }
}
