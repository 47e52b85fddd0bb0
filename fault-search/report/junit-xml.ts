import { escaped } from '../drawing/drawing.ts';

export interface JunitCase {
  readonly classname?: string;
  readonly name: string;
  readonly durationMs?: number;
  /** Absent if it passed. */
  readonly result?: JunitResult | undefined;
  readonly output?: string | undefined;
}

interface JunitResult {
  readonly type: 'failure' | 'error' | 'skipped';
  readonly message: string;
  readonly text: string;
}

/** Returns a JUnit report with one test suite. */
export function junitXml(
  cases: readonly JunitCase[],
  { name, durationMs, output }: { name: string; durationMs: number; output: readonly string[] },
): string {
  const count = (type: JunitResult['type']): number => cases.filter(({ result }) => result?.type === type).length;
  const totals = `tests="${cases.length}" failures="${count('failure')}" errors="${count('error')}" skipped="${count('skipped')}" time="${time(durationMs)}"`;
  return `<?xml version="1.0" encoding="UTF-8"?>
<testsuites ${totals}>
  <testsuite name="${xml(name)}" ${totals}>
${cases.map(testCase).join('\n')}
    <system-out>${xml(output.join('\n'))}</system-out>
  </testsuite>
</testsuites>
`;
}

/** Returns a test case for a search that neither passed nor failed, and otherwise none. */
export function verdictCases(
  { outcome, requiresComplete, summary }: { outcome: string; requiresComplete: boolean; summary: string },
  output: readonly string[],
): JunitCase[] {
  if (outcome === 'passed' || outcome === 'failed') return [];
  const type = outcome === 'incomplete' && !requiresComplete ? 'skipped' : 'error';
  return [{ name: 'verdict', result: { type, message: `${outcome}: ${summary}`, text: output.join('\n') } }];
}

function testCase({ classname = 'keelson.chaos', name, durationMs = 0, result, output }: JunitCase): string {
  const element = result && `<${result.type} message="${xml(result.message)}">${xml(result.text)}</${result.type}>`;
  const printed = output && `<system-out>${xml(output)}</system-out>`;
  return `    <testcase classname="${xml(classname)}" name="${xml(name)}" time="${time(durationMs)}">${element ?? ''}${printed ?? ''}</testcase>`;
}

const time = (ms: number): string => (ms / 1000).toFixed(3);

/** Escapes text. XML 1.0 cannot represent most control characters, not even as references. */
const xml = (text: string): string =>
  escaped(text).replace(/[^\t\n\r\u0020-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu, '\ufffd');
