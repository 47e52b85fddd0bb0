import type { Clock } from '../../io/interfaces.ts';
import { CONTROLLER_LIMITS } from './limits.ts';
import type { QueueCounts } from './queue-metrics.ts';

/**
 * A queue of keys to reconcile. A key is queued once however often it is added, is never processed concurrently, is
 * processed again if it was added during processing, and is retried with backoff on failure. Its size is bounded by the
 * number of distinct keys.
 */
export class WorkQueue {
  readonly #work: (key: string) => Promise<void>;
  readonly #onFailure: (key: string, error: unknown) => void;
  readonly #concurrency: number;
  readonly #counts: QueueCounts | undefined;
  readonly #waiting = new Set<string>();
  readonly #active = new Set<string>();
  readonly #failures = new Map<string, number>();
  readonly #clock: Clock;
  readonly #timers = new Map<string, { readonly dueMs: number; readonly cancel: () => void }>();
  #closed = false;
  #idle: (() => void)[] = [];

  constructor(
    work: (key: string) => Promise<void>,
    options: {
      readonly onFailure: (key: string, error: unknown) => void;
      readonly concurrency?: number;
      readonly counts?: QueueCounts | undefined;
      readonly clock: Clock;
    },
  ) {
    this.#work = work;
    this.#onFailure = options.onFailure;
    this.#concurrency = options.concurrency ?? CONTROLLER_LIMITS.concurrency;
    this.#counts = options.counts;
    this.#clock = options.clock;
  }

  add(key: string): void {
    if (this.#closed) return;
    if (!this.#waiting.has(key)) this.#counts?.added(key);
    this.#waiting.add(key);
    this.#pump();
  }

  /** Adds the key after a while, or earlier when it is due earlier already. */
  addAfter(key: string, delayMs: number): void {
    if (this.#closed) return;
    const dueMs = this.#clock.nowMs() + delayMs;
    const waiting = this.#timers.get(key);
    if (waiting !== undefined) {
      if (waiting.dueMs <= dueMs) return;
      waiting.cancel();
    }
    const cancel = this.#clock.after(delayMs, () => {
      this.#timers.delete(key);
      this.add(key);
    });
    this.#timers.set(key, { dueMs, cancel });
  }

  /** Stops accepting keys, and resolves when the work in progress has finished. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#waiting.clear();
    this.#counts?.cleared();
    for (const { cancel } of this.#timers.values()) cancel();
    this.#timers.clear();
    if (this.#active.size > 0) await new Promise<void>((resolve) => this.#idle.push(resolve));
  }

  #pump(): void {
    for (const key of this.#waiting) {
      if (this.#active.size >= this.#concurrency) return;
      if (this.#active.has(key)) continue;
      this.#waiting.delete(key);
      this.#active.add(key);
      this.#counts?.started(key);
      void this.#run(key);
    }
  }

  async #run(key: string): Promise<void> {
    let hasFailed = false;
    try {
      await this.#work(key);
      this.#failures.delete(key);
    } catch (error) {
      hasFailed = true;
      const failures = (this.#failures.get(key) ?? 0) + 1;
      this.#failures.set(key, failures);
      const pause = CONTROLLER_LIMITS.firstRetryMs * 2 ** Math.min(failures - 1, 20);
      if (!this.#closed) this.#onFailure(key, error);
      this.addAfter(key, Math.min(pause, CONTROLLER_LIMITS.longestRetryMs));
    }
    this.#active.delete(key);
    this.#counts?.ended(key, hasFailed);
    if (!this.#closed) this.#pump();
    else if (this.#active.size === 0) for (const resolve of this.#idle.splice(0)) resolve();
  }
}
