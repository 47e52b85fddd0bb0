import { availableParallelism } from 'node:os';
import { performance } from 'node:perf_hooks';

/** The window is the longest time for which a thread polls for one message. */
export const POLLING_LIMITS = {
  usualWindowMs: 0.3,
  maxWindowMs: 1000,
  /** Each message that came within the window earns one credit, up to this. */
  maxCredit: 32,
  /** What a later one costs. The thread polls while it could pay for one. */
  missCost: 4,
} as const;

/** What polling needs of an event loop. */
export interface EventLoop {
  nowMs(): number;
  /** Calls back in the next turn, without sleeping before it. */
  nextTurn(run: () => void): void;
}

/**
 * Keeps a thread awake for a message that is about to come, as long as such messages do come at once. To wake a core
 * that sleeps takes longer than to answer a read. Why, at what price: docs/decisions/polling.md.
 */
export class Polling {
  readonly #loop: EventLoop;
  readonly #windowMs: number;
  #credit = 0;
  /** The end of the window of the message that is expected. */
  #dueMs = Number.NEGATIVE_INFINITY;
  #isPolling = false;
  #sinceMs = 0;
  #endedMs = 0;

  constructor(loop: EventLoop, windowMs: number) {
    this.#loop = loop;
    this.#windowMs = windowMs;
  }

  /** For how long the thread has been kept awake in all, including the work that it did meanwhile. */
  get awakeMs(): number {
    return this.#endedMs + (this.#isPolling ? this.#loop.nowMs() - this.#sinceMs : 0);
  }

  /** The message that was expected has come, and the next one is expected. */
  expect(): void {
    const { maxCredit, missCost } = POLLING_LIMITS;
    const nowMs = this.#loop.nowMs();
    this.#credit = nowMs < this.#dueMs ? Math.min(this.#credit + 1, maxCredit) : Math.max(this.#credit - missCost, 0);
    this.#dueMs = nowMs + this.#windowMs;
    if (this.#isPolling || this.#credit < missCost) return;
    this.#isPolling = true;
    this.#sinceMs = nowMs;
    this.#loop.nextTurn(this.#poll);
  }

  readonly #poll = (): void => {
    const nowMs = this.#loop.nowMs();
    this.#isPolling = this.#credit >= POLLING_LIMITS.missCost && nowMs < this.#dueMs;
    if (this.#isPolling) this.#loop.nextTurn(this.#poll);
    else this.#endedMs += nowMs - this.#sinceMs;
  };
}

/** With a window of 0 the thread never polls. Nor does it with one core, where the sender could not run meanwhile. */
export function pollingOfThisThread(windowMs: number): Polling {
  const loop: EventLoop = { nowMs: () => performance.now(), nextTurn: (run) => void setImmediate(run) };
  return new Polling(loop, availableParallelism() < 2 ? 0 : windowMs);
}
