import { performance } from 'node:perf_hooks';

export const WAITING_LIMITS = {
  /** Larger writes are never made synchronously. */
  maxBytes: 4096,
  /** The interval at which the thread's utilization is sampled. */
  lookMs: 100,
  /** A thread that is busy for a greater fraction of the time between its waits does not write synchronously. */
  busyShare: 0.85,
  /** Writes that take longer on average are slow. */
  slowMs: 1,
  /**
   * Fast writes earn credit for a slow one, up to this limit. One slow write says little about the disk, since the
   * thread may have been waiting for a core.
   */
  maxCreditMs: 20,
  /**
   * After a write that exceeds the credit, synchronous writes pause for this multiple of its duration, so a slow disk
   * blocks the thread at most 1 % of the time.
   */
  restTimes: 100,
} as const;

/** A sample of the thread's utilization, in milliseconds. */
export interface ThreadLook {
  readonly atMs: number;
  /** The total non-idle time, including synchronous waits. */
  readonly activeMs: number;
}

/**
 * Decides whether a thread may make a short durable write synchronously. An asynchronous write must wake a pool thread,
 * which must then wake this one; on a lightly loaded member that takes as long as the write itself. See
 * docs/decisions/waiting-thread.md for the trade-off.
 */
export class WaitingThread {
  readonly #look: () => ThreadLook;
  #last: ThreadLook;
  /** The time spent in synchronous writes since the last sample. */
  #waitedMs = 0;
  #isBusy = false;
  #creditMs: number = WAITING_LIMITS.maxCreditMs;
  #restUntilMs = 0;

  constructor(look: () => ThreadLook) {
    this.#look = look;
    this.#last = look();
  }

  /** Reports whether a write of `sizeBytes` may be made synchronously at `nowMs`. */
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

/** The WaitingThread of the current thread. */
export const thisThread = new WaitingThread(() => ({
  atMs: performance.now(),
  activeMs: performance.eventLoopUtilization().active,
}));
