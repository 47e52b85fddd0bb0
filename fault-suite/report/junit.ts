import { counted } from '../../base/counted.ts';
import { type JunitCase, junitXml, verdictCases } from '../../fault-search/report/junit-xml.ts';
import type { Evidence, Outcome } from '../verdict.ts';
import { CAUSES, describeFinding, type SavedFinding } from './text.ts';

export interface Verdict {
  readonly outcome: Outcome;
  readonly requiresComplete: boolean;
  readonly durationMs: number;
  readonly summary: string;
  /** The notes, problems and omissions. */
  readonly details: readonly string[];
}

/** Returns JUnit XML with one test case for each finding, each test that passed with its faults, and the verdict. */
export function junitOf(findings: readonly SavedFinding[], survivors: Evidence['survivors'], verdict: Verdict): string {
  const { summary, details, durationMs } = verdict;
  const cases: JunitCase[] = [
    ...findings.map((finding) => ({
      classname: finding.suite,
      name: finding.test,
      result: {
        type: finding.cause === 'fault' ? ('failure' as const) : ('skipped' as const),
        message: CAUSES[finding.cause],
        text: describeFinding(finding).join('\n'),
      },
    })),
    ...survivors.map(({ suite, test, faults }) => ({
      classname: suite,
      name: test,
      output: `passed with ${counted(faults, 'fault')}`,
    })),
  ];
  // Some readers reject a report without test cases.
  const [last = { name: 'verdict', output: summary }] = verdictCases(verdict, details);
  return junitXml([...cases, last], { name: 'keelson chaos test', durationMs, output: details });
}
