import { shell } from '../../base/shell-word.ts';
import { escaped } from '../drawing/drawing.ts';
import type { Result, TestCase } from './result.ts';

/** Returns JUnit XML with the test cases of a result, and one for its verdict. */
export function reportJunit(result: Result): string {
  const cases = [...result.cases, verdictCase(result)];
  const count = (type: string): number => cases.filter((one) => one.result?.type === type).length;
  const totals = `tests="${cases.length}" failures="${count('failure')}" errors="${count('error')}" skipped="${count('skipped')}" time="${time(result.durationMs)}"`;
  return `<?xml version="1.0" encoding="UTF-8"?>
<testsuites ${totals}>
  <testsuite name="${xml(shell`keelson chaos ${result.command}`)}" ${totals}>
${cases.map(caseXml).join('\n')}
    <system-out>${xml(result.remarks.join('\n'))}</system-out>
  </testsuite>
</testsuites>
`;
}

/** A failure has its own test case, so this one marks only a search that neither passed nor failed. */
function verdictCase({ outcome, requiresComplete, summary, output, remarks }: Result): TestCase {
  if (outcome === 'passed' || outcome === 'failed') return { name: 'verdict', text: summary };
  const type = outcome === 'incomplete' && !requiresComplete ? 'skipped' : 'error';
  const text = [...output, ...remarks].join('\n');
  return { name: 'verdict', result: { type, message: `${outcome}: ${summary}` }, text };
}

function caseXml({ classname = 'keelson.chaos', name, durationMs = 0, result, text = '' }: TestCase): string {
  const body = result
    ? `<${result.type} message="${xml(result.message)}">${xml(text)}</${result.type}>`
    : text && `<system-out>${xml(text)}</system-out>`;
  return `    <testcase classname="${xml(classname)}" name="${xml(name)}" time="${time(durationMs)}">${body}</testcase>`;
}

const time = (ms: number): string => (ms / 1000).toFixed(3);

/** Escapes text. XML 1.0 cannot represent most control characters, not even as references. */
const xml = (text: string): string =>
  escaped(text).replace(/[^\t\n\r\u0020-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu, '\ufffd');
