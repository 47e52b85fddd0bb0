import { availableParallelism, cpus } from 'node:os';
import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { availableMemoryBytes } from '../../io/node/memory.ts';
import { RUNNER_LIMITS } from '../limits.ts';
import type { Reference } from '../reference.ts';
import type { Settings } from '../settings.ts';
import { runTrial } from '../trial/run.ts';
import type { TrialPlan, TrialResult } from '../trial/types.ts';
import { TrialThread } from './thread.ts';

/**
 * Gives each run to the least busy thread, which at first is this one. A new thread must load and optimize the code
 * again, so one starts only after the others have been busy for a while beside an idle core.
 */
export class Threads {
  readonly #settings: Settings;
  readonly #limit: number;
  readonly #others: TrialThread[] = [];
  /** Undefined for this thread. */
  #leastBusy: TrialThread | undefined;
  #reference: Reference | undefined;
  /** The idle time of cores, since the last new thread, while runs had to wait for a thread. */
  #unusedMs = 0;

  constructor(settings: Settings, jobs: number) {
    this.#settings = settings;
    // A fork's image is not plain data, so it cannot be sent.
    this.#limit = settings.fork ? 1 : Math.min(availableParallelism(), jobs / RUNNER_LIMITS.minJobsPerThread);
  }

  setReference(reference: Reference): void {
    this.#reference = reference;
    for (const thread of this.#others) thread.setReference(reference);
  }

  /** Acts as `runTrial`. */
  run(plan: TrialPlan, signal: AbortSignal): Promise<TrialResult> {
    if (this.#leastBusy?.state === 'ready') return this.#leastBusy.run(plan, signal);
    return runTrial({ ...this.#settings, ignore: this.#reference?.ignore ?? this.#settings.ignore }, plan, signal);
  }

  /** Measures for an interval, and reports whether a thread can serve another cluster. */
  async measureRoom(): Promise<boolean> {
    const { admissionMs, maxUtilization, minIdleCores, minFreeBytes } = RUNNER_LIMITS;
    const ready = this.#others.filter(({ state }) => state === 'ready');
    const loops = [...ready, performance];
    const before = loops.map((loop) => loop.eventLoopUtilization());
    const idleBeforeMs = idleCoreMs();
    await sleep(admissionMs);
    const idleMs = idleCoreMs() - idleBeforeMs;
    const shares = loops.map((loop, i) => loop.eventLoopUtilization(before[i]).utilization);
    const least = Math.min(...shares);
    this.#leastBusy = ready[shares.indexOf(least)];
    // On a saturated machine, more threads are no more capacity.
    if (idleMs < minIdleCores * admissionMs || availableMemoryBytes() < minFreeBytes)
      return shares.reduce((sum, share) => sum + share) < maxUtilization;
    if (least >= maxUtilization && ready.length === this.#others.length) await this.#noteUnused(idleMs);
    return least < maxUtilization;
  }

  async close(): Promise<void> {
    await Promise.all(this.#others.map((thread) => thread.close()));
  }

  async #noteUnused(idleMs: number): Promise<void> {
    this.#unusedMs += Math.min(idleMs, 2 * RUNNER_LIMITS.admissionMs);
    const mayGrow = this.#others.length + 2 <= this.#limit;
    if (!mayGrow || this.#unusedMs < RUNNER_LIMITS.threadCostMs || this.#reference === undefined) return;
    this.#unusedMs = 0;
    const thread = await TrialThread.start(this.#settings);
    thread.setReference(this.#reference);
    this.#others.push(thread);
  }
}

const idleCoreMs = (): number => cpus().reduce((sum, { times }) => sum + times.idle, 0);
