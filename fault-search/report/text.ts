import { counted } from '../../base/counted.ts';
import { shell } from '../../base/shell-word.ts';
import { describeFault } from '../fault.ts';
import { nameOf } from '../finding.ts';
import { RUNNER_LIMITS } from '../limits.ts';
import {
  type Coverage,
  describeRepair,
  type Failure,
  type RepairedRun,
  type Verdict,
  type Warning,
} from '../verdict.ts';
import { type Cause, groupByCause } from './causes.ts';
import { hintFor } from './hints.ts';

export const HEADINGS: Readonly<Record<Verdict['outcome'], string>> = {
  passed: 'PASSED',
  incomplete: 'INCOMPLETE',
  failed: 'FAILED',
  error: 'NO VERDICT',
  interrupted: 'INTERRUPTED',
};

/** Returns the summary for a terminal. */
export function reportText(
  verdict: Verdict,
  files: { readonly replays: readonly string[]; readonly html: string },
): string {
  const { outcome, summary, failures, unconfirmed, accepted, baseline, coverage, output } = verdict;
  if (outcome === 'error')
    return [`keelson: ${summary}`, ...quoted(output), ...warningsText(verdict.warnings)].join('\n');
  const causes = groupByCause(failures);
  const isLong = failures.length > 1;
  const sections = causes.flatMap((cause, i) => [
    ...(isLong ? [`Cause ${i + 1}: ${cause.text}\n`] : []),
    ...cause.members.map(({ failure, index }) => `${failureText(failure, files.replays[index])}\n`),
  ]);
  const unconfirmedParts = unconfirmed.flatMap(({ run, faults, findings }, i) => [
    `Unconfirmed: run ${run}: ${findings[0]?.text}`,
    ...faults.slice(-1).map((fault) => `  last fault: ${describeFault(fault)}`),
    `  ${[NOT_REPRODUCED, files.replays[failures.length + i] ?? []].flat().join(' Its faults: ')}`,
  ]);
  const repeats = verdict.runs.filter(
    ({ number, result }) => result === 'failed' && !failures.some(({ run }) => run === number),
  );
  const failing = baseline.filter(({ error }) => error !== undefined).map(({ step }) => step);
  return [
    '',
    ...(isLong ? [...indexText(causes), ''] : []),
    ...sections,
    ...(repeats.length > 0
      ? [
          `Also failed: ${counted(repeats.length, 'run')} with the findings above, after the same kind of fault; the report has their faults`,
        ]
      : []),
    ...repairedText(verdict.repaired),
    ...unconfirmedParts,
    ...warningsText(verdict.warnings),
    ...accepted.map((name) => `Accepted: ${name}`),
    ...(failing.length > 0
      ? [
          `Warning: without faults, the program keeps failing in step ${failing.join(', ')}; work after that error is not tested`,
        ]
      : []),
    ...(failures.length === 0 && coverage.length > 0 ? [...coverageTable(coverage), ''] : []),
    `${HEADINGS[outcome]}: ${summary}`,
    `Report: ${files.html}`,
  ].join('\n');
}

function indexText(causes: readonly Cause[]): readonly string[] {
  return [
    `${counted(causes.flatMap(({ members }) => members).length, 'failure')} with ${counted(causes.length, 'cause')}:`,
    ...causes.flatMap(({ text, members }, i) => [
      `  ${i + 1}. ${text}`,
      ...members.map(({ failure }) => `     - ${summaryOf(failure)}`),
    ]),
  ];
}

/** Returns a failure's line in an index. */
export const summaryOf = ({ run, findings: [first, ...more] }: Failure): string =>
  `run ${run}: ${first?.text}${more.length === 0 ? '' : ` (and ${more.length} more)`}`;

/** Returns the occasion of a warning. */
export function occasionOf({ finding, faults }: Warning): string {
  const last = faults.at(-1);
  if (finding.kind === 'varies') return 'baseline runs differ, probably because of a race; this is not compared';
  return last === undefined ? 'without any fault' : `last fault: ${describeFault(last)}`;
}

/** Groups warnings by their occasion. Those about the cluster's own objects are often consequences, and come last. */
export function warningsText(warnings: readonly Warning[]): readonly string[] {
  const isDerived = ({ finding }: Warning): number => Number(/^(?:Pod|ReplicaSet|Endpoint\w+) /.test(finding.subject));
  return [...new Set(warnings.map(occasionOf))].flatMap((occasion) => {
    const all = warnings.filter((one) => occasionOf(one) === occasion).sort((a, b) => isDerived(a) - isDerived(b));
    const shown = all.slice(0, RUNNER_LIMITS.shownFindings);
    return [
      ...shown.map(({ finding }) => `Warning: ${finding.kind}: ${finding.text}`),
      ...(all.length > shown.length ? [`         and ${all.length - shown.length} more in the report`] : []),
      `  ${occasion}`,
    ];
  });
}

/** Shows the slowest repair of each finding. */
function repairedText(repaired: readonly RepairedRun[]): readonly string[] {
  const subjects = repaired.map(({ findings: [first] }) => `${first?.kind} ${first?.subject}`);
  const shown = repaired
    .filter((_, i) => subjects.indexOf(subjects[i] ?? '') === i)
    .slice(0, RUNNER_LIMITS.shownFindings);
  return [
    ...shown.flatMap((repair) => [
      `Repaired ${describeRepair(repair)}`,
      `  run ${repair.run}: ${repair.faults.map(describeFault).join('; ')}`,
      ...quoted(repair.findings[0]?.output ?? []),
    ]),
    ...(repaired.length > shown.length ? [`Repaired: ${repaired.length - shown.length} more in the report`] : []),
  ];
}

function coverageTable(coverage: readonly Coverage[]): readonly string[] {
  const rows = coverage.map(
    (one) => [one.group, String(one.tried), String(one.untried.length), explainUntried(one)] as const,
  );
  return [['FAULTS', 'TRIED', 'UNTRIED', ''] as const, ...rows].map(([group, tried, untried, why]) =>
    `${group.padEnd(13)}${tried.padStart(7)}${untried.padStart(9)}  ${why}`.trimEnd(),
  );
}

/** Returns, for example, `12 not reached, 1 did not occur`. */
export function explainUntried({ group, tried, untried }: Coverage): string {
  if (tried + untried.length === 0)
    return group === 'leader' ? 'needs --replicas 2 and an election' : 'nothing to aim at';
  const reasons = untried.map(({ reason }) => reason);
  return [...new Set(reasons)]
    .map((reason) => `${reasons.filter((one) => one === reason).length} ${reason}`)
    .join(', ');
}

export function failureText(failure: Failure, replay: string | undefined): string {
  const { faults, findings } = failure;
  const shown = findings.slice(0, RUNNER_LIMITS.shownFindings);
  const hint = hintFor(failure);
  const accept = [...new Set(findings.map(nameOf))].flatMap((name) => ['--accept', name]);
  return [
    ...(faults.length === 0 ? ['Fault:   none'] : faults.map((fault) => `Fault:   ${describeFault(fault)}`)),
    ...shown.flatMap(({ kind, text, output = [] }) => [`Finding: ${kind}: ${text}`, ...quoted(output)]),
    ...(findings.length > shown.length ? [`         and ${findings.length - shown.length} more`] : []),
    ...(hint === undefined ? [] : [`Hint:    ${hint}`]),
    ...(replay === undefined ? [] : [`Replay:  ${shell`keelson chaos replay ${replay}`}`]),
    ...(replay === undefined ? [] : [`Accept:  ${shell`${accept}`}`]),
  ].join('\n');
}

export const NOT_REPRODUCED = 'No second run confirmed it: the cause may be a rare race or the end of the search.';

const quoted = (output: readonly string[]): readonly string[] =>
  excerpt(output, RUNNER_LIMITS.shownOutputLines).map((line) => `  | ${line}`);

/** Returns the last lines of an output, or the start of a Go panic, whose stack traces would hide its message. */
export function excerpt(output: readonly string[], count: number): readonly string[] {
  const panic = output.findLastIndex((line) => /^(?:panic|fatal error): /.test(line));
  return panic < 0 ? output.slice(-count) : output.slice(panic, panic + count);
}
