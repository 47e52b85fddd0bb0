import { assert } from '../base/assert.ts';
import { counted } from '../base/counted.ts';
import { isHang } from './commands.ts';
import { checkExercised, describeLastError, describeStep, summarize } from './exercise.ts';
import type { Trace } from './explore.ts';
import type { Fault } from './fault.ts';
import { CannotTest, type Finding, isDifference, nameOf } from './finding.ts';
import { ruleOf } from './heartbeats.ts';
import { RUNNER_LIMITS } from './limits.ts';
import { prepareState } from './prepare.ts';
import { Redactor } from './redact.ts';
import { type Reference, referenceOf } from './reference.ts';
import type { Settings } from './settings.ts';
import { titleOf } from './state/entry.ts';
import { findUnusedRules } from './state/ignore.ts';
import { Threads } from './threads/threads.ts';
import type { TrialPlan, TrialResult } from './trial/types.ts';
import { type StepSummary, seconds, type Warning } from './verdict.ts';

export interface OracleOptions {
  readonly jobs: number;
  /** Called with each line of progress. */
  readonly report: (line: string) => void;
  readonly signal: AbortSignal;
}

export interface RunOptions extends Pick<TrialPlan, 'last' | 'withdraws' | 'onDivergence' | 'onConvergence'> {
  readonly signal?: AbortSignal | undefined;
  /** Called with a run that a busy machine has held up, before it is repeated. */
  readonly onOverload?: (result: TrialResult) => void;
}

/** The lengths of the long waits. */
export interface Waits {
  /** In the run that shows a finding first. */
  readonly fullMs: number;
  /** In the runs that confirm it. They start later, and still end before that run. */
  readonly repeatMs: number;
  /** Where time changes nothing, or another run checks the result. */
  readonly briefMs: number;
}

/** Records the baseline, compares runs with it, and corrects it by what control runs show. */
export class Oracle {
  /** How many runs may be in progress. It drops if they seem to interfere with one another. */
  jobs: number;
  /** What the program did in the first baseline run. */
  steps: readonly StepSummary[] = [];
  readonly waits: Waits;
  readonly #signal: AbortSignal;
  readonly #report: (line: string) => void;
  readonly #baselineRuns: TrialResult[] = [];
  /** By name. */
  readonly #warnings = new Map<string, Warning>();
  #settings: Settings;
  #threads: Threads | undefined;
  #reference: Reference | undefined;
  #corrections = 0;
  #running = 0;
  #idle = 0;

  constructor(settings: Settings, { jobs, report, signal }: OracleOptions) {
    this.jobs = jobs;
    this.#settings = settings;
    this.#report = report;
    this.#signal = signal;
    const { patienceMs, recoveryMs } = settings;
    this.waits = { fullMs: patienceMs, repeatMs: patienceMs / 2, briefMs: Math.min(patienceMs / 2, recoveryMs) };
  }

  /** Whether another run may start. One that only waits leaves its place, unless runs cannot exist side by side. */
  get hasRoom(): boolean {
    return this.#running - (this.jobs > 1 ? this.#idle : 0) < this.jobs;
  }

  /** The races of the baseline runs, and the distinct warnings of all runs. */
  get warnings(): readonly Warning[] {
    const redactor = new Redactor();
    for (const entry of this.#baselineRuns.flatMap(({ snapshots }) => snapshots.flat())) redactor.note(entry);
    const races = this.#reference?.baseline.races ?? [];
    return [...races.map((race) => ({ finding: redactor.finding(race), faults: [] })), ...this.#warnings.values()];
  }

  get notCompared(): readonly string[] {
    const beats = this.#baselineRuns.flatMap(({ heartbeats }) => heartbeats);
    const texts = beats.map((beat) => `${titleOf(beat)}: ${beat.path || 'whether it exists'} (changes on a timer)`);
    return [...new Set(texts), ...(this.#reference?.baseline.varying() ?? [])];
  }

  /** The writes that every complete baseline run made, and the watches of the first one. */
  get trace(): Trace {
    assert(this.#reference !== undefined, 'the baseline is recorded first');
    return this.#reference.trace;
  }

  /** Records the baseline. Errors: CannotTest. */
  async record(): Promise<void> {
    const { recoveryMs, settleMs, workload } = this.#settings;
    const waitMs = recoveryMs + settleMs;
    this.#report(
      `baseline runs: each step ends after ${seconds(waitMs)} without a change, so they take over ${seconds((workload.length + 1) * waitMs)}`,
    );
    // A fork may have other versions of the same CRDs, which the manifests must update.
    const prepared = this.#settings.fork ? undefined : await prepareState(this.#settings);
    this.#threads = new Threads({ ...this.#settings, prepared }, this.jobs);
    const problem = this.jobs > 1 ? await this.#recordTogether() : undefined;
    if (problem !== undefined) this.#report(`trying one run alone: ${problem}`);
    while (this.#baselineRuns.length < 2) this.#add([await this.run([])]);
    if (problem !== undefined) this.#limitJobs(1, problem);
    const [first] = this.#baselineRuns;
    for (const text of findUnusedRules(this.#settings.ignore, first?.snapshots.flat() ?? []))
      this.#report(`note: --ignore ${text} matches nothing in the baseline runs`);
    if (first === undefined || this.#settings.replicas === 0) return;
    this.steps = summarize(first, this.#settings);
    for (const step of this.steps) this.#report(`  ${describeStep(step)}`);
    this.#report(`  the program watches ${listed([...first.trace.watched.keys()])}`);
    checkExercised(first, this.#settings);
  }

  /** Reports after an interval whether there is CPU time for another run. */
  async measureRoom(): Promise<boolean> {
    return this.#threads?.measureRoom() ?? false;
  }

  async close(): Promise<void> {
    await this.#threads?.close();
  }

  /** Runs the test, twice if the first run is starved. Errors: CannotTest, and the reason of either signal. */
  async run(faults: readonly Fault[], { signal, onOverload, ...options }: RunOptions = {}): Promise<TrialResult> {
    for (let chance = 1; ; chance++) {
      const result = await this.#runOnce({ ...options, faults }, signal);
      if (faults.length > 0 && result.findings.some(lacksPort)) this.#limitJobs(1, 'a port was in use');
      const starvation = result.starvation ?? (faults.length === 0 ? describeLostLease(result) : undefined);
      if (starvation === undefined) {
        for (const warning of result.warnings) this.#noteWarning(warning);
        return result;
      }
      onOverload?.(result);
      if (chance === RUNNER_LIMITS.chances)
        throw new CannotTest(
          `inconclusive: the machine is too busy to confirm a finding: ${starvation}`,
          result.findings[0]?.output,
        );
      this.#report(`repeating a run, because ${starvation}`);
    }
  }

  /** Keeps the occurrence with the fewest faults. A comparison with a single run proves nothing. */
  #noteWarning(warning: Warning): void {
    if (this.#baselineRuns.length < 2 && isDifference(warning.finding)) return;
    const known = this.#warnings.get(nameOf(warning.finding));
    const isNews = known
      ? warning.faults.length < known.faults.length
      : this.#warnings.size < RUNNER_LIMITS.maxWarnings;
    if (isNews) this.#warnings.set(nameOf(warning.finding), warning);
  }

  async #runOnce(plan: Omit<TrialPlan, 'reference' | 'onIdle'>, signal: AbortSignal | undefined): Promise<TrialResult> {
    assert(this.#threads !== undefined, 'the state is prepared first');
    const isCompared = this.#reference !== undefined;
    const reference = (): Reference | undefined => (isCompared ? this.#reference : undefined);
    const onIdle = (isIdle: boolean): void => {
      this.#idle += isIdle ? 1 : -1;
    };
    const either = AbortSignal.any([this.#signal, signal ?? []].flat());
    this.#running++;
    try {
      return await this.#threads.run({ ...plan, reference, onIdle }, either);
    } finally {
      this.#running--;
    }
  }

  /**
   * Reports whether the baseline holds in a fault-free run that waits long after a step. If not, the baseline is
   * corrected, and earlier findings are void. Errors: as for `run`.
   */
  async control(last: NonNullable<TrialPlan['last']>, signal?: AbortSignal): Promise<boolean> {
    const { jobs } = this;
    const result = await this.run([], { last, signal });
    const { findings, variations, heartbeats, timeline } = result;
    const [[finding], [variation]] = [findings, variations];
    if (finding === undefined && variation === undefined && heartbeats.length === 0) return true;
    if (finding !== undefined && jobs > 1) {
      this.#limitJobs(Math.floor(jobs / 2), finding.text);
      return false;
    }
    this.#add([result]);
    const what = variation?.text ?? 'a field changes on a timer';
    if (++this.#corrections > RUNNER_LIMITS.baselineCorrections)
      throw new CannotTest(
        `baseline runs keep ending in different states (${what}): use --ignore, or a longer --recovery-time`,
      );
    this.#report(`  this also varies without faults, and is no longer compared: ${what}`);
    const [startMs = 0, changeMs = 0] = ['step', 'change'].map(
      (kind) => timeline.lines.findLast((line) => line.kind === kind)?.atMs,
    );
    if (changeMs - startMs > this.#settings.recoveryMs)
      this.#report(
        `  a change came ${seconds(changeMs - startMs)} into the step; a longer --recovery-time would test it`,
      );
    return false;
  }

  /** Corrects the baseline after a run that had findings before its first fault. Errors: as for `run`. */
  async learnFrom(result: TrialResult, signal: AbortSignal): Promise<void> {
    // A rare value may not recur in a control run. Any other finding is likelier to come from an overloaded machine.
    if (result.findings.every(({ kind }) => kind === 'different')) this.#add([{ ...result, findings: [] }]);
    else await this.control({ step: result.step, waitMs: this.waits.briefMs }, signal);
  }

  /** Records baseline runs at the same time, which shows whether that works. If not, returns the problem. */
  async #recordTogether(): Promise<string | undefined> {
    const failed = new AbortController();
    const record = async (): Promise<TrialResult> => {
      const result = await this.run([], { signal: failed.signal });
      checkBaselineRun(result);
      return result;
    };
    const length = Math.min(this.jobs, RUNNER_LIMITS.baselineRuns);
    const results = await Promise.all(Array.from({ length }, () => record().catch((error) => failed.abort(error))));
    if (failed.signal.reason instanceof CannotTest) return failed.signal.reason.message;
    failed.signal.throwIfAborted();
    this.#add(results.flatMap((result) => result ?? []));
    return undefined;
  }

  #limitJobs(jobs: number, problem: string): void {
    if (jobs >= this.jobs) return;
    this.#report(`making ${counted(jobs, 'run')} at a time, because parallel ones failed: ${problem}`);
    this.jobs = jobs;
  }

  #add(results: readonly TrialResult[]): void {
    for (const result of results) checkBaselineRun(result);
    const ignore = [...this.#settings.ignore, ...results.flatMap(({ heartbeats }) => heartbeats.map(ruleOf))];
    this.#settings = { ...this.#settings, ignore };
    this.#baselineRuns.push(...results);
    const [first, ...others] = this.#baselineRuns;
    this.#reference = first && referenceOf([first, ...others], ignore);
    if (this.#reference !== undefined) this.#threads?.setReference(this.#reference);
  }
}

function checkBaselineRun({ findings: [finding], timeline }: TrialResult): void {
  if (finding === undefined) return;
  const { kind, text, output = [] } = finding;
  const cause = kind === 'exited' ? [] : describeLastError(timeline);
  throw new CannotTest(`without any fault, ${text}${adviceFor(finding)}`, [...output, ...cause]);
}

/** A program's own deadlines count all time, so a delay that does not starve a run can still end its leadership. */
export function describeLostLease({ findings: [finding], lostMs, timeline }: TrialResult): string | undefined {
  const hasLease = timeline.lines.some(({ kind }) => kind === 'lease');
  if (finding?.kind !== 'exited' || !hasLease || lostMs < RUNNER_LIMITS.harmfulLossMs) return undefined;
  return `${finding.text} after delays of ${seconds(lostMs)}, which may have cost it its Lease`;
}

const lacksPort = ({ output = [] }: Finding): boolean => output.some((line) => /address already in use/i.test(line));

function adviceFor(finding: Finding): string {
  const { kind, text, output = [] } = finding;
  if (isHang(text)) return ' (--step-timeout)';
  if (kind === 'never-settles') return '; if that is intended, pass --ignore KIND:FIELD';
  if (lacksPort(finding)) return '; write {port} in its arguments to give each replica a free port';
  if (output.some((line) => /unable to find leader election namespace/.test(line)))
    return '; pass its manifests with --deploy, or set LeaderElectionNamespace in the options of its manager';
  if (kind !== 'exited') return '';
  return text.endsWith('code 127') ? '; build it, or correct its path' : '; it must keep running';
}

const listed = (resources: readonly string[]): string =>
  resources.length > 5 ? `${resources.length} resources` : resources.toSorted().join(', ') || 'nothing';
