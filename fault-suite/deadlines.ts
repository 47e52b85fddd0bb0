import { SUITE_LIMITS } from './limits.ts';

/** The reasons for which a session's signals abort. */
export const INTERRUPTED = new Error('interrupted');
export const SEARCH_ENDED = new Error('--search-time passed; raise it, or select fewer tests or --faults');
export const TIMED_OUT = new Error(
  '--timeout passed; raise it, or select fewer tests or --faults. A shorter --search-time leaves time to investigate a failure.',
);

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const LONGEST_TIMER_MS = 2 ** 31 - 1;

export interface Deadlines {
  /** Ends the runs that look for failures. It aborts no later than `session`. */
  readonly search: AbortSignal;
  /** Ends everything. */
  readonly session: AbortSignal;
  /** Removes the timers and the handlers of signals. */
  close(): void;
}

/** Starts the clocks of `--search-time` and `--timeout`, and handles the signals that interrupt the command. */
export function startDeadlines(given: { searchMs?: number | undefined; timeoutMs?: number | undefined }): Deadlines {
  const { searchMs = given.timeoutMs ?? SUITE_LIMITS.searchMs } = given;
  const { timeoutMs = Math.min(searchMs + SUITE_LIMITS.investigationMs, LONGEST_TIMER_MS) } = given;
  const search = new AbortController();
  const session = new AbortController();
  const end = (reason: Error): void => {
    session.abort(reason);
    search.abort(reason);
  };
  const interrupt = (): void => end(INTERRUPTED);
  for (const signal of SIGNALS) process.on(signal, interrupt);
  const timers = [setTimeout(end, timeoutMs, TIMED_OUT), setTimeout(() => search.abort(SEARCH_ENDED), searchMs)];
  return {
    search: search.signal,
    session: session.signal,
    close() {
      for (const timer of timers) clearTimeout(timer);
      for (const signal of SIGNALS) process.off(signal, interrupt);
    },
  };
}
