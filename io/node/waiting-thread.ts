import { performance } from 'node:perf_hooks';

export const WAITING_LIMITS = {
  /** A longer write is not short. */
  maxBytes: 4096,
  /** How often it is looked at how busy the thread is. */
  lookMs: 100,
  /** A thread that worked for a greater share of the time between its waits has no time to wait. */
  busyShare: 0.85,
  /** Writes that take longer on average are slow. */
  slowMs: 1,
  /**
   * Quick writes earn credit for a slow one, up to this. A single slow write says little about the disk: the thread may
   * have waited for a core.
   */
  maxCreditMs: 20,
  /** After a write beyond its credit, the thread does not wait for so many times as long: a slow disk takes 1 % of it. */
  restTimes: 100,
} as const;

/** What the thread has done so far, in milliseconds. */
export interface ThreadLook {
  readonly atMs: number;
  /** Not idle, waits included. */
  readonly activeMs: number;
}

/**
 * Decides whether a thread may wait for a short durable write itself. A thread of the pool has to be woken for one, and
 * wakes this one when it is done: on a member that has little to do that takes as long as the write. Why, at what
 * price: docs/decisions/waiting-thread.md.
 */
export class WaitingThread {
  readonly #look: () => ThreadLook;
  #last: ThreadLook;
  /** Waited since the last look. */
  #waitedMs = 0;
  #isBusy = false;
  #creditMs: number = WAITING_LIMITS.maxCreditMs;
  #restUntilMs = 0;

  constructor(look: () => ThreadLook) {
    this.#look = look;
    this.#last = look();
  }

  /** Whether a write of so many bytes may be waited for at `nowMs`. */
  mayWait(sizeBytes: number, nowMs: number): boolean {
    if (sizeBytes > WAITING_LIMITS.maxBytes || nowMs < this.#restUntilMs) return false;
    if (nowMs - this.#last.atMs >= WAITING_LIMITS.lookMs) this.#lookAgain();
    return !this.#isBusy;
  }

  waited(fromMs: number, toMs: number): void {
    const tookMs = toMs - fromMs;
    this.#waitedMs += tookMs;
    const { slowMs, maxCreditMs, restTimes } = WAITING_LIMITS;
    const creditMs = this.#creditMs + slowMs - tookMs;
    if (creditMs < 0) this.#restUntilMs = toMs + tookMs * restTimes;
    this.#creditMs = Math.max(0, Math.min(creditMs, maxCreditMs));
  }

  #lookAgain(): void {
    const now = this.#look();
    const workedMs = now.activeMs - this.#last.activeMs - this.#waitedMs;
    this.#isBusy = workedMs > (now.atMs - this.#last.atMs - this.#waitedMs) * WAITING_LIMITS.busyShare;
    this.#last = now;
    this.#waitedMs = 0;
  }
}

/** This thread. */
export const thisThread = new WaitingThread(() => ({
  atMs: performance.now(),
  activeMs: performance.eventLoopUtilization().active,
}));
