import { backoffMs } from '../../../base/backoff.ts';

const LIMITS = { firstMs: 1_000, longestMs: 15 * 60_000 };

/** Slows down the replacement of daemon Pods that keep failing on a node, such as those that its kubelet rejects. */
export class ReplacementBackoff {
  /** In the order of their last replacement. */
  readonly #pauses = new Map<string, { readonly sinceMs: number; readonly retries: number }>();

  /** Returns the time until the next replacement for a key. With 0, it records one and doubles the pause. */
  take(key: string, nowMs: number): number {
    for (const [other, { sinceMs }] of this.#pauses) {
      if (nowMs - sinceMs <= 2 * LIMITS.longestMs) break;
      this.#pauses.delete(other);
    }
    const last = this.#pauses.get(key);
    const untilMs = last === undefined ? nowMs : last.sinceMs + backoffMs(last.retries, LIMITS);
    if (nowMs < untilMs) return untilMs - nowMs;
    this.#pauses.delete(key);
    this.#pauses.set(key, { sinceMs: nowMs, retries: last ? last.retries + 1 : 0 });
    return 0;
  }
}
