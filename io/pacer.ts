import type { Clock, Job } from './interfaces.ts';

/** How long one piece of work may hold the thread. */
const SLICE_MS = 5;
/** After a long turn a slice lasts half as long as that turn, up to this limit, so that a busy thread starves no loop. */
const LONGEST_SLICE_MS = 20;
/** The steps in a slice if the clock stands still, as it does in the simulator. */
const SLICE_STEPS = 4_096;

/** The last turn that was handed out on each clock. */
const lastTurns = new WeakMap<Clock, Promise<unknown>>();

/**
 * Divides a long loop into slices, between which other work runs: `if (pacer.isDue()) await pacer.pause()`. Paused loops
 * continue one at a time, so that many of them together delay a request no longer than one does. A pacer that a job
 * creates continues in that job's time slices, also after the job has waited for something else.
 */
export class Pacer {
  readonly #clock: Clock;
  readonly #job: Job | undefined;
  #endMs: number;
  #steps = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#job = clock.job?.();
    this.#endMs = clock.nowMs() + SLICE_MS;
  }

  /** Counts a step, and reports whether the slice is over. */
  isDue(): boolean {
    return ++this.#steps > SLICE_STEPS || this.#clock.nowMs() >= this.#endMs || this.#job?.isRunning === false;
  }

  /** Resolves when the next slice begins. */
  async pause(): Promise<void> {
    const clock = this.#clock;
    this.#steps = 0;
    if (this.#job !== undefined) {
      await this.#job.nextSlice();
      this.#endMs = clock.nowMs() + SLICE_MS;
      return;
    }
    let sinceMs = 0;
    const turn = (lastTurns.get(clock) ?? Promise.resolve()).then(() => {
      sinceMs = clock.nowMs();
      return clock.turn();
    });
    lastTurns.set(clock, turn);
    await turn;
    const nowMs = clock.nowMs();
    this.#endMs = nowMs + Math.min(Math.max(SLICE_MS, (nowMs - sinceMs) / 2), LONGEST_SLICE_MS);
  }

  /** Calls `visit` for each item, in slices. */
  async each<T>(items: Iterable<T>, visit: (item: T) => void): Promise<void> {
    for (const item of items) {
      if (this.isDue()) await this.pause();
      visit(item);
    }
  }
}

/** Returns the result of `waiting` in a turn of the job that waits for it, if there is one. */
export function resume<T>(job: Job | undefined, waiting: Promise<T>): Promise<T> {
  if (job === undefined) return waiting;
  return waiting.then(
    (value) => (job.isRunning ? value : job.nextSlice().then(() => value)),
    (error: unknown) => (job.isRunning ? waiting : job.nextSlice().then(() => Promise.reject(error))),
  );
}

/**
 * Spends one slice on turns of the event loop, for work that advances only one step in each. Paused loops wait
 * meanwhile, so that the turns are short. It ends early when `continues` returns false after a turn.
 */
export function runShortTurns(clock: Clock, continues: () => boolean): Promise<void> {
  const turns = (lastTurns.get(clock) ?? Promise.resolve()).then(async () => {
    await clock.turn();
    const endMs = clock.nowMs() + LONGEST_SLICE_MS;
    while (continues() && clock.nowMs() < endMs) await clock.turn();
  });
  lastTurns.set(clock, turns);
  return turns;
}
