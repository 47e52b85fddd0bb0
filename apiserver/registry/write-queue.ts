import { Cancellation, type CancelSignal, whenAborted } from '../../base/cancel.ts';
import type { Clock } from '../../io/interfaces.ts';
import { sleep } from '../../io/timers.ts';
import { requestTimedOut } from '../errors.ts';
import { REGISTRY_LIMITS } from './limits.ts';

/**
 * Lets the writes that have lost a race for a key repeat one at a time, so that n writers need about 2n attempts and not
 * n²/2. The order only saves work: the store's transaction still decides, also between servers. An entry belongs to a
 * request in flight and ends with it.
 */
export class WriteQueue {
  readonly #clock: Clock;
  /** The waiting writes of each key at which some write has its turn. */
  readonly #lines = new Map<string, Set<Cancellation>>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Calls `attempt` in the key's turn until it returns a result. `hasWaited` is true if other writes have had their turn
   * since the last attempt. Errors: ApiError 504, and those of `attempt`.
   */
  async repeat<T>(
    key: string,
    attempt: (hasWaited: boolean) => Promise<T | undefined>,
    signal?: CancelSignal,
  ): Promise<T> {
    const endMs = this.#clock.nowMs() + REGISTRY_LIMITS.contendedWriteMs;
    const job = this.#clock.job?.();
    const line = this.#lines.get(key);
    if (line === undefined) this.#lines.set(key, new Set());
    else await this.#wait(line, signal);
    const turn = new Cancellation();
    whenAborted(turn, () => this.#next(key));
    // A write may hang in a webhook, which may even be writing to the same object.
    const cancel = this.#clock.after(REGISTRY_LIMITS.writeTurnMs, () => turn.abort());
    try {
      if (job?.isRunning === false) await job.nextSlice();
      for (let hasWaited = line !== undefined; ; hasWaited = false) {
        const result = await attempt(hasWaited);
        if (result !== undefined) return result;
        if (signal?.aborted || this.#clock.nowMs() >= endMs) throw requestTimedOut();
      }
    } finally {
      cancel();
      turn.abort();
    }
  }

  async #wait(line: Set<Cancellation>, signal: CancelSignal | undefined): Promise<void> {
    const waiter = new Cancellation();
    const wake = (): void => waiter.abort();
    line.add(waiter);
    if (signal !== undefined) whenAborted(signal, wake);
    await sleep(this.#clock, REGISTRY_LIMITS.contendedWriteMs, waiter);
    signal?.removeEventListener('abort', wake);
    if (line.delete(waiter)) throw requestTimedOut();
  }

  #next(key: string): void {
    const line = this.#lines.get(key);
    const [first] = line ?? [];
    if (first === undefined) this.#lines.delete(key);
    else line?.delete(first);
    first?.abort();
  }
}
