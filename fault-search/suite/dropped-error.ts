import type { Finding } from './finding.ts';
import { hasLostRace } from './investigate.ts';
import { SUITE_LIMITS } from './limits.ts';
import type { Progress, Run, Suite, Test, TestResult } from './suite.ts';

/**
 * Confirms with two runs that a test failed in the `first` run because of a dropped error. Returns undefined unless they
 * show the same again. Errors: those of `Suite.run`.
 *
 * `investigate` needs many runs to rule out a flaky test. Here the requests are evidence too, because a correct
 * controller sends a rejected write again. The test must pass if the write is only delayed. With the fault, the write
 * must be dropped again, and the test must fail in the same way. If the test waited for its timeout the first
 * time, it is enough that it is blocked again.
 */
export async function confirmDropped(suite: Suite, suspect: Finding, first: Run): Promise<Finding | undefined> {
  const { test, scope: tests } = suspect;
  // A dropped write changes the numbers of those after it, so the faults that were dropped stay together.
  const faults = suspect.faults.filter((one) => first.dropped.includes(one));
  if (faults.length === 0 || hasLostRace(suspect)) return undefined;
  const control = await suite.run({ tests, faults, controlDelayMs: SUITE_LIMITS.controlDelaysMs[0] });
  if (!resultIn(control, test)?.hasPassed || control.fired.length === 0) return undefined;

  const blockedMs = SUITE_LIMITS.blockedFactor * durationOf(control, test) + SUITE_LIMITS.blockedMs;
  const hasWaited = durationOf(first, test) > blockedMs;
  let isBlocked = false;
  const stopsWhen = ({ running }: Progress): boolean => {
    isBlocked ||= hasWaited && running?.test.name === test.name && performance.now() - running.startMs > blockedMs;
    return isBlocked;
  };
  const run = await suite.run({ tests, faults, stopsWhen });
  const result = resultIn(run, test);
  if (result?.hasPassed !== false || run.dropped.length === 0 || hasLostRace(result)) return undefined;
  if (isBlocked) return { ...suspect, faults, cause: 'fault' };
  // A loop over several objects may drop the write of another object this time, for which another assertion waits.
  const waitedMs = Math.min(durationOf(first, test), durationOf(run, test)) - durationOf(control, test);
  const isSame = assertionsOf(result.message) === assertionsOf(suspect.message) || waitedMs > SUITE_LIMITS.blockedMs;
  return isSame ? { ...suspect, faults, cause: 'fault', message: result.message, log: run.log } : undefined;
}

const resultIn = ({ results }: Run, { name }: Test): TestResult | undefined =>
  results.find(({ test }) => test.name === name);

function durationOf(run: Run, test: Test): number {
  const { startMs = 0, endMs = 0 } = resultIn(run, test) ?? {};
  return endMs - startMs;
}

/** Returns the files and lines that a failure's message names. The rest has generated names and times. */
const assertionsOf = (message: readonly string[]): string =>
  [...new Set(message.join('\n').match(/[\w.-]+\.go:\d+/g))].join();
