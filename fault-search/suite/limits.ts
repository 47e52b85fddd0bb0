import { LONGEST_TIMER_MS, positiveMs, type TimeLimits } from '../session.ts';

/** Limits of `keelson chaos test`. Times are in milliseconds. */
export const SUITE_LIMITS = {
  /** Further faults wait for another run. A work queue's back-off starts at 5 ms and doubles, so five cost 155 ms. */
  faultsPerTest: 5,
  /** Of a test's writes with one verb and resource, this many from the start get faults. */
  firstWrites: 3,
  /** The number of a suite's tests in which the watch breaks, for each verb and resource. */
  testsPerBrokenWatch: 2,
  /** How long a watch holds its events back. */
  lateMs: 400,
  /** client-go lists again at most 1.6 s after the first break of a watch. */
  relistMs: 2_000,
  /** Replaces Gomega's default timeout of one second, in which no informer recovers from a broken watch. */
  eventuallyMs: 5_000,
  /** A broken watch that has not returned by then belongs to a manager that has stopped. */
  relistDeadlineMs: 5_000,
  /** The time for a cache to apply the events that it has received. */
  catchUpMs: 150,
  /** The delays that stand in for a write's fault in control runs, in turn. */
  controlDelaysMs: [300, 20, 80],
  /** A failure must recur this often, and is unconfirmed once it has failed to recur this often. */
  confirmations: 3,
  /** A controller that retries a rejected write does so well within this time. */
  retryMs: 1_000,
  /** A test is blocked if it takes longer than without the fault by this factor, and then by this time. */
  blockedFactor: 1.5,
  blockedMs: 3_000,
  /** How often a run checks whether it can stop, and how long a failed test may take to print its output. */
  pollMs: 100,
  /** The faults of a test that is skipped in this many runs are given up. */
  skips: 2,
  /** The other lines no longer wait for a line whose write failed to recur this often. */
  missesPerLine: 2,
  /** A run is killed after twice the time of the run without faults, and this margin. */
  runMarginMs: 300_000,
  /** How long the servers of a killed suite may take to exit. */
  serverExitMs: 10_000,
  /** The deadline and the largest output of `git`, `go env` and `go list`. */
  toolMs: 60_000,
  toolOutputBytes: 64 * 2 ** 20,
  /** The default of `--search-time`, and how much longer an investigation may last without `--timeout`. */
  searchMs: 30 * 60_000,
  investigationMs: 10 * 60_000,
  /** A run keeps its first writes and its last lines, and the last lines of a test's messages. */
  recordedWrites: 200_000,
  logLines: 5_000,
  messageLines: 12,
  /** The tests that failed in a first run with faults, and are repeated without. */
  repeatedTests: 10,
  /** The lines of output that the report quotes for a problem. */
  quotedLines: 40,
} as const;

/** Returns `--search-time` and `--timeout`, whose defaults depend on each other. Errors: UsageError. */
export function timeLimitsOf(given: { searchMs?: number | undefined; timeoutMs?: number | undefined }): TimeLimits {
  const { searchMs = given.timeoutMs ?? SUITE_LIMITS.searchMs } = given;
  const { timeoutMs = Math.min(searchMs + SUITE_LIMITS.investigationMs, LONGEST_TIMER_MS) } = given;
  return { timeoutMs: positiveMs(timeoutMs, 'timeout'), searchMs: positiveMs(searchMs, 'search-time') };
}
