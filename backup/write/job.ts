import { messageOf } from '../../base/error-message.ts';
import type { Clock, Logger } from '../../io/interfaces.ts';
import { ARCHIVE_LIMITS } from '../limits.ts';

export interface JobOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** The pause after a success and after a failure. */
  readonly pauseMs: number;
  readonly retryMs: number;
  /** Reports whether failures are expected, because the member is stopping. */
  readonly isExcused: () => boolean;
}

/** A recurring task of the archiver. It runs once at a time, and logs each new cause of failure and its recovery. */
export class Job {
  failures = 0;
  readonly #name: string;
  readonly #options: JobOptions;
  #error: Error | undefined;
  /** The causes that were logged since the last success, oldest first. */
  #causes: readonly string[] = [];
  #isRunning = false;
  #notBeforeMs = Number.NEGATIVE_INFINITY;

  constructor(name: string, options: JobOptions) {
    this.#name = name;
    this.#options = options;
  }

  /** The error of the last run, if it failed. */
  get error(): Error | undefined {
    return this.#error;
  }

  get isReady(): boolean {
    return !this.#isRunning && this.#options.clock.nowMs() >= this.#notBeforeMs;
  }

  /** Forgets the last error, because the task is no longer this member's. */
  forget(): void {
    this.#causes = [];
    this.#error = undefined;
  }

  /** Replaces the current pause. */
  delay(pauseMs: number): void {
    this.#notBeforeMs = this.#options.clock.nowMs() + pauseMs;
  }

  /** Runs `work` if the job is ready. It never rejects. */
  async run(work: () => Promise<void>): Promise<void> {
    if (!this.isReady) return;
    const { clock, logger, pauseMs, retryMs, isExcused } = this.#options;
    this.#isRunning = true;
    try {
      await work();
      if (this.#error !== undefined) logger.info({ task: this.#name }, 'continuous backup works again');
      this.forget();
    } catch (error) {
      if (!isExcused()) this.#log(messageOf(error));
      this.#error = error instanceof Error ? error : new Error(String(error));
      this.failures++;
    }
    this.#notBeforeMs = clock.nowMs() + (this.#error === undefined ? pauseMs : retryMs);
    this.#isRunning = false;
  }

  #log(error: string): void {
    // The names of objects and temporary files, and the server's address, differ between attempts.
    const cause = error.replaceAll(/\S*\/\S*|\S+:\d+|\d{4,}/g, '');
    if (this.#causes.includes(cause)) return;
    this.#causes = [...this.#causes, cause].slice(-ARCHIVE_LIMITS.loggedCauses);
    this.#options.logger.error({ task: this.#name, error }, 'continuous backup is failing');
  }
}
