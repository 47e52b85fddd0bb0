import { confirm } from './confirm.ts';
import { type Disturbance, describeDisturbance } from './disturbance.ts';
import { systematicRuns } from './explore.ts';
import { CannotTest, type Finding, isPermanent, nameOf, overlap } from './finding.ts';
import type { Judge } from './judge.ts';
import { RUNNER_LIMITS } from './limits.ts';
import type { Repair } from './patience.ts';
import { type PlanOptions, SearchPlan } from './plan.ts';
import { runInParallel } from './pool.ts';
import type { TrialResult } from './trial.ts';
import { counted, describeRepair, type Failure, type RepairedRun, type RunRecord, seconds } from './verdict.ts';

export interface SearchOptions extends PlanOptions {
  readonly keepsGoing: boolean;
  /** Patterns for the names of findings that do not fail the test. */
  readonly accept: readonly RegExp[];
}

/** A run whose findings are not yet a failure. That takes both the end of its own wait and a confirmation. */
interface Suspect {
  readonly run: number;
  readonly sinceMs: number;
  /** Aborted if the findings go away. */
  readonly cleared: AbortController;
  /** How long they must last in a repetition. */
  readonly waitMs: number;
  trial: TrialResult;
  isWaiting: boolean;
  confirmation: 'due' | 'running' | 'over';
  confirmed?: TrialResult;
  /** The failure that it has become. */
  failure?: Failure;
}

type Runner = Pick<Judge, 'jobs' | 'hasRoom' | 'waits' | 'trace' | 'record' | 'run' | 'control' | 'learnFrom'>;
type Source = Pick<SearchPlan, 'size' | 'take' | 'note'>;

/** Runs faults and collects the results, which stay available if it is cancelled. */
export class Search {
  readonly runs: RunRecord[] = [];
  readonly failures: Failure[] = [];
  readonly repaired: RepairedRun[] = [];
  /** Findings that did not recur. */
  readonly unconfirmed: Failure[] = [];
  /** The names of the accepted findings that occurred. */
  readonly accepted = new Set<string>();
  plan: SearchPlan | undefined;
  /** Whether it started no more runs, because their waits would have outlasted the deadline. */
  isOutOfTime = false;
  readonly #judge: Runner;
  readonly #deadlineMs: number;
  readonly #report: (line: string) => void;
  readonly #suspects = new Set<Suspect>();
  #accept: readonly RegExp[] = [];
  /** The longest wait that ended with a repair, and the longest run that had one. */
  #slowest = { waitMs: 0, runMs: 0 };

  /** `report` is called with each line of progress. `deadlineMs` is a value of `performance.now()`. */
  constructor(judge: Runner, report: (line: string) => void, deadlineMs = Infinity) {
    this.#judge = judge;
    this.#report = report;
    this.#deadlineMs = deadlineMs;
  }

  /** The findings whose wait or confirmation is not complete. */
  get undecided(): readonly Failure[] {
    return [...this.#suspects]
      .filter(({ failure, trial }) => failure === undefined && !this.#isKnown(trial))
      .map(({ run, trial }) => failureOf(trial, { run, isReproduced: false }));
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
    const some = (test: (suspect: Suspect) => boolean): boolean => [...this.#suspects].some(test);
    await runInParallel({
      limit: () => {
        if (!keepsGoing && this.failures.length > 0 && !some(({ failure }) => failure !== undefined)) return 0;
        return this.#judge.hasRoom ? Infinity : 1;
      },
      start: (signal) => {
        const suspect = [...this.#suspects].find((one) => this.#isDue(one, keepsGoing));
        if (suspect !== undefined) return this.#investigate(suspect, signal);
        const isPaused = this.#isCrowded() || (!keepsGoing && some(({ isWaiting }) => !isWaiting));
        this.isOutOfTime = this.#slowest.runMs > 0 && performance.now() + 1.5 * this.#slowest.runMs > this.#deadlineMs;
        const faults = isPaused || this.isOutOfTime ? undefined : source.take();
        return faults && this.#run(faults, source, signal);
      },
    });
    for (const { run, trial, isWaiting } of this.#suspects)
      if (!isWaiting && this.#isKnown(trial)) this.#markFailed(run);
    this.#suspects.clear();
  }

  #isCrowded(): boolean {
    const { size } = this.#suspects;
    return size >= RUNNER_LIMITS.maxSuspects || (size > 0 && process.availableMemory() < RUNNER_LIMITS.minFreeBytes);
  }

  #isDue({ confirmation, isWaiting, sinceMs, trial }: Suspect, keepsGoing: boolean): boolean {
    // A program that has repaired findings is likely to repair these in the same time.
    const isEarly = performance.now() - sinceMs < 1.1 * this.#slowest.waitMs;
    if (confirmation !== 'due' || (isWaiting && (isEarly || this.#isKnown(trial)))) return false;
    const ahead = [...this.#suspects].filter((one) => one.confirmation === 'running' || one.confirmed !== undefined);
    // A similar finding waits, because it may turn out to be known.
    const isApart = (other: Suspect): boolean => keepsGoing && !overlap(other.trial.findings, trial.findings);
    return ahead.length < this.#judge.jobs && ahead.every(isApart);
  }

  async #run(faults: readonly Disturbance[], source: Source, signal: AbortSignal): Promise<void> {
    const startMs = performance.now();
    let number: number | undefined;
    let suspect: Suspect | undefined;
    const record = (trial: TrialResult, result: Pick<RunRecord, 'result' | 'text'>): RunRecord => {
      source.note(faults, trial);
      number ??= this.runs.length + 1;
      const made = { number, faults: trial.fired, durationMs: performance.now() - startMs, ...result };
      this.runs[number - 1] = made;
      return made;
    };
    const onDoubt = (trial: TrialResult): boolean => {
      const rest = this.#relevant(trial);
      const isRepeat = this.#slowest.waitMs === 0 && this.#isKnown(rest);
      if (rest.findings.length === 0 || rest.findings.some(isPermanent) || isRepeat) return false;
      if (suspect === undefined) {
        const made = record(trial, { result: 'unconfirmed', text: rest.findings[0]?.text ?? '' });
        const what = `waiting up to ${seconds(this.#judge.waits.fullMs)} for a repair (--patience)`;
        this.#report(`run ${made.number}/${source.size}: ${describeRun(made, faults, what)}`);
        suspect = this.#suspect({ run: made.number, trial: rest, waitMs: this.#judge.waits.repeatMs });
      } else suspect = this.#update(suspect, rest);
      return true;
    };
    const onRelief = (repair: Repair | undefined): void => {
      if (suspect === undefined) return;
      if (repair !== undefined)
        this.#slowest.waitMs = Math.max(this.#slowest.waitMs, performance.now() - suspect.sinceMs);
      this.#clear(suspect);
      suspect = undefined;
    };
    // A replay has no other runs that could try the later faults.
    const trial = await this.#judge.run(faults, { signal, onDoubt, onRelief, withdraws: source === this.plan });
    const rest = this.#relevant(trial);
    const made = record(trial, this.#classify(trial, rest));
    this.#report(`run ${made.number}/${source.size}: ${describeRun(made, faults)}`);
    this.repaired.push(...rest.repairs.map((repair) => ({ ...repair, run: made.number, faults: trial.fired })));
    if (rest.repairs.length > 0) this.#slowest.runMs = Math.max(this.#slowest.runMs, made.durationMs);
    if (made.result === 'unconfirmed') {
      const { briefMs, repeatMs } = this.#judge.waits;
      const waitMs = rest.findings.some(isPermanent) ? briefMs : repeatMs;
      suspect = this.#update(suspect ?? this.#suspect({ run: made.number, trial: rest, waitMs }), rest);
      suspect.isWaiting = false;
      this.#decide(suspect);
    } else onRelief(undefined);
    if (trial.fired.length === 0 && trial.findings.length > 0) await this.#judge.learnFrom(trial, signal);
  }

  #suspect(given: Pick<Suspect, 'run' | 'trial' | 'waitMs'>, sinceMs = performance.now()): Suspect {
    const cleared = new AbortController();
    const suspect: Suspect = { ...given, sinceMs, cleared, isWaiting: true, confirmation: 'due' };
    this.#suspects.add(suspect);
    return suspect;
  }

  /** Findings that change later than a repetition waits need a new one, which waits as long as their own run. */
  #update(suspect: Suspect, trial: TrialResult): Suspect {
    const { run, sinceMs, waitMs } = suspect;
    const { fullMs } = this.#judge.waits;
    const isSame = String(suspect.trial.findings.map(nameOf)) === String(trial.findings.map(nameOf));
    suspect.trial = trial;
    if (isSame || waitMs === fullMs || performance.now() - sinceMs < waitMs) return suspect;
    this.#clear(suspect);
    return this.#suspect({ run, trial, waitMs: fullMs }, sinceMs);
  }

  #clear(suspect: Suspect): void {
    suspect.cleared.abort();
    this.#suspects.delete(suspect);
  }

  /** Leaves out accepted findings. A permanent finding ends a wait, so it also displaces those that needed one. */
  #relevant(trial: TrialResult): TrialResult {
    const isAccepted = ({ kind, subject, text }: Finding): boolean =>
      this.#accept.some((pattern) => pattern.test(`${kind}: ${subject}`) || pattern.test(`${kind}: ${text}`));
    const withoutAccepted = (findings: readonly Finding[]): readonly Finding[] => {
      for (const finding of findings.filter(isAccepted)) this.accepted.add(nameOf(finding));
      return findings.filter((finding) => !isAccepted(finding));
    };
    const findings = withoutAccepted(trial.findings);
    const repairs = trial.repairs.map((repair) => ({ ...repair, findings: withoutAccepted(repair.findings) }));
    return {
      ...trial,
      findings: findings.some(isPermanent) ? findings.filter(isPermanent) : findings,
      repairs: repairs.filter((repair) => repair.findings.length > 0),
    };
  }

  #classify(
    { fired, findings: [any], inconclusive }: TrialResult,
    rest: TrialResult,
  ): Pick<RunRecord, 'result' | 'text'> {
    const [[finding], [repair]] = [rest.findings, rest.repairs];
    if (fired.length === 0) {
      const text =
        any === undefined ? 'the write that the fault is aimed at did not occur' : `before any fault, ${any.text}`;
      return { result: 'inconclusive', text: inconclusive ?? text };
    }
    if (finding !== undefined) return { result: this.#isKnown(rest) ? 'failed' : 'unconfirmed', text: finding.text };
    if (any !== undefined) return { result: 'accepted', text: any.text };
    if (inconclusive !== undefined) return { result: 'inconclusive', text: inconclusive };
    return repair === undefined ? { result: 'passed', text: '' } : { result: 'repaired', text: describeRepair(repair) };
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

  async #investigate(suspect: Suspect, over: AbortSignal): Promise<void> {
    const { run, trial, waitMs, cleared } = suspect;
    suspect.confirmation = 'running';
    if (!this.#isKnown(trial))
      await confirm(this.#judge, trial, {
        signal: AbortSignal.any([over, cleared.signal]),
        report: (line) => this.#report(`run ${run} ${line}`),
        waitMs,
        findings: () => suspect.trial.findings,
        onConfirmed: (result) => {
          suspect.confirmed = this.#relevant(result);
          this.#decide(suspect);
        },
      }).catch((error: unknown) => {
        if (!cleared.signal.aborted) throw error;
      });
    suspect.confirmation = 'over';
    this.#decide(suspect);
  }

  /** Draws the conclusion, as far as a suspect's own wait and its confirmation have ended. */
  #decide(suspect: Suspect): void {
    const { run, trial, confirmed } = suspect;
    if (suspect.isWaiting || !this.#suspects.has(suspect)) return;
    const isConfirmed = confirmed !== undefined && overlap(trial.findings, confirmed.findings);
    if (isConfirmed) this.#list(suspect, confirmed);
    const isFailed = isConfirmed || suspect.failure !== undefined || this.#isKnown(trial);
    if (isFailed) this.#markFailed(run);
    if (suspect.confirmation !== 'over') return;
    // A repetition that shows only a known failure confirms none of the run's other findings.
    const findings = trial.findings.filter(
      (one) => !isFailed || !this.failures.some((known) => overlap([one], known.findings)),
    );
    if (findings.length > 0 && !this.failures.some((one) => one === suspect.failure))
      this.unconfirmed.push(failureOf({ ...trial, findings }, { run, isReproduced: false }));
    this.#suspects.delete(suspect);
  }

  /** Adds or replaces a suspect's failure, unless it is known. That may show only once its faults are reduced. */
  #list(suspect: Suspect, confirmed: TrialResult): void {
    const index = suspect.failure === undefined ? -1 : this.failures.indexOf(suspect.failure);
    if (index >= 0) this.failures.splice(index, 1);
    if (this.#isKnown(confirmed)) return;
    suspect.failure = failureOf(confirmed, { run: suspect.run, isReproduced: true });
    this.failures.splice(index >= 0 ? index : this.failures.length, 0, suspect.failure);
  }

  #markFailed(run: number): void {
    const record = this.runs[run - 1];
    if (record !== undefined) this.runs[run - 1] = { ...record, result: 'failed' };
  }
}

const RESULT_WORDS = {
  passed: 'ok',
  repaired: 'repaired',
  failed: 'FAILED',
  unconfirmed: 'suspect',
  accepted: 'accepted',
  inconclusive: 'inconclusive',
} as const;

function describeRun(
  { result, durationMs, faults, text }: RunRecord,
  planned: readonly Disturbance[],
  state: string = `${RESULT_WORDS[result]} (${seconds(durationMs)})`,
): string {
  const shown = faults.at(-1) ?? planned[0];
  const more = faults.length > 1 ? ` (and ${faults.length - 1} more)` : '';
  return `${state}; ${shown && describeDisturbance(shown)}${more}${text && `\n  ${text}`}`;
}

function failureOf(
  { fired, findings, step, timeline }: TrialResult,
  found: Pick<Failure, 'run' | 'isReproduced'>,
): Failure {
  return { ...found, faults: fired, findings, step, timeline };
}
