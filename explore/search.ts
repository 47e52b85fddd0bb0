import { confirm } from './confirm.ts';
import { type Disturbance, describeDisturbance } from './disturbance.ts';
import { systematicRuns } from './explore.ts';
import { CannotTest, type Finding, nameOf, overlap } from './finding.ts';
import type { Judge } from './judge.ts';
import { RUNNER_LIMITS } from './limits.ts';
import { Plan, type PlanOptions } from './plan.ts';
import { inParallel } from './pool.ts';
import type { TrialResult } from './trial.ts';
import { counted, type Failure, type RunRecord, seconds } from './verdict.ts';

export interface SearchOptions extends PlanOptions {
  readonly keepsGoing: boolean;
  /** Patterns for the names of findings that do not fail the test. */
  readonly accept: readonly RegExp[];
}

type Runner = Pick<Judge, 'jobs' | 'trace' | 'record' | 'run' | 'runPatiently' | 'control'>;
type Source = Pick<Plan, 'size' | 'take' | 'note'>;

/** Runs faults and collects the results, which stay available if it is cancelled. */
export class Search {
  readonly runs: RunRecord[] = [];
  readonly failures: Failure[] = [];
  /** Findings that did not recur. */
  readonly unconfirmed: Failure[] = [];
  /** The names of the accepted findings that occurred. */
  readonly accepted = new Set<string>();
  /** The finding that is being confirmed. */
  suspect: Failure | undefined;
  plan: Plan | undefined;
  readonly #judge: Runner;
  readonly #report: (line: string) => void;
  #accept: readonly RegExp[] = [];

  /** `report` is called with each line of progress. */
  constructor(judge: Runner, report: (line: string) => void) {
    this.#judge = judge;
    this.#report = report;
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
    this.plan = new Plan(trace, options);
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
    const start = (signal: AbortSignal) => {
      const [faults, startMs] = [source.take(), performance.now()];
      return (
        faults &&
        this.#judge.run(faults, signal).then((trial) => ({ faults, trial, durationMs: performance.now() - startMs }))
      );
    };
    for await (const { faults, trial, durationMs } of inParallel(start, () => this.#judge.jobs)) {
      source.note(faults, trial);
      const rest = this.#withoutAccepted(trial);
      const run = { number: this.runs.length + 1, faults: trial.fired, durationMs, ...this.#classify(trial, rest) };
      this.runs.push(run);
      this.#report(`run ${run.number}/${source.size}: ${describeRun(run, faults)}`);
      if (run.result === 'unconfirmed') await this.#investigate(run, rest);
      // A finding before the first fault shows that the baseline may be incomplete.
      else if (trial.fired.length === 0 && trial.findings.length > 0) await this.#judge.control(trial.step);
      if (this.failures.length > 0 && !keepsGoing) return;
    }
  }

  #withoutAccepted(trial: TrialResult): TrialResult {
    const isAccepted = (finding: Finding): boolean =>
      this.#accept.some((pattern) => pattern.test(nameOf(finding)) || pattern.test(`${finding.kind}: ${finding.text}`));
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

  #isKnown({ findings, fired }: TrialResult): boolean {
    return this.failures.some(
      (known) =>
        overlap(known.findings, findings) && known.faults.every(({ kind }) => fired.some((one) => one.kind === kind)),
    );
  }

  async #investigate(record: RunRecord, trial: TrialResult): Promise<void> {
    const [run, index] = [record.number, this.failures.length];
    this.suspect = failureOf(trial, { run, isReproduced: false });
    const others = this.unconfirmed.push(this.suspect) - 1;
    await confirm(this.#judge, trial, {
      report: this.#report,
      onConfirmed: (result) => {
        this.unconfirmed.length = others;
        this.failures[index] = failureOf(this.#withoutAccepted(result), { run, isReproduced: true });
        this.runs[run - 1] = { ...record, result: 'failed' };
      },
    });
    this.suspect = undefined;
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
