import type { Clock } from '../../io/interfaces.ts';
import { TURN_LIMITS } from './limits.ts';
import type { ChargedJob, Share } from './share.ts';

const NONE: readonly ChargedJob[] = [];

/** A piece of work whose stretches are charged to a share. */
export class SharedJob implements ChargedJob {
  share: Share;
  costMs = 0;
  joinsBatches = false;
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
    this.share.time.add(costMs, nowMs);
  }
}

/**
 * Shares the thread by measured cost. A job runs in stretches: from the start of its turn until all promises that this
 * settles have been handled. Stretches never overlap, so each is charged exactly, and the next turn goes to the share
 * that has recently used least. On a clock without `afterMicrotasks`, every job runs at once and costs nothing.
 */
export class Turns {
  readonly #clock: Clock;
  readonly #waiting: Share[] = [];
  readonly #active = new Set<Share>();
  readonly #flushes: (() => void)[] = [];
  #lastShare: Share | undefined;
  /** The jobs of the stretch in progress. Several form a batch. */
  #running: readonly ChargedJob[] = NONE;
  #startedMs = 0;
  #sampledMs = Number.NEGATIVE_INFINITY;
  #cpuMs = 0;
  /** Whether a call of `#next` is due. */
  #isDue = false;
  #leftMs: number = TURN_LIMITS.sliceMs;
  #sliceMs: number = TURN_LIMITS.sliceMs;
  #quietUntilMs = 0;
  #cancelPause: (() => void) | undefined;
  #arrivedMs = Number.NEGATIVE_INFINITY;
  #hasArrival = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The job whose stretch is in progress. In a batch, the first stands for all. */
  get running(): ChargedJob | undefined {
    return this.#running[0];
  }

  isRunning(job: SharedJob): boolean {
    const running = this.#running;
    if (running.length <= 1) return job === running[0] || this.#clock.afterMicrotasks === undefined;
    // A batch that has become long breaks up, because its jobs then ask for turns.
    return running.includes(job) && this.#clock.nowMs() - this.#startedMs < TURN_LIMITS.longestSliceMs;
  }

  /** Resolves at the start of the job's next stretch. */
  wait(job: SharedJob): Promise<void> {
    if (this.#clock.afterMicrotasks === undefined) return Promise.resolve();
    return new Promise((resolve) => {
      const unchargedMs = this.#running.includes(job)
        ? (this.#clock.nowMs() - this.#startedMs) / this.#running.length
        : 0;
      if (!job.share.isWaiting) this.#waiting.push(job.share);
      job.share.add({ job, resolve, next: undefined }, job.costMs + unchargedMs);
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

  /**
   * Calls `flush` once the running share has no further turn in a row, so that its responses share writes. Outside of a
   * turn, it is called after the microtasks.
   */
  afterRun(flush: () => void): void {
    this.#flushes.push(flush);
    this.#wake();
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
    if (share.active > 1 || this.#waiting.length > TURN_LIMITS.crowdingRequests) return false;
    const nowMs = this.#clock.nowMs();
    for (const other of this.#active) {
      const isHeavy = other.time.rank > share.time.rank && other.time.at(nowMs) >= TURN_LIMITS.heavyMs;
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
    let nowMs = this.#clock.nowMs();
    if (this.#running.length > 0) this.#end(nowMs);
    if (nowMs - this.#sampledMs > TURN_LIMITS.cpuSampleMs) this.#noteOtherWork(nowMs);
    this.#cancelPause?.();
    this.#cancelPause = undefined;
    let share = this.#leftMs > 0 ? this.#choose(nowMs) : undefined;
    if (share !== undefined && this.#mustYield(share, nowMs)) [share, this.#leftMs] = [undefined, 0];
    if (this.#flushes.length > 0 && (share === undefined || share !== this.#lastShare)) {
      while (this.#flushes.length > 0) this.#flushes.pop()?.();
      nowMs = this.#clock.nowMs();
    }
    this.#isDue = this.#leftMs <= 0;
    if (this.#isDue) void this.#readSockets(nowMs);
    else if (share !== undefined) this.#begin(share, nowMs);
    else if (this.#waiting.length > 0) {
      const delayMs = Math.min(this.#quietUntilMs - nowMs, TURN_LIMITS.longStretchMs);
      this.#cancelPause = this.#clock.after(delayMs, () => this.#wake());
    }
  };

  #choose(nowMs: number): Share | undefined {
    let lightest: Share | undefined;
    for (const share of this.#waiting)
      if ((lightest === undefined || share.time.rank < lightest.time.rank) && !this.#mustPause(share, nowMs))
        lightest = share;
    return lightest;
  }

  #begin(share: Share, nowMs: number): void {
    this.#running = share.startNext();
    if (!share.isWaiting) this.#waiting.splice(this.#waiting.indexOf(share), 1);
    this.#lastShare = share;
    this.#startedMs = nowMs;
    this.#wake();
  }

  #end(nowMs: number): void {
    const jobs = this.#running;
    const { share } = jobs[0] as ChargedJob;
    const elapsedMs = nowMs - this.#startedMs;
    // On a busy machine, the process may not have run for most of that time.
    const costMs = elapsedMs > TURN_LIMITS.cpuSampleMs ? Math.min(elapsedMs, this.#sampleCpu(nowMs)) : elapsedMs;
    this.#running = NONE;
    this.#leftMs -= elapsedMs;
    for (const job of jobs) job.charge(costMs / jobs.length, nowMs);
    share.adaptBatch(costMs / jobs.length);
    if (costMs < TURN_LIMITS.longStretchMs) return;
    share.longTime.add(costMs, nowMs);
    this.#beginQuiet(elapsedMs, nowMs);
  }

  /** Work without a job can be long too, such as a cache decoding a large object. No long stretch should follow it. */
  #noteOtherWork(nowMs: number): void {
    const elapsedMs = nowMs - this.#sampledMs;
    const costMs = this.#sampleCpu(nowMs);
    if (costMs > TURN_LIMITS.longOtherWorkMs && elapsedMs < TURN_LIMITS.longestPauseMs) this.#beginQuiet(costMs, nowMs);
  }

  #beginQuiet(afterMs: number, nowMs: number): void {
    const pauseMs = Math.min(TURN_LIMITS.pauseFactor * afterMs, TURN_LIMITS.longestPauseMs);
    this.#quietUntilMs = Math.max(this.#quietUntilMs, nowMs + pauseMs);
  }

  /** Returns the CPU time since the previous sample. */
  #sampleCpu(nowMs: number): number {
    const beforeMs = this.#cpuMs;
    this.#sampledMs = nowMs;
    this.#cpuMs = this.#clock.cpuMs?.() ?? nowMs;
    return this.#cpuMs - beforeMs;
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
    this.#sliceMs = Math.min(Math.max(sliceMs, (clock.nowMs() - sinceMs) / 2), longestSliceMs);
    this.#leftMs = this.#sliceMs;
    clock.afterMicrotasks?.(this.#next);
  }

  /**
   * A small request needs a dozen turns of the event loop, for its handshake and for the store. While one is under way,
   * heavy shares use only a part of each slice.
   */
  #mustYield(share: Share, nowMs: number): boolean {
    const { heavyMs, shortSliceShare, arrivalMs } = TURN_LIMITS;
    if (this.#leftMs > this.#sliceMs * (1 - shortSliceShare) || share.time.at(nowMs) < heavyMs) return false;
    if (nowMs - this.#arrivedMs < arrivalMs) return true;
    for (const other of this.#active) if (other.time.at(nowMs) < heavyMs) return true;
    return false;
  }

  /** The pause after a long stretch keeps a small request from meeting another one in each turn of the event loop. */
  #mustPause(share: Share, nowMs: number): boolean {
    if (nowMs >= this.#quietUntilMs || share.longTime.at(nowMs) < TURN_LIMITS.longStretchMs / 2) return false;
    // A light share has long stretches too, when the garbage of a heavy one is collected in its turn.
    const isLight = share.time.at(nowMs) < TURN_LIMITS.heavyMs && share.longTime.at(nowMs) < TURN_LIMITS.heavyMs;
    if (isLight && this.#waiting.some((other) => other.time.at(nowMs) >= TURN_LIMITS.heavyMs)) return false;
    if (nowMs - this.#arrivedMs < TURN_LIMITS.arrivalMs) return true;
    for (const other of this.#active) if (other.longTime.rank < share.longTime.rank) return true;
    return false;
  }
}
