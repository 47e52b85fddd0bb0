import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { counted } from '../base/counted.ts';
import { describeFault, type FaultKind } from './fault.ts';
import type { Cause, Finding } from './finding.ts';
import { SUITE_LIMITS } from './limits.ts';
import { replayText } from './replay-file.ts';
import type { Evidence, Outcome } from './verdict.ts';

export interface ReportOptions {
  readonly outcome: Outcome;
  readonly durationMs: number;
  readonly folder: string;
  /** The start of the files' names. */
  readonly prefix: string;
  readonly replayCommand: (file: string) => string;
}

export interface SuiteReport {
  readonly outcome: Outcome;
  readonly text: string;
  /** For `-o json`. */
  readonly data: object;
}

type SavedFinding = Omit<Finding, 'test' | 'scope' | 'log'> & { test: string; log: string; replay: string | undefined };

const CAUSES: Readonly<Record<Cause, string>> = {
  fault: 'fails with the fault, and passes without it',
  broken: 'fails without faults',
  flaky: 'flaky: it sometimes fails without faults',
  timing: 'depends on timing: it also fails if the controller is only slow, so it cannot judge this fault',
  unconfirmed: 'unconfirmed: it failed, but passed when it was repeated',
  undecided: 'undecided: it failed, and the search ended before the cause was known',
};

const HINTS: Readonly<Record<FaultKind, string>> = {
  'failed-write':
    'The write got a 500, and was not applied. Return the error, and make the steps before it repeatable.',
  'lost-response': 'The write was applied, but got a 504. The next reconcile must find its result and finish the work.',
  conflict: 'Another client wrote first. Return the error, and make the steps before it repeatable.',
  'late-watch': "The cache did not show this write for a moment. Use fixed names and the object's resourceVersion.",
  'broken-watch': 'Events were lost. Watch each kind that you read, and act on its state, not on single events.',
};

/** Writes the logs and replay files, and returns what the command prints. */
export function writeReport(evidence: Evidence, options: ReportOptions): SuiteReport {
  const { outcome, durationMs, folder, prefix, replayCommand } = options;
  const save = (name: string, text: string): string => {
    const path = join(folder, `${prefix}-${name}`);
    mkdirSync(folder, { recursive: true });
    writeFileSync(path, text);
    return path;
  };
  const ranked = evidence.findings.toSorted((a, b) => Number(b.cause === 'fault') - Number(a.cause === 'fault'));
  const findings = ranked.map((finding, i): SavedFinding => {
    const { suite, test, cause, faults, message } = finding;
    const log = save(`${i + 1}.log`, `${finding.log.join('\n')}\n`);
    const replay = faults.length === 0 ? undefined : replayCommand(save(`${i + 1}.json`, replayText(finding)));
    return { suite, test: test.name, cause, faults, message, log, replay };
  });
  const problems = evidence.problems.map(({ text, log = [] }) => ({
    text,
    output: log.slice(-SUITE_LIMITS.quotedLines),
  }));
  const summary = summarize(evidence, durationMs);
  const hidden = findings.length - SUITE_LIMITS.shownFindings;
  const lines = [
    ...findings.slice(0, SUITE_LIMITS.shownFindings).flatMap(describeFinding),
    ...(hidden > 0 ? [`Note:    -o json lists ${counted(hidden, 'more test')}`] : []),
    ...evidence.notes.map((note) => `Note:    ${note}`),
    ...problems.flatMap(({ text, output }) => [`Problem: ${text}`, ...output.map(quote)]),
    `${outcome.toUpperCase()}: ${summary}`,
  ];
  return { outcome, text: lines.join('\n'), data: { outcome, summary, durationMs, ...evidence, findings, problems } };
}

function describeFinding({ suite, test, cause, faults, message, log, replay }: SavedFinding): string[] {
  return [
    `Test:    ${test}${suite === '.' ? '' : ` (${suite})`}`,
    ...faults.map((fault) => `Fault:   ${describeFault(fault)}${fault.test === test ? '' : ` in ${fault.test}`}`),
    `Finding: ${CAUSES[cause]}`,
    ...message.map(quote),
    ...(cause === 'fault' && faults[0] ? [`Hint:    ${HINTS[faults[0].kind]}`] : []),
    `Log:     ${log}`,
    ...(replay === undefined ? [] : [`Replay:  ${replay}`]),
    '',
  ];
}

const quote = (line: string): string => `         | ${line}`;

function summarize({ findings, faults, tests }: Evidence, durationMs: number): string {
  const failures = findings.filter(({ cause }) => cause === 'fault').length;
  const others = findings.length - failures;
  const planned = faults.tried + faults.untried;
  return [
    ...(failures > 0 ? [counted(failures, 'failure')] : []),
    planned === 0
      ? 'no fault was injected'
      : `${faults.tried} of ${counted(planned, 'fault')} tried, in ${tests.hit} of ${counted(tests.all, 'test')}`,
    ...(faults.absent > 0 ? [`${faults.absent} more at writes that did not recur`] : []),
    ...(others > 0 ? [counted(others, 'inconclusive finding')] : []),
    `${Math.round(durationMs / 1000)} s`,
  ].join('; ');
}
