import { describeFault } from '../fault.ts';
import type { RunRecord, Verdict } from '../verdict.ts';
import { type JunitCase, junitXml, verdictCases } from './junit-xml.ts';
import { failureText, warningsText } from './text.ts';

/** Returns JUnit XML with one test case per run. */
export function reportJunit(verdict: Verdict, replays: readonly string[]): string {
  const { runs, failures, warnings, output, durationMs } = verdict;
  const detailsOf = (run: number): string =>
    failures.flatMap((failure, i) => (failure.run === run ? failureText(failure, replays[i]) : [])).join('\n');
  const faultFree = failures.find(({ run }) => run === 0);
  const undisturbed: JunitCase = {
    name: 'undisturbed',
    result: faultFree && { type: 'failure', message: faultFree.findings[0]?.text ?? '', text: detailsOf(0) },
  };
  const cases = [
    undisturbed,
    ...runs.map((run) => caseOf(run, detailsOf(run.number))),
    ...verdictCases(verdict, output),
  ];
  return junitXml(cases, { name: 'keelson chaos', durationMs, output: warningsText(warnings) });
}

function caseOf({ number, faults, durationMs, result, text }: RunRecord, details: string): JunitCase {
  const run = { name: `run ${number}: ${faults.map(describeFault).join('; ') || 'no fault occurred'}`, durationMs };
  if (result === 'passed') return run;
  if (result === 'repaired') return { ...run, output: `repaired ${text}` };
  if (result === 'failed') return { ...run, result: { type: 'failure', message: text, text: details } };
  return { ...run, result: { type: 'skipped', message: `${result}: ${text}`, text: details } };
}
