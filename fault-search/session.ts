import { accessSync, constants, mkdirSync } from 'node:fs';
import { messageOf } from '../base/error-message.ts';
import { invalidValue, UsageError } from '../config/usage-error.ts';
import { formatValue } from '../config/value-types.ts';
import { onInterrupt } from '../io/node/signals.ts';

/** The reasons for which a session's signals abort. */
export const INTERRUPTED = new Error('interrupted');
export const SEARCH_ENDED = new Error('--search-time passed');
export const TIMED_OUT = new Error('--timeout passed');

/** Timers cannot wait for longer. */
export const LONGEST_TIMER_MS = 2 ** 31 - 1;

export interface TimeLimits {
  readonly timeoutMs: number;
  /** Default: `timeoutMs`. */
  readonly searchMs?: number;
}

export interface Deadlines {
  /** Ends the runs that look for failures. It aborts no later than `session`. */
  readonly search: AbortSignal;
  /** Ends everything. */
  readonly session: AbortSignal;
  /** Removes the timers and the handlers of signals. */
  close(): void;
}

/** Starts the clocks of `--search-time` and `--timeout`, and handles the signals that interrupt the command. */
export function startDeadlines({ timeoutMs, searchMs = timeoutMs }: TimeLimits): Deadlines {
  const search = new AbortController();
  const session = new AbortController();
  const end = (reason: Error): void => {
    session.abort(reason);
    search.abort(reason);
  };
  const stopListening = onInterrupt(() => end(INTERRUPTED));
  const timers = [setTimeout(end, timeoutMs, TIMED_OUT), setTimeout(() => search.abort(SEARCH_ENDED), searchMs)];
  return {
    search: search.signal,
    session: session.signal,
    close() {
      for (const timer of timers) clearTimeout(timer);
      stopListening();
    },
  };
}

/** Returns the duration if a timer can wait for it. Errors: UsageError. */
export function positiveMs(ms: number, name: string): number {
  if (ms < 1 || ms > LONGEST_TIMER_MS)
    throw invalidValue(name, formatValue(ms, { type: 'duration' }), 'must be from 1ms to 596h');
  return ms;
}

/** Creates `--report-dir`, so that a search does not find out at its end that it cannot write. Errors: UsageError. */
export function createReportFolder(path: string): void {
  try {
    mkdirSync(path, { recursive: true });
    accessSync(path, constants.W_OK);
  } catch (error) {
    throw new UsageError(`--report-dir: cannot write to ${path}: ${messageOf(error).split(', ')[0]}`);
  }
}

/** Prints a line of progress. */
export const progress = (line: string): void => void process.stderr.write(`${line}\n`);
