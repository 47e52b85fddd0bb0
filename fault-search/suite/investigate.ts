import { reduce } from '../reduce.ts';
import type { Fault } from './fault.ts';
import type { Finding } from './finding.ts';
import { SUITE_LIMITS } from './limits.ts';
import { resultOf, type Suite } from './suite.ts';

/** The API server's message for a conflict. A test that fails with it has lost a race against the controller. */
const OWN_CONFLICT = 'the object has been modified';

/** Reports whether a test failed because its own write had a conflict. */
export const hasLostRace = ({ message }: Pick<Finding, 'message'>): boolean =>
  message.some((line) => line.includes(OWN_CONFLICT));

/** Finds the cause of a test's failure, and the fewest faults that show it. Errors: those of `Suite.run`. */
export async function investigate(suite: Suite, suspect: Finding): Promise<Finding> {
  const { test, scope: tests } = suspect;
  const { confirmations, controlDelaysMs } = SUITE_LIMITS;
  let latest = suspect;
  const fails = async (faults: readonly Fault[]): Promise<boolean> => {
    const run = await suite.run({ tests, faults });
    const result = resultOf(run, test);
    if (result === undefined || result.hasPassed || run.fired.length === 0) return false;
    latest = { ...suspect, faults: run.fired, message: result.message, log: run.log };
    return true;
  };
  const passesWithoutFaults = async (): Promise<boolean> =>
    resultOf(await suite.run({ tests, faults: [] }), test)?.hasPassed === true;
  const flaky: Finding = { ...suspect, faults: [], cause: 'flaky' };

  if (!(await passesWithoutFaults())) return flaky;
  if (suspect.faults.length === 0) return { ...suspect, cause: 'unconfirmed' };
  const halved = await halve(suspect.faults, fails);
  const isWorthReducing = halved.length <= SUITE_LIMITS.faultsPerTest || (await fails(halved));
  const faults = isWorthReducing ? await reduce(halved, fails) : halved;
  // Runs with and without the faults alternate, so that a busy minute on the machine hits both.
  for (let failures = 0, passes = 0; failures < confirmations; ) {
    if (await fails(faults)) {
      const control = await suite.run({ tests, faults, controlDelayMs: controlDelaysMs[failures++] ?? 0 });
      if (resultOf(control, test)?.hasPassed && !hasLostRace(latest)) continue;
      return (await passesWithoutFaults()) ? { ...latest, cause: 'timing' } : flaky;
    }
    if (++passes === confirmations) return { ...latest, cause: 'unconfirmed' };
    // A failure that comes and goes needs more evidence that the faults matter.
    if (!(await passesWithoutFaults()) || !(await passesWithoutFaults())) return flaky;
  }
  return (await passesWithoutFaults()) ? { ...latest, cause: 'fault' } : flaky;
}

/** Shortens the long list of a group of tests, for which `reduce` would need one run per fault. */
async function halve(
  faults: readonly Fault[],
  fails: (faults: readonly Fault[]) => Promise<boolean>,
): Promise<readonly Fault[]> {
  if (faults.length <= SUITE_LIMITS.faultsPerTest) return faults;
  const middle = Math.floor(faults.length / 2);
  for (const half of [faults.slice(middle), faults.slice(0, middle)]) if (await fails(half)) return halve(half, fails);
  return faults;
}
