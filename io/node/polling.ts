import { availableParallelism } from 'node:os';
import { performance } from 'node:perf_hooks';

export const POLLING_LIMITS = {
  /** The thread polls no longer than this for one message. */
  windowMs: 0.3,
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
  #credit = 0;
  /** The end of the window of the message that is expected. */
  #dueMs = Number.NEGATIVE_INFINITY;
  #isPolling = false;

  constructor(loop: EventLoop) {
    this.#loop = loop;
  }

  /** The message that was expected has come, and the next one is expected. */
  expect(): void {
    const { windowMs, maxCredit, missCost } = POLLING_LIMITS;
    const nowMs = this.#loop.nowMs();
    this.#credit = nowMs < this.#dueMs ? Math.min(this.#credit + 1, maxCredit) : Math.max(this.#credit - missCost, 0);
    this.#dueMs = nowMs + windowMs;
    if (!this.#isPolling) this.#poll();
  }

  readonly #poll = (): void => {
    this.#isPolling = this.#credit >= POLLING_LIMITS.missCost && this.#loop.nowMs() < this.#dueMs;
    if (this.#isPolling) this.#loop.nextTurn(this.#poll);
  };
}

/** `expect` for this thread. With one core it does nothing: the sender could not run meanwhile. */
export function pollingOfThisThread(): () => void {
  if (availableParallelism() < 2) return () => undefined;
  const polling = new Polling({ nowMs: () => performance.now(), nextTurn: (run) => void setImmediate(run) });
  return () => polling.expect();
}
