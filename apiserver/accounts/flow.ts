import { assert } from '../../base/assert.ts';
import type { Job } from '../../io/interfaces.ts';
import { SCHEDULER_LIMITS } from './limits.ts';

/** A sum of durations in which older ones count less. */
export class RecentTime {
  /** The logarithm of the sum, scaled to the clock's origin, so that two sums compare without being aged. */
  rank = Number.NEGATIVE_INFINITY;

  at(nowMs: number): number {
    return 2 ** (this.rank - nowMs / SCHEDULER_LIMITS.halfLifeMs);
  }

  add(costMs: number, nowMs: number): void {
    this.rank = Math.log2(this.at(nowMs) + costMs) + nowMs / SCHEDULER_LIMITS.halfLifeMs;
  }
}

/**
 * The lanes of a flow take turns. `reads` has reads of one object or of a small document. `shared` has work whose result
 * and memory many requests share, such as building OpenAPI documents. Other jobs are `ordinary`.
 */
export type Lane = 'ordinary' | 'reads' | 'shared';

const TURNS = ['costly', 'ordinary', 'reads', 'shared'] as const;

/** One queue for the thread, and the time that it has used. */
export class Flow {
  readonly time = new RecentTime();
  /** The long slices of its owner, in all of the owner's flows. */
  readonly longTime: RecentTime;
  /** Whether many users wait in it. Its time then exceeds that of any one user, so it has a minimum of the slices. */
  isCommon = false;
  /** Whether its owner is a node. */
  readonly isNode: boolean;
  /** Requests in flight. */
  active = 0;
  /** Its position in `ActiveFlows`. */
  activeIndex = -1;
  /** Its place in `WaitingFlows`, as of the last `reorder`: finishing flows go first, then the lowest order and serial. */
  isFinishing = false;
  order = 0;
  serial = 0;
  heapIndex = -1;
  /** The time that it has used without a time slice, and since when. */
  immediateMs = 0;
  immediateSinceMs = 0;
  /** The size of the headers that wait in it. */
  waitingBytes = 0;
  /** The number of jobs that wait in it. */
  waiting = 0;
  /** The costly jobs that have begun in it, and wait in their own flows to continue. */
  continuing = 0;
  /** The waiting jobs that have had a slice. */
  #begun = 0;
  readonly #lanes: { [lane in (typeof TURNS)[number]]: Waiters | undefined } = {
    costly: undefined,
    ordinary: undefined,
    reads: undefined,
    shared: undefined,
  };
  #turn = 0;
  #batchSize = 1;
  #costFactor = 1;

  constructor({ longTime = new RecentTime(), isNode = false }: Partial<Pick<Flow, 'longTime' | 'isNode'>> = {}) {
    this.longTime = longTime;
    this.isNode = isNode;
  }

  get isWaiting(): boolean {
    return this.waiting > 0;
  }

  isHeavy(nowMs: number): boolean {
    return this.time.at(nowMs) >= SCHEDULER_LIMITS.heavyMs;
  }

  /**
   * Computes its place among the waiting flows. That follows its recent time, but every flow counts as having used a
   * minimum when its oldest job arrived. The lightest flows are thus served in the order of their arrival, whatever
   * their earlier attempts have cost, and any flow's wait ends. A light flow that continues a request goes before all
   * others, because the request holds a seat.
   */
  reorder(nowMs: number): void {
    const { lightMs, leastMs, halfLifeMs } = SCHEDULER_LIMITS;
    let sinceMs = nowMs;
    for (const name of TURNS) sinceMs = Math.min(sinceMs, this.#lanes[name]?.first?.sinceMs ?? nowMs);
    this.order = Math.max(this.time.rank, Math.log2(this.isNode ? lightMs : leastMs) + sinceMs / halfLifeMs);
    this.isFinishing = this.#begun > 0 && this.active > 0 && this.time.at(nowMs) < lightMs;
  }

  charge(costMs: number, nowMs: number): void {
    this.time.add(this.#costFactor * costMs, nowMs);
  }

  /** Returns its recent time without the factor. */
  usedMs(nowMs: number): number {
    return this.time.at(nowMs) / this.#costFactor;
  }

  /** Makes its past and future time count so many times. */
  setCostFactor(factor: number): void {
    this.time.rank += Math.log2(factor / this.#costFactor);
    this.#costFactor = factor;
  }

  add(waiter: Waiter): void {
    const { lane, joinsBatches } = waiter.job;
    const { costlyMs, costlyBatchedMs } = SCHEDULER_LIMITS;
    const isCostly = waiter.usedMs >= (joinsBatches ? costlyBatchedMs : costlyMs) && lane !== 'shared';
    (this.#lanes[isCostly ? 'costly' : lane] ??= new Waiters()).add(waiter);
    this.waiting++;
    if (waiter.usedMs > 0) this.#begun++;
    if (waiter.origin !== undefined) waiter.origin.continuing++;
  }

  /** Starts the next job, or a batch of jobs, and returns them. One must be waiting. */
  startNext(): readonly ChargedJob[] {
    const lane = this.#nextLane();
    const jobs = [this.#start(lane)];
    const mayBatch = lane !== this.#lanes.costly && jobs[0]?.joinsBatches;
    while (mayBatch && jobs.length < this.#batchSize && lane.first?.job.joinsBatches) jobs.push(this.#start(lane));
    return jobs;
  }

  #start(lane: Waiters): ChargedJob {
    const { job, usedMs, origin, resolve } = lane.shift();
    this.waiting--;
    if (usedMs > 0) this.#begun--;
    if (origin !== undefined) origin.continuing--;
    resolve();
    return job;
  }

  /** A costly job holds large decoded objects, so ordinary ones wait while a few of those are under way. */
  #nextLane(): Waiters {
    assert(this.isWaiting, 'only a flow with waiting jobs gets a slice');
    const isFull = (this.#lanes.costly?.size ?? 0) >= SCHEDULER_LIMITS.maxCostly;
    for (;;) {
      const name = TURNS[this.#turn] ?? 'costly';
      this.#turn = (this.#turn + 1) % TURNS.length;
      const lane = this.#lanes[name];
      if (lane?.first !== undefined && !(isFull && name === 'ordinary')) return lane;
    }
  }

  /** Batches grow while they fit into their time. Code that is not compiled yet is slow, and gains the most from them. */
  adaptBatch(costPerJobMs: number): void {
    const fitting = Math.max(1, Math.floor(SCHEDULER_LIMITS.batchMs / costPerJobMs));
    this.#batchSize = Math.min(2 * this.#batchSize, fitting, SCHEDULER_LIMITS.maxBatchJobs);
  }
}

/** A job that pays for its slices. */
export interface ChargedJob extends Job {
  readonly flow: Flow;
  readonly lane: Lane;
  /**
   * Whether it may share a slice with its neighbours in the queue. Their steps then alternate, which keeps the code in
   * the processor's caches and saves a third of a write's time. One slow step can run for each of them in a row, so
   * this is only for users that could stop the cluster anyway.
   */
  readonly joinsBatches: boolean;
  charge(costMs: number, nowMs: number): void;
}

interface Waiter {
  readonly job: ChargedJob;
  /** The job's time so far. */
  readonly usedMs: number;
  /** When its wait began. */
  readonly sinceMs: number;
  /** The common flow in which the job has recently begun, if the job is costly. */
  readonly origin: Flow | undefined;
  readonly resolve: () => void;
  next: Waiter | undefined;
}

/** A linked list, because a set that fills and empties for each request costs more than the rest of the scheduling. */
class Waiters {
  size = 0;
  first: Waiter | undefined;
  #last: Waiter | undefined;

  add(waiter: Waiter): void {
    if (this.#last === undefined) this.first = waiter;
    else this.#last.next = waiter;
    this.#last = waiter;
    this.size++;
  }

  /** Removes the first waiter, which must exist. */
  shift(): Waiter {
    const waiter = this.first as Waiter;
    this.first = waiter.next;
    if (--this.size === 0) this.#last = undefined;
    return waiter;
  }
}
