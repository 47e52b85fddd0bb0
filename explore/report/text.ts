import { adviceFor, describeDisturbance } from '../disturbance.ts';
import { isDifference } from '../finding.ts';
import { RUNNER_LIMITS } from '../limits.ts';
import type { Failure, Verdict } from '../verdict.ts';

export const HEADINGS: Readonly<Record<Verdict['outcome'], string>> = {
  passed: 'PASSED',
  failed: 'FAILED',
  error: 'NO VERDICT',
  interrupted: 'INTERRUPTED',
};

/** Returns the summary for a terminal. */
export function reportText(
  verdict: Verdict,
  files: { readonly replays: readonly string[]; readonly html: string },
): string {
  const { outcome, summary, failures, output } = verdict;
  if (outcome === 'error') return [`keelson: ${summary}`, ...quoted(output)].join('\n');
  const sections = failures.map((failure, i) => `${failureText(failure, files.replays[i])}\n`);
  return ['', ...sections, `${HEADINGS[outcome]}: ${summary}`, `Report: ${files.html}`].join('\n');
}

export function failureText({ faults, findings, isReproduced }: Failure, replay: string | undefined): string {
  const shown = findings.slice(0, RUNNER_LIMITS.shownFindings);
  const last = faults.at(-1);
  return [
    ...(last === undefined ? ['Fault:   none'] : faults.map((fault) => `Fault:   ${describeDisturbance(fault)}`)),
    ...shown.flatMap(({ kind, text, output = [] }) => [`Finding: ${kind}: ${text}`, ...quoted(output)]),
    ...(findings.length > shown.length ? [`         and ${findings.length - shown.length} more`] : []),
    ...(isReproduced || last === undefined ? [] : [`Note:    ${NOT_REPRODUCED}`]),
    ...(last === undefined ? [] : [`Hint:    ${adviceFor(last)}`]),
    ...(findings.every(isDifference) ? [`         ${MAY_BE_SLOW}`] : []),
    ...(replay === undefined ? [] : [`Replay:  ${commandLine(['keelson', 'chaos', 'replay', replay])}`]),
  ].join('\n');
}

export const MAY_BE_SLOW = 'If the program only retries later than --recovery-time, raise that instead.';
export const NOT_REPRODUCED = 'This failure was seen only once, so it may depend on timing.';

const quoted = (output: readonly string[]): readonly string[] =>
  excerpt(output, RUNNER_LIMITS.shownOutputLines).map((line) => `  | ${line}`);

/** Returns the last lines of an output, or the start of a Go panic, whose stack traces would hide its message. */
export function excerpt(output: readonly string[], count: number): readonly string[] {
  const panic = output.findLastIndex((line) => /^(?:panic|fatal error): /.test(line));
  return panic < 0 ? output.slice(-count) : output.slice(panic, panic + count);
}

/** Quotes words for a shell. */
export function commandLine(words: readonly string[]): string {
  return words.map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`)).join(' ');
}
