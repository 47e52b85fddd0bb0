import { counted } from '../../base/counted.ts';
import { describeFault } from '../fault.ts';
import { RUNNER_LIMITS } from '../limits.ts';
import { describeRepair, type RepairedRun, type Verdict, type Warning } from '../verdict.ts';
import { quoted } from './text.ts';

export const NOT_REPRODUCED = 'No second run confirmed it: the cause may be a rare race or the end of the search.';

/** Returns the lines about what `keelson chaos run` has seen besides its failures. */
export function remarksOf({ runs, failures, repaired, warnings, accepted, baseline }: Verdict): readonly string[] {
  const repeats = runs.filter(
    ({ number, result }) => result === 'failed' && !failures.some(({ run }) => run === number),
  );
  const failing = baseline.filter(({ error }) => error !== undefined).map(({ step }) => step);
  return [
    ...(repeats.length > 0
      ? [
          `Also failed: ${counted(repeats.length, 'run')} with the findings above, after the same kind of fault; the report has their faults`,
        ]
      : []),
    ...repairedText(repaired),
    ...warningsText(warnings),
    ...accepted.map((name) => `Accepted: ${name}`),
    ...(failing.length > 0
      ? [
          `Warning: without faults, the program keeps failing in step ${failing.join(', ')}; work after that error is not tested`,
        ]
      : []),
  ];
}

/** Returns the occasion of a warning. */
export function occasionOf({ finding, faults }: Warning): string {
  const last = faults.at(-1);
  if (finding.kind === 'varies') return 'baseline runs differ, probably because of a race; this is not compared';
  return last === undefined ? 'without any fault' : `last fault: ${describeFault(last)}`;
}

/** Groups warnings by their occasion. Those about the cluster's own objects are often consequences, and come last. */
function warningsText(warnings: readonly Warning[]): readonly string[] {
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
      ...quoted(excerpt(repair.findings[0]?.output ?? [])),
    ]),
    ...(repaired.length > shown.length ? [`Repaired: ${repaired.length - shown.length} more in the report`] : []),
  ];
}

/** Returns the last lines of an output, or the start of a Go panic, whose stack traces would hide its message. */
export function excerpt(output: readonly string[], count: number = RUNNER_LIMITS.shownOutputLines): readonly string[] {
  const panic = output.findLastIndex((line) => /^(?:panic|fatal error): /.test(line));
  return panic < 0 ? output.slice(-count) : output.slice(panic, panic + count);
}
