import { escaped } from '../drawing/drawing.ts';
import { describeFault } from '../fault.ts';
import type { Failure, RunRecord, Verdict } from '../verdict.ts';
import { failureText, warningsText } from './text.ts';

/** Returns JUnit XML with one test case per run. */
export function reportJunit(
  { runs, failures, warnings, outcome, requiresComplete, summary, output, durationMs }: Verdict,
  replays: readonly string[],
): string {
  const detailsOf = (run: number): string =>
    failures.flatMap((failure, i) => (failure.run === run ? failureText(failure, replays[i]) : [])).join('\n');
  const faultFree: Failure | undefined = failures.find(({ run }) => run === 0);
  const hasError = outcome === 'error' || outcome === 'interrupted' || (outcome === 'incomplete' && requiresComplete);
  const hasGap = outcome === 'incomplete' && !hasError;
  const cases = [
    testCase('undisturbed', 0, faultFree && element('failure', faultFree.findings[0]?.text ?? '', detailsOf(0))),
    ...runs.map((run) => testCase(nameOf(run), run.durationMs, resultOf(run, detailsOf(run.number)))),
    ...(hasError || hasGap
      ? [testCase('verdict', 0, element(hasError ? 'error' : 'skipped', `${outcome}: ${summary}`, output.join('\n')))]
      : []),
  ];
  const count = (result: RunRecord['result']): number => runs.filter((run) => run.result === result).length;
  const failed = count('failed') + (faultFree === undefined ? 0 : 1);
  const totals = `tests="${cases.length}" failures="${failed}" errors="${Number(hasError)}" skipped="${Number(hasGap) + runs.length - count('passed') - count('repaired') - count('failed')}" time="${time(durationMs)}"`;
  return `<?xml version="1.0" encoding="UTF-8"?>
<testsuites ${totals}>
  <testsuite name="keelson chaos" ${totals}>
${cases.join('\n')}
    <system-out>${xml(warningsText(warnings).join('\n'))}</system-out>
  </testsuite>
</testsuites>
`;
}

const nameOf = ({ number, faults }: RunRecord): string =>
  `run ${number}: ${faults.map(describeFault).join('; ') || 'no fault occurred'}`;

function resultOf({ result, text }: RunRecord, details: string): string | undefined {
  if (result === 'passed') return undefined;
  if (result === 'repaired') return `<system-out>${xml(`repaired ${text}`)}</system-out>`;
  return result === 'failed' ? element('failure', text, details) : element('skipped', `${result}: ${text}`, details);
}

const testCase = (name: string, ms: number, result = ''): string =>
  `    <testcase classname="keelson.chaos" name="${xml(name)}" time="${time(ms)}">${result}</testcase>`;
const element = (tag: string, message: string, text: string): string =>
  `<${tag} message="${xml(message)}">${xml(text)}</${tag}>`;
const time = (ms: number): string => (ms / 1000).toFixed(3);

/** XML 1.0 cannot represent most control characters, not even as references. */
const xml = (text: string): string =>
  escaped(text).replace(/[^\t\n\r\u0020-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu, '\ufffd');
