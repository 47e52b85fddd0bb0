import { DistinctQueue } from '../../base/distinct-queue.ts';
import type { Clock, Job } from '../../io/interfaces.ts';
import { TURN_LIMITS } from './limits.ts';

interface Waiter {
  readonly job: SharedJob;
  readonly resolve: () => void;
}

/** One party's use of the thread. Its fields belong to `Turns`. */
export class Share {
  /** The logarithm of the recent time, scaled to the clock's origin, so that shares compare without being aged. */
  rank = Number.NEGATIVE_INFINITY;
  /** Requests in flight. */
  active = 0;
  longAtMs = Number.NEGATIVE_INFINITY;
  immediateMs = 0;
  immediateSinceMs = 0;
  /** The size of the input that waits in this share. */
  waitingBytes = 0;
  readonly #cheap = new DistinctQueue<Waiter>();
  readonly #costly = new DistinctQueue<Waiter>();
  #prefersCostly = false;

  get isWaiting(): boolean {
    return this.#cheap.size + this.#costly.size > 0;
  }

  recentMs(nowMs: number): number {
    return 2 ** (this.rank - nowMs / TURN_LIMITS.halfLifeMs);
  }

  charge(costMs: number, nowMs: number): void {
    this.rank = Math.log2(this.recentMs(nowMs) + costMs) + nowMs / TURN_LIMITS.halfLifeMs;
  }

  add(waiter: Waiter, usedMs: number): void {
    (usedMs < TURN_LIMITS.costlyMs ? this.#cheap : this.#costly).add(waiter);
  }

  /** A costly job holds large decoded objects, so only a few of them are under way at a time. */
  take(): Waiter {
    this.#prefersCostly = !this.#prefersCostly || this.#costly.size >= TURN_LIMITS.maxCostly;
    const [first, second] = this.#prefersCostly ? [this.#costly, this.#cheap] : [this.#cheap, this.#costly];
    return (first.take() ?? second.take()) as Waiter;
  }
}

/** A piece of work whose stretches are charged to a share. */
export class SharedJob implements Job {
  share: Share;
  costMs = 0;
  readonly #turns: Turns;

  constructor(turns: Turns, share: Share) {
    this.#turns = turns;
    this.share = share;
  }

  get isRunning(): boolean {
    return this.#turns.isRunning(this);
  }

  turn(): Promise<void> {
    return this.#turns.wait(this);
  }

  runNow(write: () => number): boolean {
    return this.#turns.runNow(this, write);
  }

  /** Called for each stretch. */
  charge(costMs: number, nowMs: number): void {
    this.costMs += costMs;
    this.share.charge(costMs, nowMs);
  }
}

/**
 * Shares the thread by measured cost. A job runs in stretches: from the start of its turn until all promises that this
 * settles have been handled. Stretches never overlap, so each is charged exactly, and the next turn goes to the share
 * that has recently used least. On a clock without `afterMicrotasks`, every job runs at once and costs nothing.
 */
export class Turns {
  readonly #clock: Clock;
  readonly #waiting = new Set<Share>();
  readonly #active = new Set<Share>();
  #running: SharedJob | undefined;
  #startedMs = 0;
  /** Whether a call of `#next` is due. */
  #isDue = false;
  #leftMs: number = TURN_LIMITS.sliceMs;
  #quietUntilMs = 0;
  #cancelPause: (() => void) | undefined;
  #arrivedMs = Number.NEGATIVE_INFINITY;
  #hasArrival = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The job whose stretch is in progress. */
  get running(): SharedJob | undefined {
    return this.#running;
  }

  isRunning(job: SharedJob): boolean {
    return job === this.#running || this.#clock.afterMicrotasks === undefined;
  }

  /** Resolves at the start of the job's next stretch. */
  wait(job: SharedJob): Promise<void> {
    if (this.#clock.afterMicrotasks === undefined) return Promise.resolve();
    return new Promise((resolve) => {
      const unchargedMs = job === this.#running ? this.#clock.nowMs() - this.#startedMs : 0;
      job.share.add({ job, resolve }, job.costMs + unchargedMs);
      this.#waiting.add(job.share);
      this.#wake();
    });
  }

  /** See `Job.runNow`. */
  runNow(job: SharedJob, write: () => number): boolean {
    if (this.isRunning(job)) return write() >= 0;
    const { share } = job;
    const startedMs = this.#clock.nowMs();
    if (startedMs - share.immediateSinceMs > 2 * Math.max(TURN_LIMITS.immediateMs, share.immediateMs)) {
      share.immediateSinceMs = startedMs;
      share.immediateMs = 0;
    }
    if (share.immediateMs > TURN_LIMITS.immediateMs) return false;
    const sizeBytes = write();
    const nowMs = this.#clock.nowMs();
    const costMs =
      nowMs - startedMs + (sizeBytes > 0 ? TURN_LIMITS.writeMs + sizeBytes / TURN_LIMITS.writtenBytesPerMs : 0);
    share.immediateMs += costMs;
    job.charge(costMs, nowMs);
    return sizeBytes >= 0;
  }

  /** Counts a request in flight until `leave`. */
  enter(share: Share): void {
    if (share.active++ === 0) this.#active.add(share);
  }

  leave(share: Share): void {
    if (--share.active > 0) return;
    this.#active.delete(share);
    if (this.#cancelPause !== undefined) this.#wake();
  }

  /** Called when a connection has been accepted or secured, so that a request is probably on its way. */
  expectRequest(): void {
    this.#arrivedMs = this.#clock.nowMs();
    this.#hasArrival = true;
  }

  /** Reports whether the only request of `share` would wait for a seat because a heavy share waits for the thread. */
  isCrowdedOut(share: Share): boolean {
    if (share.active > 1 || this.#waiting.size > TURN_LIMITS.crowdingRequests) return false;
    const nowMs = this.#clock.nowMs();
    for (const other of this.#active) {
      const isHeavy = other.rank > share.rank && other.recentMs(nowMs) >= TURN_LIMITS.crowdingMs;
      if (isHeavy && other.active >= TURN_LIMITS.crowdingRequests) return true;
    }
    return false;
  }

  #wake(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    this.#clock.afterMicrotasks?.(this.#next);
  }

  /** Ends the stretch in progress, and begins the next. */
  readonly #next = (): void => {
    const nowMs = this.#clock.nowMs();
    if (this.#running !== undefined) this.#end(this.#running, nowMs);
    this.#cancelPause?.();
    this.#cancelPause = undefined;
    if (this.#leftMs <= 0) return void this.#readSockets(nowMs);
    const share = this.#lightest();
    this.#isDue = false;
    if (share === undefined) return;
    const chosen = this.#mustPause(share, nowMs) ? this.#lightest((other) => !this.#mustPause(other, nowMs)) : share;
    if (chosen === undefined) {
      const delayMs = Math.min(this.#quietUntilMs - nowMs, TURN_LIMITS.longStretchMs);
      this.#cancelPause = this.#clock.after(delayMs, () => this.#wake());
      return;
    }
    const { job, resolve } = chosen.take();
    if (!chosen.isWaiting) this.#waiting.delete(chosen);
    this.#running = job;
    this.#startedMs = nowMs;
    resolve();
    this.#wake();
  };

  #end(job: SharedJob, nowMs: number): void {
    const costMs = nowMs - this.#startedMs;
    this.#running = undefined;
    this.#leftMs -= costMs;
    job.charge(costMs, nowMs);
    if (costMs < TURN_LIMITS.longStretchMs) return;
    job.share.longAtMs = nowMs;
    this.#quietUntilMs = Math.max(this.#quietUntilMs, nowMs + Math.min(costMs, TURN_LIMITS.longestPauseMs));
  }

  /** Lets the event loop turn between two slices. It accepts one connection per turn, so arrivals get further turns. */
  async #readSockets(sinceMs: number): Promise<void> {
    const clock = this.#clock;
    // The first turn may end before the sockets are polled.
    if (sinceMs < this.#quietUntilMs) await clock.turn();
    do {
      this.#hasArrival = false;
      await clock.turn();
    } while (this.#hasArrival && clock.nowMs() < sinceMs + TURN_LIMITS.longestSliceMs);
    const { sliceMs, longestSliceMs } = TURN_LIMITS;
    this.#leftMs = Math.min(Math.max(sliceMs, (clock.nowMs() - sinceMs) / 2), longestSliceMs);
    clock.afterMicrotasks?.(this.#next);
  }

  #lightest(accepts?: (share: Share) => boolean): Share | undefined {
    let lightest: Share | undefined;
    for (const share of this.#waiting)
      if ((lightest === undefined || share.rank < lightest.rank) && accepts?.(share) !== false) lightest = share;
    return lightest;
  }

  /**
   * A small request needs several turns of the event loop, for its handshake and for the store. The pause after a long
   * stretch keeps it from meeting another one in each.
   */
  #mustPause(share: Share, nowMs: number): boolean {
    if (nowMs >= this.#quietUntilMs || nowMs - share.longAtMs > TURN_LIMITS.longMemoryMs) return false;
    if (nowMs - this.#arrivedMs < TURN_LIMITS.arrivalMs) return true;
    for (const other of this.#active) if (other.rank < share.rank) return true;
    return false;
  }
}
