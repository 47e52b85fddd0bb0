import { backoffMs } from '../../base/backoff.ts';
import { FairQueue } from '../../base/fair-queue.ts';
import type { Clock } from '../../io/interfaces.ts';
import { Pacer } from '../../io/pacer.ts';
import { CONTROLLER_LIMITS, RETRY_BACKOFF } from './limits.ts';
import type { QueueCounts } from './queue-metrics.ts';

/**
 * A queue of keys to reconcile. A key is queued once however often it is added, is never processed concurrently, is
 * processed again if it was added during processing, and is retried with backoff on failure. Its size is bounded by the
 * number of distinct keys. A long queue is processed in slices, also if the work never waits.
 *
 * Namespaces take turns, and one without work in progress may exceed the concurrency by one key, unless that is 1. A
 * webhook that hangs for one namespace therefore does not delay the others.
 */
export class WorkQueue {
  readonly #work: (key: string) => Promise<void>;
  readonly #onFailure: (key: string, error: unknown) => void;
  readonly #concurrency: number;
  readonly #counts: QueueCounts | undefined;
  readonly #namespaceOf: (key: string) => string;
  readonly #waiting: FairQueue<string>;
  /** The keys that existed at the start. They take turns with the others, so that a change need not wait for all. */
  readonly #existing: FairQueue<string>;
  readonly #active = new Set<string>();
  /** The number of active keys of each namespace that has any. */
  readonly #activeIn = new Map<string, number>();
  /** How many times in a row a key was added again while it was active. */
  readonly #repeats = new Map<string, number>();
  /** Active keys that were added again. */
  readonly #repeated = new Set<string>();
  readonly #pacer: Pacer;
  #isPaused = false;
  /** Number of keys that have finished since the queue was last empty or paused. */
  #streak = 0;
  #prefersExisting = true;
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
      readonly namespaceOf?: (key: string) => string;
      readonly counts?: QueueCounts | undefined;
      readonly clock: Clock;
    },
  ) {
    this.#work = work;
    this.#namespaceOf = options.namespaceOf ?? (() => '');
    this.#waiting = new FairQueue(this.#namespaceOf);
    this.#existing = new FairQueue(this.#namespaceOf);
    this.#onFailure = options.onFailure;
    this.#concurrency = options.concurrency ?? CONTROLLER_LIMITS.concurrency;
    this.#counts = options.counts;
    this.#clock = options.clock;
    this.#pacer = new Pacer(options.clock);
  }

  add(key: string): void {
    if (this.#closed) return;
    if (!this.#existing.delete(key) && !this.#waiting.has(key) && !this.#repeated.has(key)) this.#counts?.added(key);
    (this.#active.has(key) ? this.#repeated : this.#waiting).add(key);
    if (!this.#isPaused) this.#pump();
  }

  /** Adds the keys of existing objects, unless a change has added them already. */
  addExisting(keys: Iterable<string>): void {
    if (this.#closed) return;
    for (const key of keys) {
      if (this.#active.has(key) || this.#waiting.has(key) || this.#existing.has(key)) continue;
      this.#counts?.added(key);
      this.#existing.add(key);
    }
    if (!this.#isPaused) this.#pump();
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

  /** Adds all keys that wait for a delay. */
  addDelayed(): void {
    for (const key of [...this.#timers.keys()]) this.add(key);
  }

  /** Cancels a long delay of a key if `isObsolete` agrees. Short delays expire by themselves. */
  dropDelay(key: string, isObsolete: () => boolean): void {
    const waiting = this.#timers.get(key);
    if (waiting === undefined || waiting.dueMs - this.#clock.nowMs() <= CONTROLLER_LIMITS.longestRetryMs) return;
    if (!isObsolete()) return;
    waiting.cancel();
    this.#timers.delete(key);
  }

  /** Stops accepting keys, and resolves when the work in progress has finished. */
  async close(): Promise<void> {
    this.#closed = true;
    for (const keys of [this.#waiting, this.#existing, this.#repeated]) keys.clear();
    this.#counts?.cleared();
    for (const { cancel } of this.#timers.values()) cancel();
    this.#timers.clear();
    if (this.#active.size > 0) await new Promise<void>((resolve) => this.#idle.push(resolve));
  }

  #pump(): void {
    const spare = this.#concurrency === 1 ? 0 : CONTROLLER_LIMITS.spareConcurrency;
    const mayStart = (namespace: string): boolean =>
      this.#active.size < this.#concurrency || !this.#activeIn.has(namespace);
    while (this.#active.size < this.#concurrency + spare) {
      const [first, second] = this.#prefersExisting ? [this.#existing, this.#waiting] : [this.#waiting, this.#existing];
      const key = first.take(mayStart) ?? second.take(mayStart);
      if (key === undefined) return;
      this.#prefersExisting = !this.#prefersExisting;
      this.#active.add(key);
      this.#countActive(key, 1);
      this.#counts?.started(key);
      void this.#run(key);
    }
  }

  #countActive(key: string, change: number): void {
    const namespace = this.#namespaceOf(key);
    const count = (this.#activeIn.get(namespace) ?? 0) + change;
    if (count === 0) this.#activeIn.delete(namespace);
    else this.#activeIn.set(namespace, count);
  }

  /** Slows down a key that never settles, as when a webhook undoes each of its writes. */
  #repeat(key: string): void {
    const count = (this.#repeats.get(key) ?? 0) + 1;
    this.#repeats.set(key, count);
    if (count < CONTROLLER_LIMITS.promptRepeats) this.#waiting.add(key);
    else this.addAfter(key, CONTROLLER_LIMITS.slowRepeatMs);
  }

  #continue(): void {
    if (this.#isPaused || (this.#waiting.isEmpty && this.#existing.isEmpty)) {
      this.#streak = 0;
      return;
    }
    if (++this.#streak < CONTROLLER_LIMITS.keysWithoutPause || !this.#pacer.isDue()) {
      this.#pump();
      return;
    }
    this.#isPaused = true;
    this.#streak = 0;
    void this.#pacer.pause().then(() => {
      this.#isPaused = false;
      this.#pump();
    });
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
      if (!this.#closed) this.#onFailure(key, error);
      this.addAfter(key, backoffMs(failures - 1, RETRY_BACKOFF));
    }
    this.#active.delete(key);
    this.#countActive(key, -1);
    this.#counts?.ended(key, hasFailed);
    if (this.#repeated.delete(key)) this.#repeat(key);
    else this.#repeats.delete(key);
    if (!this.#closed) this.#continue();
    else if (this.#active.size === 0) for (const resolve of this.#idle.splice(0)) resolve();
  }
}
