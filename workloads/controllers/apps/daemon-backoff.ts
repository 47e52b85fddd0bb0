const FIRST_MS = 1_000;
const LONGEST_MS = 15 * 60_000;

/** Slows down the replacement of daemon Pods that keep failing on a node, such as those that its kubelet rejects. */
export class ReplacementBackoff {
  /** In the order of their last replacement. */
  readonly #pauses = new Map<string, { readonly sinceMs: number; readonly pauseMs: number }>();

  /** Returns the time until the next replacement for a key. With 0, it records one and doubles the pause. */
  take(key: string, nowMs: number): number {
    for (const [other, { sinceMs }] of this.#pauses) {
      if (nowMs - sinceMs <= 2 * LONGEST_MS) break;
      this.#pauses.delete(other);
    }
    const last = this.#pauses.get(key);
    if (last !== undefined && nowMs < last.sinceMs + last.pauseMs) return last.sinceMs + last.pauseMs - nowMs;
    this.#pauses.delete(key);
    this.#pauses.set(key, { sinceMs: nowMs, pauseMs: last ? Math.min(2 * last.pauseMs, LONGEST_MS) : FIRST_MS });
    return 0;
  }
}
