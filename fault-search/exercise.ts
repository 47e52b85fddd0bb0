import { counted } from '../base/counted.ts';
import { CannotTest } from './finding.ts';
import type { Settings } from './settings.ts';
import type { Line, TimelineRecord } from './timeline.ts';
import type { TrialResult } from './trial/types.ts';
import { type StepSummary, seconds } from './verdict.ts';

/** An error as klog, zap, slog and logrus print it. */
const LOGGED_ERROR = /^E\d{4} |\bERROR\b|level"?[=:] ?"?error|Reconciler error|^\w*Error: /;
/** kopf logs this once, and waits longer than a step before it tries again. */
const POSTPONED = /failed with an exception.* will (?:try again|retry)/i;
/** Conflicts and absent objects are routine. */
const REJECTED = /→ (?:400|401|403|422|5\d\d)$/;

/** Returns what the program did in each step of a baseline run. */
export function summarize({ trace, pace, timeline }: TrialResult, { settleMs }: Settings): readonly StepSummary[] {
  const starts = timeline.lines.filter(({ kind }) => kind === 'step');
  const errors = timeline.lines.filter(isError);
  return pace.map(({ workMs }, step) => {
    const startMs = starts[step]?.atMs ?? 0;
    const [fromMs, toMs] = [startMs + workMs + settleMs, starts[step + 1]?.atMs ?? Infinity];
    const lasting = errors.filter(({ atMs }) => atMs > fromMs && atMs < toMs);
    // A retry that had come would have been followed by further changes.
    const postponed = errors.findLast(
      ({ atMs, text }) => atMs > Math.max(startMs, fromMs - 2 * settleMs) && atMs < toMs && POSTPONED.test(text),
    );
    const own = trace.writes.filter((write) => write.step === step && write.by === 'program');
    return {
      step,
      durationMs: Math.round(workMs),
      writes: own.map(({ verb, resource }) => `${verb} ${resource}`),
      error: (postponed ?? (lasting.length > 1 ? lasting.at(-1) : undefined))?.text,
    };
  });
}

/** Reports whether a line is an error that the program logged, or a request of it that was rejected. */
export const isError = ({ kind, source, text }: Line): boolean =>
  source.startsWith('replica-') && (kind === 'output' ? LOGGED_ERROR : REJECTED).test(text);

/** Returns a line such as `step 1: 3 writes in 0.4 s: create secrets, update databases`, and another for an error. */
export function describeStep({ step, durationMs, writes, error }: StepSummary): string {
  const what = `${counted(writes.length, 'write')} in ${seconds(durationMs)}: ${[...new Set(writes)].join(', ')}`;
  const failing = error === undefined ? '' : `\n    keeps failing: ${explain(error).join('\n    ')}`;
  return `${step === 0 ? 'start' : `step ${step}`}: ${writes.length === 0 ? 'no writes' : what}${failing}`;
}

/** Returns lines about the program's last error in a run's last step, which may explain why a command failed. */
export function describeLastError({ lines }: TimelineRecord): readonly string[] {
  const error = lines.slice(lines.findLastIndex(({ kind }) => kind === 'step')).findLast(isError);
  return error === undefined ? [] : explain(`the program's last error: ${error.text}`);
}

const SHOWN_ERROR_LENGTH = 600;

const ADVICE: readonly (readonly [RegExp, string])[] = [
  [
    /dial (?:tcp|udp)|ENETUNREACH|ENOTFOUND|EAI_AGAIN/,
    "no server runs in a simulated Pod; if the program connects to those that are ready, pass --unready '*'",
  ],
  [
    /no matches for |failed to get API group resources/,
    'the cluster lacks this kind; add its CustomResourceDefinition to --deploy or --manifests',
  ],
];

/** Returns the advice that fits an error of the program. */
export const adviceOn = (error: string): readonly string[] =>
  ADVICE.flatMap(([pattern, advice]) => (pattern.test(error) ? advice : []));

/** Returns the start of an error, and any advice that fits it. */
const explain = (error: string): readonly string[] => [error.slice(0, SHOWN_ERROR_LENGTH), ...adviceOn(error)];

/** Checks that a baseline run made the program work. A `--check` may test work elsewhere. Errors: CannotTest. */
export function checkExercised(run: TrialResult, settings: Settings): void {
  if (settings.replicas === 0 || settings.check.length > 0) return;
  const { writes } = run.trace;
  const given = new Set(writes.filter(({ by }) => by === 'workload').map(({ resource }) => resource));
  const own = writes.filter(({ by, step }) => by === 'program' && (step > 0 || given.size === 0));
  const output = run.timeline.lines
    .filter((line) => isError(line) || (line.kind === 'output' && line.source.startsWith('replica-')))
    .map(({ text }) => text);
  const denied = run.timeline.lines.findLast((line) => isError(line) && line.text.endsWith('→ 403'));
  if (own.length === 0 && denied !== undefined)
    throw new CannotTest(
      `inconclusive: the program changes nothing, and RBAC or admission forbids its requests: ${denied.text}`,
      output,
    );
  if (own.length === 0)
    throw new CannotTest(
      'inconclusive: the workload makes the program change nothing; if it works outside the cluster, add a --check',
      output,
    );
  const error = summarize(run, settings).find((one) => one.step > 0 && one.error !== undefined)?.error;
  const onlyMarks = own.every(
    ({ verb, resource }) => /update|patch/.test(verb) && given.has(resource.replace(/\/.*/, '')),
  );
  if (error !== undefined && onlyMarks)
    throw new CannotTest(
      'inconclusive: without any fault, the program keeps failing and creates nothing; if that is intended, add a --check',
      [error],
    );
}
