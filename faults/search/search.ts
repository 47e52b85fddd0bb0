import { confirm } from './confirm.ts';
import { type Disturbance, describeDisturbance } from './disturbance.ts';
import { systematicRuns } from './explore.ts';
import { CannotTest, type Finding, nameOf, overlap } from './finding.ts';
import type { Judge } from './judge.ts';
import { RUNNER_LIMITS } from './limits.ts';
import { type PlanOptions, SearchPlan } from './plan.ts';
import { runInParallel } from './pool.ts';
import type { TrialResult } from './trial.ts';
import { counted, type Failure, type RunRecord, seconds } from './verdict.ts';

export interface SearchOptions extends PlanOptions {
  readonly keepsGoing: boolean;
  /** Patterns for the names of findings that do not fail the test. */
  readonly accept: readonly RegExp[];
}

/** A run whose findings are not yet confirmed. */
interface Suspect {
  readonly record: RunRecord;
  readonly trial: TrialResult;
  isInProgress: boolean;
}

type Source = Pick<SearchPlan, 'size' | 'take' | 'note'>;

/** Runs faults and collects the results, which stay available if it is cancelled. */
export class Search {
  readonly runs: RunRecord[] = [];
  readonly failures: Failure[] = [];
  /** Findings that did not recur. */
  readonly unconfirmed: Failure[] = [];
  /** The names of the accepted findings that occurred. */
  readonly accepted = new Set<string>();
  plan: SearchPlan | undefined;
  readonly #judge: Judge;
  readonly #report: (line: string) => void;
  readonly #suspects = new Set<Suspect>();
  #accept: readonly RegExp[] = [];

  /** `report` is called with each line of progress. */
  constructor(judge: Judge, report: (line: string) => void) {
    this.#judge = judge;
    this.#report = report;
  }

  /** The findings whose confirmation is not complete. */
  get undecided(): readonly Failure[] {
    return [...this.#suspects]
      .filter(({ record, trial }) => !this.#isKnown(trial) && !this.failures.some(({ run }) => run === record.number))
      .map(({ record, trial }) => failureOf(trial, { run: record.number, isReproduced: false }));
  }

  /** Tries the systematic runs, then random ones. Errors: CannotTest. */
  async explore(options: SearchOptions): Promise<void> {
    if (!(await this.#recordBaseline())) return;
    const { trace, jobs } = this.#judge;
    const all = systematicRuns(trace, options.groups);
    if (all.length === 0)
      throw new CannotTest(
        'the undisturbed runs have no write or watch that the chosen faults could hit: does the workload give the program any work?',
      );
    this.plan = new SearchPlan(trace, options);
    this.#accept = options.accept;
    this.#report(
      `${counted(all.flat().length, 'fault')} fit into ${counted(all.length, 'systematic run')}; random ones follow; up to ${jobs} at a time`,
    );
    await this.#runAll(this.plan, options);
  }

  /** Runs the given faults until they cause a failure, a few times at most. Errors: CannotTest. */
  async replay(disturbances: readonly Disturbance[]): Promise<void> {
    if (!(await this.#recordBaseline()) || disturbances.length === 0) return;
    const left = Array.from({ length: RUNNER_LIMITS.attempts }, () => disturbances);
    await this.#runAll({ size: left.length, take: () => left.pop(), note: () => undefined }, { keepsGoing: false });
  }

  /** Reports whether there is a baseline; if not, an undisturbed run has failed. */
  async #recordBaseline(): Promise<boolean> {
    const failed = await this.#judge.record();
    if (failed !== undefined) this.failures.push(failureOf(failed, { run: 0, isReproduced: false }));
    return failed === undefined;
  }

  async #runAll(source: Source, { keepsGoing }: Pick<SearchOptions, 'keepsGoing'>): Promise<void> {
    const inProgress = (): readonly Suspect[] => [...this.#suspects].filter(({ isInProgress }) => isInProgress);
    // A similar finding waits, because it may turn out to be known.
    const isDue = ({ trial }: Suspect): boolean =>
      inProgress().every((other) => keepsGoing && !overlap(other.trial.findings, trial.findings));
    await runInParallel({
      limit: () => (keepsGoing || this.failures.length === 0 || inProgress().length > 0 ? this.#judge.jobs : 0),
      start: (signal) => {
        const suspect = [...this.#suspects].find(isDue);
        if (suspect !== undefined) return this.#investigate(suspect, signal);
        const isPaused = this.#suspects.size >= (keepsGoing ? RUNNER_LIMITS.maxSuspects : 1);
        const faults = isPaused ? undefined : source.take();
        return faults && this.#run(faults, source, signal);
      },
    });
    for (const { record, trial } of this.#suspects) if (this.#isKnown(trial)) this.#markFailed(record);
    this.#suspects.clear();
  }

  async #run(faults: readonly Disturbance[], source: Source, signal: AbortSignal): Promise<void> {
    const startMs = performance.now();
    const trial = await this.#judge.run(faults, signal);
    source.note(faults, trial);
    const [rest, durationMs] = [this.#withoutAccepted(trial), performance.now() - startMs];
    const record = { number: this.runs.length + 1, faults: trial.fired, durationMs, ...this.#classify(trial, rest) };
    this.runs.push(record);
    this.#report(`run ${record.number}/${source.size}: ${describeRun(record, faults)}`);
    if (record.result === 'unconfirmed') this.#suspects.add({ record, trial: rest, isInProgress: false });
    else if (trial.fired.length === 0 && trial.findings.length > 0) await this.#judge.learnFrom(trial, signal);
  }

  #withoutAccepted(trial: TrialResult): TrialResult {
    const isAccepted = ({ kind, subject, text }: Finding): boolean =>
      this.#accept.some((pattern) => pattern.test(`${kind}: ${subject}`) || pattern.test(`${kind}: ${text}`));
    for (const finding of trial.findings.filter(isAccepted)) this.accepted.add(nameOf(finding));
    return { ...trial, findings: trial.findings.filter((finding) => !isAccepted(finding)) };
  }

  #classify(
    { fired, findings: [any], inconclusive }: TrialResult,
    rest: TrialResult,
  ): Pick<RunRecord, 'result' | 'text'> {
    const [finding] = rest.findings;
    if (fired.length === 0) {
      const text =
        any === undefined ? 'the write that the fault is aimed at did not occur' : `before any fault, ${any.text}`;
      return { result: 'inconclusive', text: inconclusive ?? text };
    }
    if (finding !== undefined) return { result: this.#isKnown(rest) ? 'failed' : 'unconfirmed', text: finding.text };
    if (any !== undefined) return { result: 'accepted', text: any.text };
    return { result: inconclusive === undefined ? 'passed' : 'inconclusive', text: inconclusive ?? '' };
  }

  /** A part of a failure's findings can have a cause of its own, so it is known only after a fault in the same step. */
  #isKnown({ findings, fired }: TrialResult): boolean {
    const names = new Set(findings.map(nameOf));
    return this.failures.some((failure) => {
      const known = new Set(failure.findings.map(nameOf));
      const isSameStep = failure.faults.at(-1)?.at.step === fired.at(-1)?.at.step;
      return [...names].every((name) => known.has(name)) && (isSameStep || known.size === names.size);
    });
  }

  async #investigate(suspect: Suspect, signal: AbortSignal): Promise<void> {
    const { record, trial } = suspect;
    const run = record.number;
    let index: number | undefined;
    const onConfirmed = (result: TrialResult): void => {
      const rest = this.#withoutAccepted(result);
      this.#markFailed(record);
      if (index === undefined && this.#isKnown(rest)) return;
      index ??= this.failures.length;
      this.failures[index] = failureOf(rest, { run, isReproduced: true });
    };
    suspect.isInProgress = true;
    if (this.#isKnown(trial)) this.#markFailed(record);
    else
      await confirm(this.#judge, trial, { signal, report: (line) => this.#report(`run ${run} ${line}`), onConfirmed });
    if (this.runs[run - 1]?.result !== 'failed') this.unconfirmed.push(failureOf(trial, { run, isReproduced: false }));
    this.#suspects.delete(suspect);
  }

  #markFailed(record: RunRecord): void {
    this.runs[record.number - 1] = { ...record, result: 'failed' };
  }
}

const RESULT_WORDS = {
  passed: 'ok',
  failed: 'FAILED',
  unconfirmed: 'suspect',
  accepted: 'accepted',
  inconclusive: 'inconclusive',
} as const;

function describeRun({ result, durationMs, faults, text }: RunRecord, planned: readonly Disturbance[]): string {
  const shown = faults.at(-1) ?? planned[0];
  const more = faults.length > 1 ? ` (and ${faults.length - 1} more)` : '';
  return `${RESULT_WORDS[result]} (${seconds(durationMs)}); ${shown && describeDisturbance(shown)}${more}${text && `\n  ${text}`}`;
}

function failureOf(
  { fired, findings, step, timeline }: TrialResult,
  found: Pick<Failure, 'run' | 'isReproduced'>,
): Failure {
  return { ...found, faults: fired, findings, step, timeline };
}
