import { counted } from '../base/counted.ts';
import { messageOf } from '../base/error-message.ts';
import { RUNNER_LIMITS } from './limits.ts';
import { INTERRUPTED, TIMED_OUT } from './session.ts';
import { type Failure, seconds, type UntriedFault, type Verdict } from './verdict.ts';

type Results = Pick<
  Verdict,
  'runs' | 'failures' | 'warnings' | 'unconfirmed' | 'accepted' | 'repaired' | 'coverage' | 'durationMs'
>;

/** How a search ended. */
export interface Ending {
  /** Undefined if it ended by itself. */
  readonly error: unknown;
  /** The findings that still awaited their repair or repetition. */
  readonly undecided: readonly Failure[];
  /** The number of runs for which `--timeout` left no time. */
  readonly runsLeft: number;
}

/** Returns the outcome of a search or replay. */
export function conclude(results: Results, ending: Ending): Pick<Verdict, 'outcome' | 'summary'> {
  const { runs, failures, durationMs } = results;
  const faults = runs.flatMap((run) => run.faults);
  const done = `${counted(runs.length, 'run')} with ${counted(faults.length, 'fault')} in ${seconds(durationMs)}`;
  if (failures.length > 0)
    return { outcome: 'failed', summary: `${counted(failures.length, 'failure')} after ${done}` };
  if (ending.error === INTERRUPTED) return { outcome: 'interrupted', summary: `no failure in ${done}` };
  const obstacle = findObstacle(results, ending);
  if (obstacle !== undefined) return { outcome: 'error', summary: obstacle };
  const summary = [`no failure in ${done}`, ...remarksOn(results, ending)].join('; ');
  return { outcome: isComplete(results, ending) ? 'passed' : 'incomplete', summary };
}

/** Returns the reason why there is no verdict, if there is none. */
function findObstacle({ runs }: Results, { error, undecided: [suspect] }: Ending): string | undefined {
  if (error !== undefined && error !== TIMED_OUT) return messageOf(error);
  if (suspect !== undefined)
    return `--timeout passed before a finding was repaired or confirmed: ${suspect.findings[0]?.text}`;
  if (runs.some(({ result }) => result !== 'inconclusive')) return undefined;
  if (runs[0] !== undefined) return `every run was inconclusive: ${runs[0].text}`;
  return error === TIMED_OUT ? '--timeout passed before the first run with faults was complete' : undefined;
}

function isComplete({ runs, unconfirmed, coverage }: Results, { runsLeft }: Ending): boolean {
  if (unconfirmed.length > 0 || runs.some(({ result }) => result === 'unconfirmed')) return false;
  const isReplay = coverage.length === 0;
  if (isReplay) return runsLeft === 0;
  const { tried, open, untestable } = countFaults(coverage);
  return open === 0 && untestable <= RUNNER_LIMITS.maxUntestableShare * (tried + untestable);
}

function countFaults(coverage: Results['coverage']): Record<UntriedFault['type'] | 'tried', number> {
  const counts = { tried: 0, open: 0, untestable: 0, excluded: 0 };
  for (const { tried, untried } of coverage) {
    counts.tried += tried;
    for (const { type } of untried) counts[type]++;
  }
  return counts;
}

function remarksOn(results: Results, { runsLeft }: Ending): readonly string[] {
  const { runs, warnings, unconfirmed, accepted, coverage, repaired } = results;
  const { tried, open, untestable, excluded } = countFaults(coverage);
  const all = tried + open + untestable + excluded;
  const unclear = runs.filter(({ result }) => result === 'inconclusive');
  return [
    ...(all > 0 ? [`${tried} of ${counted(all, 'systematic fault')} tried`] : []),
    ...(excluded > 0 ? [`${excluded} excluded by the flags`] : []),
    ...(repaired[0] ? [`${repaired.length} repaired after up to ${seconds(repaired[0].afterMs)}`] : []),
    ...(unconfirmed.length > 0 ? [`${unconfirmed.length} unconfirmed`] : []),
    ...(warnings.length > 0 ? [counted(warnings.length, 'warning')] : []),
    ...(accepted.length > 0 ? [counted(accepted.length, 'accepted finding')] : []),
    ...(unclear.length > 0 ? [`${unclear.length} inconclusive`] : []),
    ...(runsLeft > 0 ? [`--timeout left ${counted(runsLeft, 'run')} untried`] : []),
  ];
}
