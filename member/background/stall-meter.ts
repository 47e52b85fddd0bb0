/** What a member observes on a tick. */
export interface TickSample {
  readonly nowMs: number;
  /** The elapsed time of the log write in progress. */
  readonly diskMs: number;
  readonly commit: number;
  readonly applied: number;
}

/** Measures how long a member waits for its own CPU, log and database. */
export class StallMeter {
  readonly #tickMs: number;
  #last: TickSample | undefined;
  #longestMs = 0;
  #stuckMs = 0;

  constructor(tickMs: number) {
    this.#tickMs = tickMs;
  }

  /** How long committed entries have been waiting without any being applied. */
  get stuckMs(): number {
    return this.#stuckMs;
  }

  tick(sample: TickSample): void {
    const last = this.#last ?? sample;
    const passedMs = sample.nowMs - last.nowMs;
    const isStuck = last.commit > last.applied && sample.applied === last.applied;
    this.#stuckMs = isStuck ? this.#stuckMs + passedMs : 0;
    this.#longestMs = Math.max(this.#longestMs, passedMs - this.#tickMs, sample.diskMs, this.#stuckMs);
    this.#last = sample;
  }

  /** Returns the longest stall since the last call. */
  take(): number {
    const longestMs = this.#longestMs;
    this.#longestMs = 0;
    return longestMs;
  }
}
