import { readdirSync, readFileSync } from 'node:fs';
import { RUNNER_LIMITS } from './limits.ts';

/** What a clock measures with. */
export interface TimeSource {
  wallMs(): number;
  /** Returns, by thread of a process and its descendants, the total time for which it has waited for a core. */
  queuedMs(pid: number): ReadonlyMap<string, number>;
}

/**
 * The time in which a run could make progress. It stands still while this thread, which serves the cluster, is late,
 * and while a process of the run waits for a core. Every wait that can lead to a finding counts this time.
 */
export class Clock {
  readonly #source: TimeSource;
  readonly #startMs: number;
  readonly #queued = new Map<number, ReadonlyMap<string, number>>();
  #ms = 0;
  /** The part of this thread's lateness that came in short delays. */
  #jitterMs = 0;
  #readAtMs: number;
  #sampledAtMs: number;
  /** Time that a process has lost, and that is not yet deducted. */
  #owedMs = 0;
  /** Time that this thread has lost since the last sample. */
  #lateMs = 0;
  #starvation: string | undefined;

  constructor(source: TimeSource = { wallMs: () => performance.now(), queuedMs }) {
    this.#source = source;
    this.#startMs = source.wallMs();
    this.#readAtMs = this.#startMs;
    this.#sampledAtMs = this.#startMs;
  }

  /** Returns the time. Unless it is read every `pollMs`, this thread counts as late. */
  now(): number {
    const atMs = this.#source.wallMs();
    const passedMs = atMs - this.#readAtMs;
    this.#readAtMs = atMs;
    const servedMs = Math.min(passedMs, 2 * RUNNER_LIMITS.pollMs);
    this.#lateMs += passedMs - servedMs;
    this.#jitterMs += Math.min(passedMs, RUNNER_LIMITS.maxJitterMs) - servedMs;
    if (atMs - this.#sampledAtMs >= RUNNER_LIMITS.sampleMs) this.#sample();
    this.#ms += Math.max(0, servedMs - this.#owedMs);
    this.#owedMs = Math.max(0, this.#owedMs - servedMs);
    this.#starvation ??= this.#describeLoss(passedMs);
    return this.#ms;
  }

  /** Returns the time including this thread's short delays, which do not hold up a program that sleeps on a timer. */
  nowForSleeper(): number {
    return this.now() + this.#jitterMs;
  }

  /** The time in which the run could not make progress. */
  get lostMs(): number {
    const ms = this.now();
    return this.#readAtMs - this.#startMs - ms;
  }

  /** Describes the time that was lost, once that has been too much for a finding to mean anything. */
  get starvation(): string | undefined {
    this.now();
    return this.#starvation;
  }

  /** Includes a process and its descendants in the measurement until it has exited. */
  follow({ pid, exited }: { readonly pid: number | undefined; readonly exited: Promise<unknown> }): void {
    if (pid === undefined) return;
    this.#queued.set(pid, new Map());
    void exited.then(() => this.#queued.delete(pid));
  }

  /** Reads the clock regularly, and returns the function that ends this. All clocks share one timer. */
  keepRunning(): () => void {
    running.add(this);
    timer ??= setInterval(() => {
      for (const clock of running) clock.now();
    }, RUNNER_LIMITS.pollMs);
    return () => {
      running.delete(this);
      if (running.size > 0) return;
      clearInterval(timer);
      timer = undefined;
    };
  }

  #describeLoss(stallMs: number): string | undefined {
    const { maxStallMs, maxLostMs, minTimeShare } = RUNNER_LIMITS;
    const wallMs = this.#readAtMs - this.#startMs;
    if (stallMs > maxStallMs) return `the cluster stood still for ${seconds(stallMs)}`;
    if (wallMs - this.#ms <= maxLostMs || this.#ms >= minTimeShare * wallMs) return undefined;
    return `the program and the cluster could run for only ${seconds(this.#ms)} of ${seconds(wallMs)}`;
  }

  /** Threads wait side by side, so only the one that waited longest counts, which may be this one. */
  #sample(): void {
    let longestMs = 0;
    for (const [pid, before] of this.#queued) {
      const after = this.#source.queuedMs(pid);
      for (const [thread, ms] of after) longestMs = Math.max(longestMs, ms - (before.get(thread) ?? 0));
      this.#queued.set(pid, after);
    }
    this.#owedMs += Math.max(0, longestMs - this.#lateMs);
    this.#lateMs = 0;
    this.#sampledAtMs = this.#readAtMs;
  }
}

const seconds = (ms: number): string => `${Math.round(ms / 1000)} s`;

const running = new Set<Clock>();
let timer: NodeJS.Timeout | undefined;

/** Source: Linux's sched-stats; the second field is in nanoseconds. Other systems report no threads. */
function queuedMs(pid: number | string, found = new Map<string, number>()): ReadonlyMap<string, number> {
  try {
    for (const thread of readdirSync(`/proc/${pid}/task`)) {
      const fieldsOf = (file: string): readonly string[] =>
        readFileSync(`/proc/${pid}/task/${thread}/${file}`, 'utf8').match(/\d+/g) ?? [];
      found.set(thread, Number(fieldsOf('schedstat')[1] ?? 0) / 1e6);
      for (const child of fieldsOf('children')) queuedMs(child, found);
    }
  } catch {
    // The process has exited.
  }
  return found;
}
