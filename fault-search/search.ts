import { counted } from '../base/counted.ts';
import { availableMemoryBytes } from '../io/node/memory.ts';
import { isAccepted } from './accept.ts';
import { confirm } from './confirm.ts';
import type { Repair } from './convergence.ts';
import { systematicRuns } from './explore.ts';
import { describeFault, type Fault } from './fault.ts';
import { CannotTest, type Finding, isPermanent, nameOf } from './finding.ts';
import { RUNNER_LIMITS } from './limits.ts';
import type { Oracle } from './oracle.ts';
import { type PlanOptions, SearchPlan } from './plan.ts';
import { runInParallel } from './pool.ts';
import {
  advance,
  failuresOf,
  initialTriage,
  isConfirmed,
  isKnown,
  isOpen,
  nextToConfirm,
  resultsOf,
  type Suspect,
  type Triage,
  type TriageEvent,
} from './triage.ts';
import type { TrialResult } from './trial/types.ts';
import { describeRepair, type Failure, type RepairedRun, type RunRecord, seconds } from './verdict.ts';

export interface SearchOptions extends PlanOptions {
  readonly keepsGoing: boolean;
  /** Patterns for the names of findings that do not fail the test. */
  readonly accept: readonly string[];
}

type Runner = Pick<
  Oracle,
  'jobs' | 'hasRoom' | 'measureRoom' | 'waits' | 'trace' | 'warnings' | 'record' | 'run' | 'control' | 'learnFrom'
>;
type Source = Pick<SearchPlan, 'size' | 'take' | 'isSystematic' | 'withdraw' | 'finish'>;

/** Makes the runs that the plan and the triage ask for. The results stay available if it is cancelled. */
export class Search {
  plan: SearchPlan | undefined;
  /** Whether it started no more runs, because their waits would have outlasted the deadline. */
  isOutOfTime = false;
  readonly #oracle: Runner;
  readonly #deadlineMs: number;
  readonly #report: (line: string) => void;
  readonly #runs: RunRecord[] = [];
  readonly #repaired: RepairedRun[] = [];
  readonly #accepted = new Set<string>();
  /** By the ID of their suspect. */
  readonly #confirmations = new Map<number, AbortController>();
  #triage: Triage;
  #accept: readonly string[] = [];

  /** `report` is called with each line of progress. `deadlineMs` is a value of `performance.now()`. */
  constructor(oracle: Runner, report: (line: string) => void, deadlineMs = Infinity) {
    this.#oracle = oracle;
    this.#triage = initialTriage(oracle.waits);
    this.#report = report;
    this.#deadlineMs = deadlineMs;
  }

  get results() {
    const { failedRuns, ...found } = resultsOf(this.#triage);
    const runs = this.#runs.map(
      (run): RunRecord => (failedRuns.includes(run.number) ? { ...run, result: 'failed' } : run),
    );
    return {
      ...found,
      runs,
      coverage: this.plan?.coverage(runs) ?? [],
      repaired: this.#repaired.toSorted((a, b) => b.afterMs - a.afterMs),
      warnings: this.#oracle.warnings.filter(({ finding }) => !this.#accepts(finding)),
      accepted: [...this.#accepted],
    };
  }

  /** Tries the systematic runs, then random ones. Errors: CannotTest. */
  async explore(options: SearchOptions): Promise<void> {
    this.#accept = options.accept;
    await this.#oracle.record();
    const { trace, jobs } = this.#oracle;
    if (systematicRuns(trace, options.selectors).length === 0)
      throw new CannotTest(
        'the baseline runs have no request that the chosen faults could hit: does the workload give the program any work?',
      );
    this.plan = new SearchPlan(trace, options);
    const all = this.plan.queued;
    this.#report(
      `${counted(all.flat().length, 'fault')} fit into ${counted(all.length, 'systematic run')}; random ones follow; up to ${jobs} at a time`,
    );
    await this.#runAll(this.plan, options);
  }

  /** Runs the given faults until they cause a failure, a few times at most. Errors: CannotTest. */
  async replay(faults: readonly Fault[]): Promise<void> {
    await this.#oracle.record();
    if (faults.length === 0) return;
    const left = Array.from({ length: RUNNER_LIMITS.attempts }, () => faults);
    const source: Source = {
      size: left.length,
      take: () => left.pop(),
      isSystematic: () => false,
      withdraw: () => undefined,
      finish: () => undefined,
    };
    await this.#runAll(source, { keepsGoing: false });
  }

  #apply(event: TriageEvent): void {
    this.#triage = advance(this.#triage, event, performance.now());
    for (const [id, confirmation] of this.#confirmations)
      if (!this.#triage.suspects.some((one) => one.id === id)) confirmation.abort();
  }

  #runAll(source: Source, { keepsGoing }: Pick<SearchOptions, 'keepsGoing'>): Promise<void> {
    return runInParallel({
      measureRoom: () => this.#oracle.measureRoom(),
      limit: () => {
        if (!keepsGoing && this.#triage.suspects.some((one) => isConfirmed(one) && !isOpen(one))) return 0;
        return this.#oracle.hasRoom ? Infinity : 1;
      },
      start: (signal) => {
        const suspect = nextToConfirm(this.#triage, keepsGoing ? this.#oracle.jobs : 1, performance.now());
        if (suspect !== undefined) return this.#confirm(suspect, signal);
        const open = this.#triage.suspects.filter(isOpen);
        const limit = availableMemoryBytes() < RUNNER_LIMITS.minFreeBytes ? 1 : RUNNER_LIMITS.maxSuspects;
        const isPaused = open.length >= limit || (!keepsGoing && open.some(({ isWaiting }) => !isWaiting));
        const leftMs = this.#deadlineMs - performance.now();
        this.isOutOfTime = this.#repaired.some(({ run }) => 1.5 * (this.#runs[run - 1]?.durationMs ?? 0) > leftMs);
        const faults = isPaused || this.isOutOfTime ? undefined : source.take();
        return faults && this.#run(faults, source, signal);
      },
    });
  }

  async #run(faults: readonly Fault[], source: Source, signal: AbortSignal): Promise<void> {
    const startMs = performance.now();
    const isSystematic = source.isSystematic(faults);
    // A run gets its number with its first line of progress.
    let run = 0;
    const record = (trial: TrialResult, result: Pick<RunRecord, 'result' | 'text'>, state?: string): void => {
      run ||= this.#runs.length + 1;
      const made = {
        number: run,
        isSystematic,
        faults: trial.fired,
        durationMs: performance.now() - startMs,
        ...result,
      };
      this.#runs[run - 1] = made;
      this.#report(`run ${run}/${source.size}: ${describeRun(made, faults, state)}`);
    };
    const onDivergence = (trial: TrialResult): boolean => {
      const seen = this.#evidenceOf(trial, run);
      const isRepeat = this.#triage.slowestRepairMs === 0 && this.#isKnown(seen);
      if (seen.findings[0] === undefined || seen.findings.some(isPermanent) || isRepeat) return false;
      source.withdraw(faults, trial);
      const state = `waiting up to ${seconds(this.#oracle.waits.fullMs)} for a repair (--patience)`;
      if (!this.#triage.suspects.some((one) => one.seen.run === run))
        record(trial, { result: 'unconfirmed', text: seen.findings[0].text }, state);
      this.#apply({ type: 'found', seen: { ...seen, run }, isWaiting: true });
      return true;
    };
    const onConvergence = (repair?: Repair): void => this.#apply({ type: repair ? 'repaired' : 'dismissed', run });
    const onOverload = (trial: TrialResult): void => {
      const [finding] = this.#evidenceOf(trial, run).findings;
      if (finding === undefined || trial.fired.length === 0) onConvergence();
      else {
        record(trial, { result: 'unconfirmed', text: finding.text }, 'overloaded');
        this.#apply({ type: 'overloaded', seen: this.#evidenceOf(trial, run) });
      }
    };
    // A replay has no other runs that could try the later faults.
    const trial = await this.#oracle.run(faults, {
      signal,
      onDivergence,
      onConvergence,
      onOverload,
      withdraws: source === this.plan,
    });
    const repairs = trial.repairs
      .map((repair) => ({ ...repair, findings: repair.findings.filter((one) => !this.#accepts(one)) }))
      .filter(({ findings }) => findings.length > 0);
    const outcome = this.#classify({ ...trial, repairs });
    record(trial, outcome);
    source.finish(faults, trial);
    this.#apply({ type: 'ended', run, tested: outcome.result === 'inconclusive' ? [] : trial.fired });
    this.#repaired.push(...repairs.map((repair) => ({ ...repair, run, faults: trial.fired })));
    if (outcome.result !== 'unconfirmed') onConvergence();
    else this.#apply({ type: 'found', seen: this.#evidenceOf(trial, run), isWaiting: false });
    if (trial.fired.length === 0 && trial.findings.length > 0) await this.#oracle.learnFrom(trial, signal);
  }

  async #confirm({ id, seen, waitMs }: Suspect, over: AbortSignal): Promise<void> {
    const { run } = seen;
    const cleared = new AbortController();
    this.#confirmations.set(id, cleared);
    this.#apply({ type: 'confirmation', id, state: 'running' });
    if (!this.#isKnown(seen))
      await confirm(this.#oracle, seen, {
        signal: AbortSignal.any([over, cleared.signal]),
        report: (line) => this.#report(`run ${run} ${line}`),
        waitMs,
        findings: () => this.#triage.suspects.find((one) => one.id === id)?.seen.findings ?? [],
        onConfirmed: (trial) =>
          this.#apply({ type: 'repeated', id, repetition: { ...this.#evidenceOf(trial, run), isReproduced: true } }),
      }).catch((error: unknown) => {
        if (!cleared.signal.aborted) throw error;
      });
    this.#confirmations.delete(id);
    this.#apply({ type: 'confirmation', id, state: 'over' });
  }

  /** Reports whether a finding is accepted, and records that it occurred. */
  #accepts(finding: Finding): boolean {
    if (!isAccepted(finding, this.#accept)) return false;
    this.#accepted.add(nameOf(finding));
    return true;
  }

  #isKnown(seen: Failure): boolean {
    return isKnown(seen, failuresOf(this.#triage));
  }

  /** Leaves out accepted findings. A permanent finding ends a wait, so it also displaces those that needed one. */
  #evidenceOf({ fired, findings: all, repairs, step, timeline }: TrialResult, run: number): Failure {
    const rest = all.filter((finding) => !this.#accepts(finding));
    const findings = rest.some(isPermanent) ? rest.filter(isPermanent) : rest;
    return { run, faults: fired, findings, repairs, step, timeline, isReproduced: false };
  }

  #classify(trial: TrialResult): Pick<RunRecord, 'result' | 'text'> {
    const seen = this.#evidenceOf(trial, 0);
    const [any] = trial.findings;
    const [finding] = seen.findings;
    const [repair] = trial.repairs;
    const { inconclusive } = trial;
    if (trial.fired.length === 0) {
      const text = any ? `before any fault, ${any.text}` : 'the request that the fault is aimed at did not occur';
      return { result: 'inconclusive', text: inconclusive ?? text };
    }
    if (finding !== undefined) return { result: this.#isKnown(seen) ? 'failed' : 'unconfirmed', text: finding.text };
    if (any !== undefined) return { result: 'accepted', text: any.text };
    if (inconclusive !== undefined) return { result: 'inconclusive', text: inconclusive };
    return repair === undefined ? { result: 'passed', text: '' } : { result: 'repaired', text: describeRepair(repair) };
  }
}

const RESULT_WORDS: Partial<Record<RunRecord['result'], string>> = {
  passed: 'ok',
  failed: 'FAILED',
  unconfirmed: 'suspect',
};

function describeRun(
  { result, durationMs, faults, text }: RunRecord,
  planned: readonly Fault[],
  state: string = `${RESULT_WORDS[result] ?? result} (${seconds(durationMs)})`,
): string {
  const shown = (result === 'passed' ? faults[0] : faults.at(-1)) ?? planned[0];
  const more = faults.length > 1 ? ` (and ${faults.length - 1} more)` : '';
  return `${state}; ${shown && describeFault(shown)}${more}${text && `\n  ${text}`}`;
}
