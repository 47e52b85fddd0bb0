import { counted } from '../../base/counted.ts';
import { listNames } from '../nodes/text.ts';
import { type Report, STEPS, type StepReport } from './model.ts';

/** Formats a report: one line for each step, and then each cause with its remedy. */
export function formatReport(report: Report): string {
  const notes = report.notes.map((note) => `Note: ${note}.`);
  const parts = [report.steps.map(formatStep), notes, formatFailures(report.steps), [verdictOf(report)]];
  return parts
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.join('\n'))
    .join('\n\n');
}

function formatStep({ step, result, passed, failed, skipped }: StepReport): string {
  const isUniform = result === 'skipped' && skipped.length === 1;
  const details = [
    ...(result === 'passed' ? [`${STEPS[step]} (${counted(passed.length, 'node')})`] : []),
    ...(result === 'failed' ? [`on ${listNames(failed.flatMap(({ nodes }) => nodes))}`] : []),
    ...skipped.map(({ reason, nodes }) => (isUniform ? reason : `not tried on ${listNames(nodes)}: ${reason}`)),
  ];
  return `${step.padEnd(9)}${(result === 'failed' ? 'FAILED' : result).padEnd(9)}${details.join('; ')}`;
}

/** Returns the names of the steps that have not failed, in one line for each result. */
export function formatOutline(steps: readonly StepReport[]): readonly string[] {
  const groups = new Map<string, readonly string[]>();
  for (const { step, result, skipped } of steps) {
    const title = result === 'skipped' ? `skipped, because ${skipped[0]?.reason}` : result;
    if (result !== 'failed') groups.set(title, [...(groups.get(title) ?? []), step]);
  }
  return [...groups].map(([title, names]) => `${title}: ${names.join(', ')}`);
}

/** Returns the lines that explain all failures. */
export const formatFailures = (steps: readonly StepReport[]): readonly string[] =>
  steps.flatMap(({ step, failed }) =>
    failed.flatMap(({ kind, nodes, cause, evidence, remedy }) => [
      `- The step ${step} failed on ${listNames(nodes)}. Likely cause: ${cause}.`,
      ...(kind === 'consequence' ? [] : [`  Observed: ${evidence}`, `  Remedy: ${remedy}.`]),
    ]),
  );

function verdictOf({ result, steps }: Report): string {
  if (result === 'failed') return 'The check failed.';
  if (result === 'skipped') return 'Nothing was checked.';
  const { length } = steps.filter((step) => step.result === 'skipped');
  return length === 0 ? 'The check passed.' : `The check passed, with ${counted(length, 'step')} skipped.`;
}
