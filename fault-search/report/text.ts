import { counted } from '../../base/counted.ts';
import { RUNNER_LIMITS } from '../limits.ts';
import type { GroupCoverage, Incident, Result } from './result.ts';

/** Returns the summary for a terminal, without the incidents that are `printed` already. */
export function reportText(result: Result, printed?: ReadonlySet<Incident>): string {
  const { outcome, summary, output, failures, unconfirmed, remarks, coverage, files } = result;
  const hidden = unconfirmed.length - RUNNER_LIMITS.shownItems;
  return [
    ...failuresText(failures.filter((one) => !printed?.has(one))),
    ...unconfirmed.slice(0, RUNNER_LIMITS.shownItems).map((one) => `${incidentText(one)}\n`),
    ...(hidden > 0 ? [`Note:    -o json lists ${counted(hidden, 'more unconfirmed finding')}`] : []),
    ...remarks,
    ...(failures.length === 0 && coverage.length > 0 ? [...coverageTable(coverage), ''] : []),
    `${outcome.toUpperCase()}: ${summary}`,
    ...quoted(output),
    ...(files.html === undefined ? [] : [`Report: ${files.html}`]),
  ].join('\n');
}

/** Groups several failures by cause, and puts an index before them. */
function failuresText(failures: readonly Incident[]): readonly string[] {
  const textOf = (failure: Incident): string => `${incidentText(failure)}\n`;
  if (failures.length < 2) return failures.map(textOf);
  const causes = groupByCause(failures);
  return [
    `${counted(failures.length, 'failure')} with ${counted(causes.length, 'cause')}:`,
    ...causes.flatMap(([cause, all], i) => [`  ${i + 1}. ${cause}`, ...all.map((one) => `     - ${one.summary}`)]),
    '',
    ...causes.flatMap(([cause, all], i) => [`Cause ${i + 1}: ${cause}\n`, ...all.map(textOf)]),
  ];
}

/** Returns each cause with its incidents, in the order of their discovery. */
export const groupByCause = <T extends Incident>(all: readonly T[]): (readonly [string, readonly T[]])[] =>
  [...new Set(all.map(({ cause }) => cause))].map((cause) => [cause, all.filter((one) => one.cause === cause)]);

/** Returns the lines of an incident, which JUnit and GitHub's annotations have too. */
export function incidentText({ heading, faults, findings, hint, log, replay, accept }: Incident): string {
  const shown = findings.slice(0, RUNNER_LIMITS.shownFindings);
  const line = (label: string, text: string | undefined): string[] => (text ? [`${label.padEnd(9)}${text}`] : []);
  return [
    ...(heading === undefined ? [] : [heading]),
    ...(faults.length === 0 ? line('Fault:', 'none') : faults.flatMap(({ text }) => line('Fault:', text))),
    ...shown.flatMap(({ kind, text, output }) => [`Finding: ${kind}: ${text}`, ...quoted(output)]),
    ...(findings.length > shown.length ? line('', `and ${findings.length - shown.length} more`) : []),
    ...line('Hint:', hint),
    ...line('Log:', log),
    ...line('Replay:', replay),
    ...line('Accept:', accept),
  ].join('\n');
}

function coverageTable(coverage: readonly GroupCoverage[]): readonly string[] {
  const rows = coverage.map(
    (one) => [one.group, String(one.tried), String(one.untried.length), explainUntried(one)] as const,
  );
  return [['FAULTS', 'TRIED', 'UNTRIED', ''] as const, ...rows].map(([group, tried, untried, why]) =>
    `${group.padEnd(13)}${tried.padStart(7)}${untried.padStart(9)}  ${why}`.trimEnd(),
  );
}

/** Returns, for example, `12 not reached, 1 did not occur`. */
export function explainUntried({ group, tried, untried }: GroupCoverage): string {
  if (tried + untried.length === 0)
    return group === 'leader' ? 'needs --replicas 2 and an election' : 'nothing to aim at';
  const reasons = untried.map(({ reason }) => reason);
  return [...new Set(reasons)]
    .map((reason) => `${reasons.filter((one) => one === reason).length} ${reason}`)
    .join(', ');
}

export const quoted = (output: readonly string[]): string[] => output.map((line) => `  | ${line}`);
