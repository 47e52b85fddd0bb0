import type { CancelSignal } from '../base/cancel.ts';
import type { Clock } from './interfaces.ts';

/** Resolves after `delayMs`, or as soon as `signal` aborts. */
export function sleep(clock: Pick<Clock, 'after'>, delayMs: number, signal?: CancelSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted === true) {
      resolve();
      return;
    }
    const done = (): void => {
      cancel();
      signal?.removeEventListener('abort', done);
      resolve();
    };
    const cancel = clock.after(delayMs, done);
    signal?.addEventListener('abort', done, { once: true });
  });
}

export function untilAborted(signal: CancelSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
}

/** Calls `run` every `intervalMs` until the returned function is called. */
export function every(clock: Clock, intervalMs: number, run: () => void): () => void {
  let cancel = (): void => undefined;
  const arm = (): void => {
    cancel = clock.after(intervalMs, () => {
      arm();
      run();
    });
  };
  arm();
  return () => cancel();
}

/** Runs any number of periodic tasks on one timer, so that an idle process wakes once for all of them. */
export class Ticker {
  readonly #clock: Clock;
  readonly #intervalMs: number;
  readonly #tasks = new Set<() => void>();
  #stop = (): void => undefined;

  constructor(clock: Clock, intervalMs: number) {
    this.#clock = clock;
    this.#intervalMs = intervalMs;
  }

  /** Calls `task` at each tick until the returned function is called. Without tasks there is no timer. */
  add(task: () => void): () => void {
    if (this.#tasks.size === 0)
      this.#stop = every(this.#clock, this.#intervalMs, () => {
        for (const run of this.#tasks) run();
      });
    this.#tasks.add(task);
    return () => {
      if (this.#tasks.delete(task) && this.#tasks.size === 0) this.#stop();
    };
  }
}
