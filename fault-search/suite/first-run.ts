import type { Change } from './change.ts';
import { type Fault, lineOf, seriesOf } from './fault.ts';
import { SUITE_LIMITS } from './limits.ts';
import { counter } from './plan.ts';
import { placerFor } from './selection.ts';
import type { Progress, RunRequest, TestResult } from './suite.ts';

/**
 * Returns the request for the first run of a change. That run has to execute all tests to learn their writes, so it
 * already rejects those of the change, and stops when a test with a fault has failed.
 */
export function firstRunOf(change: Change, selects: (fault: Fault) => boolean): RunRequest {
  const place = placerFor(change);
  const lines = new Set<string>();
  const rejected = new Set<string>();
  const countInTest = counter();
  return {
    faults: [],
    choose(write) {
      const placed = place(write);
      const id = `${write.nth} ${seriesOf(write)}`;
      if (placed === undefined || rejected.has(id)) return undefined;
      const { stack: _, ...rest } = placed;
      const fault: Fault = { kind: 'error', ...rest };
      if (!selects(fault)) return undefined;
      // A line's further writes cost no time here. They only must leave a test's last fault to a new line.
      if (countInTest(fault.test) >= SUITE_LIMITS.faultsPerTest && lines.has(lineOf(fault))) return undefined;
      lines.add(lineOf(fault));
      rejected.add(id);
      return fault;
    },
    stopsWhen(progress) {
      const failure = failureWithFault(progress);
      return failure !== undefined && performance.now() - failure.endMs > SUITE_LIMITS.pollMs;
    },
  };
}

/** Returns the first failure of a test that had a fault, or that depends on a test which had one. */
export function failureWithFault({ results, fired }: Pick<Progress, 'results' | 'fired'>): TestResult | undefined {
  const hit = new Set(fired.map(({ test }) => test));
  const groups = new Set<string>();
  return results.find(({ test, hasPassed }) => {
    if (hit.has(test.name)) groups.add(test.group);
    return !hasPassed && groups.has(test.group);
  });
}
