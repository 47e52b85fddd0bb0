import type { Pod } from '../../apiserver/api/core/pod.ts';
import { type Key, keyOf, keyText, textKey } from '../../apiserver/controller-api/watches.ts';
import type { Clock } from '../../io/interfaces.ts';
import { WORKLOAD_LIMITS } from '../limits.ts';

const LOWEST = Number.NEGATIVE_INFINITY;

/**
 * The Pods without a node. They are passed to `start` by priority, and in their order of arrival within one priority.
 * Pods that fit nowhere are parked until something changes. Source: pkg/scheduler/backend/queue.
 */
export class SchedulingQueue {
  readonly #clock: Clock;
  readonly #start: (key: Key) => void;
  /** The Pods that wait for an attempt, by priority. No set is empty. */
  readonly #levels = new Map<number, Set<string>>();
  /** The keys of `#levels`, in ascending order. */
  readonly #priorities: number[] = [];
  /** The Pods in an attempt. One that needs another attempt afterwards has its priority as the value. */
  readonly #started = new Map<string, number | undefined>();
  readonly #parked = new Map<string, number>();
  /** Pods below this priority wait for the pending wake-up, so that they do not take capacity that was just freed. */
  #heldBelow = LOWEST;
  #cancelWake: (() => void) | undefined;
  #isStarting = false;

  constructor(clock: Clock, start: (key: Key) => void) {
    this.#clock = clock;
    this.#start = start;
  }

  /** Requests an attempt for each Pod. */
  push(pods: readonly Pod[]): void {
    for (const pod of pods) this.#enqueue(keyText(keyOf(pod)), pod.spec.priority ?? 0);
    this.#startNext();
  }

  /** Keeps a Pod until the next wake-up. */
  park(pod: Pod): void {
    this.#parked.set(keyText(keyOf(pod)), pod.spec.priority ?? 0);
  }

  unpark(key: Key): void {
    this.#parked.delete(keyText(key));
  }

  /** Called when an attempt has ended, whatever its result. */
  finish(key: Key): void {
    const text = keyText(key);
    const priority = this.#started.get(text);
    this.#started.delete(text);
    if (priority !== undefined) this.#enqueue(text, priority);
    this.#startNext();
  }

  /** Retries the parked Pods of one namespace, or of all. */
  wake(namespace?: string): void {
    for (const [text, priority] of this.#parked)
      if (namespace === undefined || text.startsWith(`${namespace}/`)) this.#enqueue(text, priority);
    this.#startNext();
  }

  /** Retries all parked Pods shortly, so that changes that arrive together cause one attempt. */
  wakeSoon({ isFreed }: { readonly isFreed: boolean }): void {
    if (this.#parked.size === 0) return;
    if (isFreed && this.#heldBelow === LOWEST)
      for (const priority of this.#parked.values()) this.#heldBelow = Math.max(this.#heldBelow, priority);
    this.#cancelWake ??= this.#clock.after(WORKLOAD_LIMITS.waitingPodsMs, () => {
      this.#cancelWake = undefined;
      this.#heldBelow = LOWEST;
      this.wake();
    });
  }

  close(): void {
    this.#cancelWake?.();
  }

  #enqueue(text: string, priority: number): void {
    this.#parked.delete(text);
    const level = this.#levels.get(priority);
    if (this.#started.has(text)) this.#started.set(text, priority);
    else if (level !== undefined) level.add(text);
    else {
      this.#levels.set(priority, new Set([text]));
      this.#priorities.splice(this.#priorities.findLastIndex((other) => other < priority) + 1, 0, priority);
    }
  }

  #startNext(): void {
    if (this.#isStarting) return;
    this.#isStarting = true;
    while (this.#started.size < WORKLOAD_LIMITS.bindingsAtOnce) {
      const priority = this.#priorities.at(-1) ?? LOWEST;
      const level = this.#levels.get(priority);
      const [text] = level ?? [];
      if (level === undefined || text === undefined || priority < this.#heldBelow) break;
      level.delete(text);
      if (level.size === 0) this.#levels.delete(this.#priorities.pop() ?? LOWEST);
      this.#started.set(text, undefined);
      this.#start(textKey(text));
    }
    this.#isStarting = false;
  }
}
