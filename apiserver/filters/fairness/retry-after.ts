import { FAIRNESS_LIMITS } from './limits.ts';

/**
 * Computes Retry-After for rejected requests. It starts at a second, doubles if many requests were rejected in that
 * time, and drops by a second if few were. Source: apiserver pkg/util/flowcontrol/dropped_requests_tracker.go.
 */
export class RetryAfter {
  #seconds = 1;
  #since = 0;
  #refused = 0;

  /** Records a rejection at `now` (in seconds), and returns how long the client should wait. */
  next(now: number): number {
    const passed = now - this.#since;
    if (passed >= this.#seconds) {
      const rate = this.#refused / Math.max(1, passed);
      if (rate >= 3) this.#seconds = Math.min(FAIRNESS_LIMITS.maxRetryAfterSeconds, this.#seconds * 2);
      else if (rate < 1) this.#seconds = Math.max(1, this.#seconds - 1);
      this.#since = now;
      this.#refused = 0;
    }
    this.#refused++;
    return this.#seconds;
  }
}
