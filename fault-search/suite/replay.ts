import type { Case, Cause, Finding } from './finding.ts';
import { SUITE_LIMITS } from './limits.ts';
import { resultOf, type Suite } from './suite.ts';
import type { Problem, Work } from './verdict.ts';

/** Runs the faults of a case until its test fails, or has passed a few times. */
export function replay(suites: readonly Suite[], given: Case): Work {
  const { test, scope: tests, faults } = given;
  const suite = suites.find(({ name }) => name === given.suite);
  const problems: Problem[] = [];
  let findings: readonly Finding[] = [];
  let tried = 0;

  async function run(): Promise<void> {
    for (let attempt = 0; attempt < SUITE_LIMITS.confirmations; attempt++) {
      const faulty = await suite?.run({ tests, faults, ignoresSites: true });
      const result = faulty && resultOf(faulty, test);
      if (suite === undefined || faulty === undefined || result === undefined) {
        problems.push({
          text: `the command did not run this test of ${given.suite}: ${test.name}`,
          log: faulty?.log ?? [],
        });
        return;
      }
      tried = Math.max(tried, faulty.fired.length);
      if (result.hasPassed) continue;
      const suspect: Finding = { ...given, cause: 'undecided', message: result.message, log: faulty.log };
      findings = [suspect];
      const cause = faulty.fired.length === 0 ? 'broken' : await causeOf(suite, given);
      const current = faulty.fired.length === faults.length ? faulty.fired : faults;
      findings = [{ ...suspect, cause, faults: cause === 'broken' ? [] : current }];
      if (cause === 'broken') tried = 0;
      return;
    }
    if (tried < faults.length)
      problems.push({ text: "a fault's write no longer occurs; search again without --replay" });
  }

  return {
    run,
    evidence: () => ({
      findings,
      problems,
      notes: [],
      faults: { tried, untried: faults.length - tried, absent: 0 },
      states: [],
      survivors: tried > 0 && findings.length === 0 ? [{ suite: given.suite, test: test.name, faults: tried }] : [],
      tests: { hit: Math.min(tried, 1), all: 1 },
    }),
  };
}

async function causeOf(suite: Suite, { test, scope: tests, faults }: Case): Promise<Cause> {
  const [controlDelayMs] = SUITE_LIMITS.controlDelaysMs;
  if (resultOf(await suite.run({ tests, faults, controlDelayMs, ignoresSites: true }), test)?.hasPassed) return 'fault';
  return resultOf(await suite.run({ tests, faults: [] }), test)?.hasPassed ? 'timing' : 'broken';
}
