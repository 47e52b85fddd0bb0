import type { Clock } from '../../io/interfaces.ts';
import { ActiveFlows } from './active-flows.ts';
import type { ChargedJob, Flow, Lane } from './flow.ts';
import { SCHEDULER_LIMITS } from './limits.ts';
import { WaitingFlows } from './waiting-flows.ts';

const NONE: readonly ChargedJob[] = [];

/** A piece of work whose time slices are charged to a flow. */
export class ScheduledJob implements ChargedJob {
  flow: Flow;
  lane: Lane = 'ordinary';
  costMs = 0;
  joinsBatches = false;
  /** The common flow in which it has begun, and when. */
  origin: { readonly flow: Flow; readonly atMs: number } | undefined;
  readonly #scheduler: Scheduler;

  constructor(scheduler: Scheduler, flow: Flow) {
    this.#scheduler = scheduler;
    this.flow = flow;
  }

  get isRunning(): boolean {
    return this.#scheduler.isRunning(this);
  }

  nextSlice(): Promise<void> {
    return this.#scheduler.wait(this);
  }

  runNow(write: () => number): boolean {
    return this.#scheduler.runNow(this, write);
  }

  /** Called for each slice. */
  charge(costMs: number, nowMs: number): void {
    this.costMs += costMs;
    this.flow.charge(costMs, nowMs);
  }
}

/**
 * Shares the thread by measured cost. A job runs in time slices, each of which lasts until the microtasks have run.
 * Slices never overlap, so each is charged exactly, and the next goes to the flow that has recently used least. After
 * each round of slices, the event loop reads the sockets. No step costs more than the logarithm of what waits.
 * On a clock without `afterMicrotasks`, every job runs at once and costs nothing.
 */
export class Scheduler {
  readonly #clock: Clock;
  readonly #waiting = new WaitingFlows();
  readonly #active = new ActiveFlows();
  readonly #flushes: (() => void)[] = [];
  #lastFlow: Flow | undefined;
  /** Whether the job of that flow's slice belongs to another flow. */
  #isLent = false;
  /** The jobs of the slice in progress. Several form a batch. */
  #running: readonly ChargedJob[] = NONE;
  #startedMs = 0;
  #sampledMs = Number.NEGATIVE_INFINITY;
  #cpuMs = 0;
  /** Whether a call of `#next` is due. */
  #isDue = false;
  #leftMs: number = SCHEDULER_LIMITS.roundMs;
  #roundMs: number = SCHEDULER_LIMITS.roundMs;
  #quietUntilMs = 0;
  #cancelPause: (() => void) | undefined;
  #arrivedMs = Number.NEGATIVE_INFINITY;
  #hasArrival = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The job whose slice is in progress. In a batch, the first stands for all. */
  get running(): ChargedJob | undefined {
    return this.#running[0];
  }

  /** The number of flows that wait for a slice. */
  get waitingFlows(): number {
    return this.#waiting.size;
  }

  isRunning(job: ScheduledJob): boolean {
    const running = this.#running;
    if (running.length <= 1) return job === running[0] || this.#clock.afterMicrotasks === undefined;
    // A batch that has become long breaks up, because its jobs then ask for slices of their own.
    return running.includes(job) && this.#clock.nowMs() - this.#startedMs < SCHEDULER_LIMITS.longestRoundMs;
  }

  /**
   * Resolves at the start of the job's next slice. If it waits in another flow than its own, both pay for the slice.
   * It keeps the place of work that has already waited for `waitedMs`.
   */
  wait(job: ScheduledJob, flow: Flow = job.flow, waitedMs = 0): Promise<void> {
    if (this.#clock.afterMicrotasks === undefined) return Promise.resolve();
    return new Promise((resolve) => {
      const nowMs = this.#clock.nowMs();
      const unchargedMs = this.#running.includes(job) ? (nowMs - this.#startedMs) / this.#running.length : 0;
      const usedMs = job.costMs + unchargedMs;
      const { costlyMs, continuingMs } = SCHEDULER_LIMITS;
      const origin =
        usedMs >= costlyMs && nowMs - (job.origin?.atMs ?? 0) < continuingMs ? job.origin?.flow : undefined;
      if (flow !== job.flow) job.origin = { flow, atMs: nowMs };
      flow.add({ job, resolve, origin, usedMs, sinceMs: nowMs - waitedMs, next: undefined });
      this.#waiting.update(flow, nowMs);
      this.#wake();
    });
  }

  /** See `Job.runNow`. */
  runNow(job: ScheduledJob, write: () => number): boolean {
    if (this.isRunning(job)) return write() >= 0;
    const { flow } = job;
    const startedMs = this.#clock.nowMs();
    if (startedMs - flow.immediateSinceMs > 2 * Math.max(SCHEDULER_LIMITS.immediateMs, flow.immediateMs)) {
      flow.immediateSinceMs = startedMs;
      flow.immediateMs = 0;
    }
    if (flow.immediateMs > SCHEDULER_LIMITS.immediateMs) return false;
    const sizeBytes = write();
    const nowMs = this.#clock.nowMs();
    const costMs =
      nowMs -
      startedMs +
      (sizeBytes > 0 ? SCHEDULER_LIMITS.writeMs + sizeBytes / SCHEDULER_LIMITS.writtenBytesPerMs : 0);
    flow.immediateMs += costMs;
    job.charge(costMs, nowMs);
    this.#noteCharge(flow, nowMs);
    return sizeBytes >= 0;
  }

  /**
   * Calls `flush` once the running flow has no further slice in a row, so that its responses share writes. Outside of a
   * slice, it is called after the microtasks.
   */
  afterRun(flush: () => void): void {
    this.#flushes.push(flush);
    this.#wake();
  }

  /** Counts a request in flight until `leave`. */
  enter(flow: Flow): void {
    this.#active.enter(flow);
  }

  leave(flow: Flow): void {
    this.#active.leave(flow);
    if (flow.active === 0 && this.#cancelPause !== undefined) this.#wake();
  }

  /** Called when a connection has been accepted or secured, so that a request is probably on its way. */
  expectRequest(): void {
    this.#arrivedMs = this.#clock.nowMs();
    this.#hasArrival = true;
  }

  /** Reports whether the only request of `flow` would wait for a seat because a heavy flow waits for the thread. */
  isCrowdedOut(flow: Flow): boolean {
    if (flow.active > 1 || this.#waiting.size > SCHEDULER_LIMITS.crowdingRequests) return false;
    return this.#active.hasCrowding(flow, this.#clock.nowMs());
  }

  #wake(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    this.#clock.afterMicrotasks?.(this.#next);
  }

  /** Ends the slice in progress, and begins the next. */
  readonly #next = (): void => {
    let nowMs = this.#clock.nowMs();
    if (this.#running.length > 0) this.#end(nowMs);
    if (nowMs - this.#sampledMs > SCHEDULER_LIMITS.cpuSampleMs) this.#noteOtherWork(nowMs);
    this.#cancelPause?.();
    this.#cancelPause = undefined;
    let flow = this.#leftMs > 0 ? this.#waiting.choose(nowMs, (each) => this.#mayRun(each, nowMs)) : undefined;
    if (flow !== undefined && this.#mustYield(flow, nowMs)) [flow, this.#leftMs] = [undefined, 0];
    if (this.#flushes.length > 0 && (flow === undefined || flow !== this.#lastFlow)) {
      while (this.#flushes.length > 0) this.#flushes.pop()?.();
      nowMs = this.#clock.nowMs();
    }
    this.#isDue = this.#leftMs <= 0;
    if (this.#isDue) void this.#readSockets(nowMs);
    else if (flow !== undefined) this.#begin(flow, nowMs);
    else if (this.#waiting.size > 0) {
      const delayMs = Math.min(this.#quietUntilMs - nowMs, SCHEDULER_LIMITS.longSliceMs);
      this.#cancelPause = this.#clock.after(delayMs, () => this.#wake());
    }
  };

  #begin(flow: Flow, nowMs: number): void {
    this.#running = flow.startNext();
    this.#waiting.noteSlice(flow, nowMs);
    this.#lastFlow = flow;
    this.#isLent = this.running?.flow !== flow;
    this.#startedMs = nowMs;
    this.#wake();
  }

  #end(nowMs: number): void {
    const jobs = this.#running;
    const { flow } = jobs[0] as ChargedJob;
    const elapsedMs = nowMs - this.#startedMs;
    // On a busy machine, the process may not have run for most of that time.
    const costMs = elapsedMs > SCHEDULER_LIMITS.cpuSampleMs ? Math.min(elapsedMs, this.#sampleCpu(nowMs)) : elapsedMs;
    this.#running = NONE;
    this.#leftMs -= elapsedMs;
    for (const job of jobs) job.charge(costMs / jobs.length, nowMs);
    this.#noteCharge(flow, nowMs);
    if (this.#isLent && this.#lastFlow !== undefined) {
      this.#lastFlow.charge(costMs, nowMs);
      this.#noteCharge(this.#lastFlow, nowMs);
    }
    flow.adaptBatch(costMs / jobs.length);
    if (costMs < SCHEDULER_LIMITS.longSliceMs) return;
    flow.longTime.add(costMs, nowMs);
    this.#beginQuiet(elapsedMs, nowMs);
  }

  #noteCharge(flow: Flow, nowMs: number): void {
    this.#waiting.update(flow, nowMs);
    this.#active.noteCharge(flow, nowMs);
  }

  /** Work without a job can be long too, such as a cache decoding a large object. No long slice should follow it. */
  #noteOtherWork(nowMs: number): void {
    const elapsedMs = nowMs - this.#sampledMs;
    const costMs = this.#sampleCpu(nowMs);
    if (costMs > SCHEDULER_LIMITS.longOtherWorkMs && elapsedMs < SCHEDULER_LIMITS.longestPauseMs)
      this.#beginQuiet(costMs, nowMs);
  }

  #beginQuiet(afterMs: number, nowMs: number): void {
    const pauseMs = Math.min(SCHEDULER_LIMITS.pauseFactor * afterMs, SCHEDULER_LIMITS.longestPauseMs);
    this.#quietUntilMs = Math.max(this.#quietUntilMs, nowMs + pauseMs);
  }

  /** Returns the CPU time since the previous sample. */
  #sampleCpu(nowMs: number): number {
    const beforeMs = this.#cpuMs;
    this.#sampledMs = nowMs;
    this.#cpuMs = this.#clock.cpuMs?.() ?? nowMs;
    return this.#cpuMs - beforeMs;
  }

  /** Lets the event loop turn between two rounds. It accepts one connection per turn, so arrivals get further turns. */
  async #readSockets(sinceMs: number): Promise<void> {
    const clock = this.#clock;
    // The first turn may end before the sockets are polled.
    if (sinceMs < this.#quietUntilMs) await clock.turn();
    do {
      this.#hasArrival = false;
      await clock.turn();
    } while (this.#hasArrival && clock.nowMs() < sinceMs + SCHEDULER_LIMITS.longestRoundMs);
    const { roundMs, longestRoundMs } = SCHEDULER_LIMITS;
    this.#roundMs = Math.min(Math.max(roundMs, (clock.nowMs() - sinceMs) / 2), longestRoundMs);
    this.#leftMs = this.#roundMs;
    clock.afterMicrotasks?.(this.#next);
  }

  /**
   * A small request needs a dozen turns of the event loop, for its handshake and for the store. While one is under way,
   * heavy flows use only a part of each round.
   */
  #mustYield(flow: Flow, nowMs: number): boolean {
    const { shortRoundShare, arrivalMs } = SCHEDULER_LIMITS;
    if (this.#leftMs > this.#roundMs * (1 - shortRoundShare) || !flow.isHeavy(nowMs)) return false;
    return nowMs - this.#arrivedMs < arrivalMs || this.#active.hasLight(nowMs);
  }

  /** If long lists kept beginning faster than they end, all would share the thread until their deadlines. */
  #mayRun(flow: Flow, nowMs: number): boolean {
    return flow.continuing <= SCHEDULER_LIMITS.maxContinuing && !this.#mustPause(flow, nowMs);
  }

  /** The pause after a long slice keeps a small request from meeting another one in each turn of the event loop. */
  #mustPause(flow: Flow, nowMs: number): boolean {
    if (nowMs >= this.#quietUntilMs || flow.longTime.at(nowMs) < SCHEDULER_LIMITS.longSliceMs / 2) return false;
    // A light flow has long slices too, when the garbage of a heavy one is collected in its slice.
    const isLight = !flow.isHeavy(nowMs) && flow.longTime.at(nowMs) < SCHEDULER_LIMITS.heavyMs;
    if (isLight && this.#active.hasHeavy(nowMs, ({ isWaiting }) => isWaiting)) return false;
    return nowMs - this.#arrivedMs < SCHEDULER_LIMITS.arrivalMs || this.#active.hasShorter(flow);
  }
}
