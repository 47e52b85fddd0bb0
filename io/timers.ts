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

/** The pause of a loop, which an event can end early. */
export class Pause {
  readonly #clock: Clock;
  readonly #signal: CancelSignal;
  #current: { readonly end: () => void; endMs: number; cancel: () => void } | undefined;

  /** `signal` ends the current pause and all later ones. */
  constructor(clock: Clock, signal: CancelSignal) {
    this.#clock = clock;
    this.#signal = signal;
    signal.addEventListener('abort', () => this.#current?.end(), { once: true });
  }

  /** Resolves after `delayMs`. Calls must not overlap. */
  wait(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      if (this.#signal.aborted) return resolve();
      const end = (): void => {
        this.#current?.cancel();
        this.#current = undefined;
        resolve();
      };
      this.#current = { end, endMs: this.#clock.nowMs() + delayMs, cancel: this.#clock.after(delayMs, end) };
    });
  }

  /** Ends the current pause, if there is one, within `delayMs`. */
  shorten(delayMs: number): void {
    const current = this.#current;
    const endMs = this.#clock.nowMs() + delayMs;
    if (current === undefined || current.endMs <= endMs) return;
    current.cancel();
    current.endMs = endMs;
    current.cancel = this.#clock.after(delayMs, current.end);
  }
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
