import { counted } from '../../base/counted.ts';
import { RUNNER_LIMITS } from '../limits.ts';
import type { SuiteKind } from './fault.ts';
import type { Cause } from './finding.ts';
import type { Evidence, Omissions } from './verdict.ts';

/** The finding that the report has for each cause of a test's failure. */
export const FINDINGS: Readonly<Record<Cause, { readonly kind: string; readonly text: string }>> = {
  fault: { kind: 'test-failed', text: 'it fails with the fault, and passes without it' },
  broken: { kind: 'broken', text: 'it fails without faults' },
  flaky: { kind: 'flaky', text: 'it sometimes fails without faults' },
  timing: { kind: 'timing', text: 'it also fails if the controller is only slow, so it cannot judge this fault' },
  unconfirmed: { kind: 'unconfirmed', text: 'it failed, but passed when it was repeated' },
  undecided: { kind: 'undecided', text: 'it failed, and the search ended before the cause was known' },
};

export const HINTS: Readonly<Record<SuiteKind, string>> = {
  error: 'The write got a 500, and was not applied. Return the error, and make the steps before it repeatable.',
  'lose-response': 'The write was applied, but got a 504. The next reconcile must find its result and finish the work.',
  conflict: 'Another client wrote first. Return the error, and make the steps before it repeatable.',
  'delay-watch':
    'The cache did not show this write for a moment. Do not rely on it to say that an object is absent or current.',
  'expire-watch': 'Events were lost. Watch each kind that you read, and act on its state, not on single events.',
};

/** Returns the lines that say what a search of a change has left out. */
export function describeOmissions({ since, changedFunctions, faults, lines, ...names }: Omissions): string[] {
  if (changedFunctions === 0) return [`Omitted: everything, because no Go function has changed since ${since}`];
  const listed = (title: string, all: readonly string[]): string[] => {
    const hidden = all.length - RUNNER_LIMITS.shownItems;
    const shown = [...all.slice(0, RUNNER_LIMITS.shownItems), ...(hidden > 0 ? [`${hidden} more`] : [])];
    return all.length === 0 ? [] : [`Omitted: ${title}: ${shown.join(', ')}`];
  };
  return [
    `Change:  ${counted(changedFunctions, 'function')} since ${since}`,
    ...(faults > 0
      ? [`Omitted: ${counted(faults, 'fault')} at ${counted(lines, 'line')} that the change does not touch`]
      : []),
    ...listed('changed functions that led to no write in any test', names.functionsWithoutWrite),
    ...listed('suites without a changed file, which did not run', names.suites),
  ];
}

/** Returns the text after the verdict. */
export function summarize({ findings, faults, tests, leftOut }: Evidence, durationMs: number): string {
  const failures = findings.filter(({ cause }) => cause === 'fault').length;
  const others = findings.length - failures;
  const planned = faults.tried + faults.untried;
  return [
    ...(failures > 0 ? [counted(failures, 'failure')] : []),
    planned === 0
      ? describeIdleSearch(leftOut)
      : `${faults.tried} of ${counted(planned, 'fault')} tried, in ${tests.hit} of ${counted(tests.all, 'test')}`,
    ...(faults.absent > 0 ? [`${faults.absent} more at writes that did not recur`] : []),
    ...(leftOut?.faults ? [`${leftOut.faults} omitted by --since`] : []),
    ...(others > 0 ? [counted(others, 'unconfirmed finding')] : []),
    `${Math.round(durationMs / 1000)} s`,
  ].join('; ');
}

function describeIdleSearch(leftOut: Omissions | undefined): string {
  if (leftOut === undefined) return 'no fault was injected';
  // The first run of a change may have injected faults before it was cut short.
  if (!leftOut.touchesNoWrite) return 'no fault has a result';
  const reason =
    leftOut.changedFunctions === 0 ? 'the change touches no write' : 'no test reaches a write of the change';
  return `${reason}, so no fault was injected`;
}
