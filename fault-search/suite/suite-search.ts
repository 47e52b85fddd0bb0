import { counted } from '../../base/counted.ts';
import type { Change } from './change.ts';
import { confirmDropped } from './dropped-error.ts';
import {
  describeFault,
  type Fault,
  type FaultState,
  lineOf,
  type SeenWrite,
  SUITE_KINDS,
  type SuiteKind,
} from './fault.ts';
import type { Finding } from './finding.ts';
import { failureWithFault } from './first-run.ts';
import { investigate } from './investigate.ts';
import { SUITE_LIMITS } from './limits.ts';
import { counter, oncePerLine, planFaults } from './plan.ts';
import { writesOfChange } from './selection.ts';
import { type Run, resultOf, SUITE_END, type Suite, type Test, type TestResult } from './suite.ts';

export interface SearchOptions {
  readonly selects: (fault: Fault) => boolean;
  /** Restricts the search to the writes of these functions. */
  readonly change?: Change | undefined;
  /** Ends the search, but not the investigation of a failure that it has seen. */
  readonly signal?: AbortSignal;
  readonly progress: (line: string) => void;
  /** Called as soon as a fault is known to fail a test. */
  readonly onConfirmed: (finding: Finding) => void;
}

/** Tries the faults of one suite, many in each run. */
export class SuiteSearch {
  readonly suite: Suite;
  readonly baseline: Run;
  /** The tests that passed without faults. */
  readonly tests: readonly Test[];
  /** The writes of those tests. */
  readonly writes: readonly SeenWrite[];
  /** Whether there were faults to select from. */
  readonly hasPlan: boolean;
  readonly states: Map<Fault, FaultState>;
  readonly findings: Finding[] = [];
  /** The output of a baseline that failed although none of its tests did. */
  readonly strayFailure: readonly string[] | undefined;
  readonly #options: SearchOptions;
  /** The names of the tests that pass only after those before them. */
  readonly #dependent = new Set<string>();
  readonly #countSkip = counter();
  #turn = 0;
  #isPartial = false;

  /** `baseline` is a run of all tests, in which only tests that passed had faults. */
  constructor(suite: Suite, baseline: Run, options: SearchOptions) {
    const { selects, change } = options;
    this.suite = suite;
    this.baseline = baseline;
    this.#options = options;
    this.tests = baseline.results.filter(({ hasPassed }) => hasPassed).map(({ test }) => test);
    const names = namesOf(this.tests);
    this.writes = baseline.writes.filter(({ test }) => names.has(test));
    const plan = planFaults(change === undefined ? this.writes : writesOfChange(change, this.writes), this.writes);
    this.hasPlan = plan.length > 0;
    const faults = plan.filter(selects);
    this.states = new Map(faults.map((fault) => [fault, 'pending']));
    for (const result of baseline.results)
      if (!result.hasPassed) this.findings.push({ ...this.#suspectOf(baseline, result), cause: 'broken' });
    if (!baseline.isSuccess && this.findings.length === 0) this.strayFailure = baseline.log;
    for (const fault of baseline.fired) this.#markTried(fault);
  }

  /** Returns a search of the tests that a first run passed, and of the one whose failure ended it. */
  static untilFailure(
    suite: Suite,
    { run, failure }: { readonly run: Run; readonly failure: TestResult },
    options: SearchOptions,
  ): SuiteSearch {
    const passed = run.results.slice(0, run.results.indexOf(failure)).filter(({ hasPassed }) => hasPassed);
    const results = [...passed, { ...failure, hasPassed: true }];
    const search = new SuiteSearch(suite, { ...run, results, fired: [], isSuccess: true }, options);
    search.#isPartial = true;
    return search;
  }

  /** Keeps what an earlier run with faults has shown about the tests that passed in the baseline. */
  inherit(findings: readonly Finding[], earlier: Run): void {
    const names = namesOf(this.tests);
    for (const finding of findings) if (names.has(finding.test.name)) this.#conclude(finding);
    const end = failureWithFault(earlier);
    for (const result of earlier.results.slice(0, end && earlier.results.indexOf(end)))
      if (!result.hasPassed && names.has(result.test.name))
        this.findings.push({ ...this.#suspectOf(earlier, result), faults: [], cause: 'unconfirmed' });
  }

  /** Repeats the first tests that failed in the baseline, since another test's fault may have been the cause. */
  async repeatBroken(): Promise<void> {
    const { signal } = this.#options;
    const all = this.baseline.results.map(({ test }) => test);
    for (const [index, finding] of this.findings.slice(0, SUITE_LIMITS.repeatedTests).entries()) {
      const { test } = finding;
      const tests = all.filter(({ group }) => group === test.group);
      this.#progress(`repeating a failed test without faults: ${test.name}`);
      if (resultOf(await this.suite.run({ tests, faults: [], signal }), test)?.hasPassed)
        this.findings[index] = { ...finding, cause: 'unconfirmed' };
    }
  }

  get pending(): Fault[] {
    return [...this.states.keys()].filter((fault) => this.states.get(fault) === 'pending');
  }

  /** Whether it knows only the suite's first tests. */
  get isPartial(): boolean {
    return this.#isPartial;
  }

  get hasNewLines(): boolean {
    return this.#atNewLines().length > 0;
  }

  /** Makes one run with pending faults, and investigates its first failure. Errors: those of `Suite.run`. */
  async step(): Promise<void> {
    const { signal } = this.#options;
    signal?.throwIfAborted();
    const { pending } = this;
    const first = oncePerLine(this.#atNewLines());
    const kind = first[0]?.kind ?? this.#nextKind(pending);
    const faults = first.length > 0 ? first : pending.filter((fault) => fault.kind === kind);
    const tests = this.#scopeOf(new Set(faults.map(({ test }) => test)));
    const lines = first.length > 0 ? ` at ${counted(first.length, 'new line')}` : '';
    this.#progress(`${kind}${lines} in ${counted(tests.length, 'test')}; ${counted(pending.length, 'fault')} left`);
    let part: Run | undefined;
    const onCutShort = (finished: Run): void => {
      part = finished;
    };
    const run = await this.suite.run({ tests, faults, signal, onCutShort }).catch(async (error: unknown) => {
      if (part !== undefined) await this.review(part, tests);
      throw error;
    });
    if (await this.review(run, tests)) return;
    this.#dropUnreached(run, faults);
    if (!run.isSuccess && this.baseline.isSuccess) await this.#examineEnd(run, tests);
  }

  #progress(line: string): void {
    this.#options.progress(`${this.suite.name}: ${line}`);
  }

  /** Returns the pending faults at the lines that have had none yet. */
  #atNewLines(): Fault[] {
    const countMiss = counter();
    const isDone = ([fault, state]: [Fault, FaultState]): boolean =>
      state === 'absent' ? countMiss(lineOf(fault)) >= SUITE_LIMITS.missesPerLine : state !== 'pending';
    const done = new Set([...this.states].filter(isDone).map(([fault]) => lineOf(fault)));
    return this.pending.filter((fault) => fault.site !== '' && !done.has(lineOf(fault)));
  }

  /** Records a run and investigates its first failure. Reports whether it had one. */
  async review(run: Run, tests: readonly Test[]): Promise<boolean> {
    const suspect = this.#record(run, tests);
    if (suspect !== undefined) await this.#examine(suspect, run);
    return suspect !== undefined;
  }

  /** Kinds take turns, so that a short search tries each. In one run they would hide each other's effects. */
  #nextKind(pending: readonly Fault[]): SuiteKind | undefined {
    for (const _ of SUITE_KINDS) {
      const kind = SUITE_KINDS[this.#turn++ % SUITE_KINDS.length];
      if (pending.some((fault) => fault.kind === kind)) return kind;
    }
    return undefined;
  }

  /** Returns the tests that must run together with the named ones. */
  #scopeOf(names: ReadonlySet<string>): Test[] {
    const groups = new Set(this.tests.filter(({ name }) => names.has(name)).map(({ group }) => group));
    const last = this.tests.findLastIndex(({ name, group }) => groups.has(group) && this.#dependent.has(name));
    return this.tests.filter(({ group }, index) => groups.has(group) || index < last);
  }

  /** Records the faults that a run survived. Its first failure becomes the last finding, and is returned. */
  #record(run: Run, tests: readonly Test[]): Finding | undefined {
    const names = namesOf(tests);
    const failed = run.results.find(({ test, hasPassed }) => !hasPassed && names.has(test.name));
    const suspect = failed && this.#suspectOf(run, failed);
    const passed = namesOf(run.results.slice(0, failed && run.results.indexOf(failed)).map(({ test }) => test));
    for (const fault of run.fired)
      if (passed.has(fault.test) && !suspect?.faults.includes(fault)) this.#markTried(fault);
    if (suspect !== undefined) this.findings.push(suspect);
    return suspect;
  }

  /** Gives up the faults that a run without a failure could not reach. */
  #dropUnreached(run: Run, offered: readonly Fault[]): void {
    const ran = namesOf(run.results.map(({ test }) => test));
    const hit = new Set(run.fired.map(({ test }) => test));
    const missing = new Set(offered.map(({ test }) => test).filter((name) => !ran.has(name)));
    const givenUp = new Set([...missing].filter((name) => this.#countSkip(name) >= SUITE_LIMITS.skips));
    for (const fault of offered) {
      // A fault may have given way to another one in its test, or to a broken watch in any test.
      const hadItsChance = fault.kind === 'expire-watch' ? hit.size === 0 : !hit.has(fault.test);
      if (ran.has(fault.test) && hadItsChance) this.states.set(fault, 'absent');
    }
    this.#abandon(({ test }) => givenUp.has(test));
  }

  async #examine(suspect: Finding, run: Run): Promise<void> {
    this.#progress(`repeating a failed test with fewer faults, and without: ${suspect.test.name}`);
    const finding = (await confirmDropped(this.suite, suspect, run)) ?? (await investigate(this.suite, suspect));
    const isDependent = finding.cause === 'flaky' && (await this.#needsPredecessors(suspect));
    this.findings.pop();
    if (isDependent) this.#dependent.add(suspect.test.name);
    else this.#conclude(finding);
    if (finding.cause === 'fault') this.#options.onConfirmed(finding);
  }

  /** Investigates a run that failed after its tests had passed. That takes whole runs, so it is done only once. */
  async #examineEnd({ fired, log }: Run, scope: readonly Test[]): Promise<void> {
    const test = SUITE_END;
    if (this.findings.some((finding) => finding.test === test)) return;
    const suspect: Finding = {
      suite: this.suite.name,
      test,
      scope,
      faults: fired,
      cause: 'undecided',
      message: [],
      log,
    };
    this.findings.push(suspect);
    this.#progress('repeating a run that failed after its tests, with fewer faults and without');
    const finding = await investigate(this.suite, suspect);
    this.findings.splice(-1, 1, finding);
    if (finding.cause === 'fault') this.#options.onConfirmed(finding);
  }

  #suspectOf({ fired, log }: Run, { test, message }: TestResult): Finding {
    const related = this.#scopeOf(new Set([test.name]));
    const end = related.findIndex(({ name }) => name === test.name);
    // Later specs cannot matter, but a Go test ends after its subtests.
    const scope = test.spec === undefined ? related : related.slice(0, end + 1);
    const names = namesOf(scope);
    const faults = fired.filter((fault) => names.has(fault.test));
    return { suite: this.suite.name, test, scope, faults, cause: 'undecided', message, log };
  }

  /** Reports whether a test fails without the tests before it, and passes with them. */
  async #needsPredecessors({ test, scope }: Finding): Promise<boolean> {
    const all = this.tests.slice(0, this.tests.findIndex(({ name }) => name === test.name) + 1);
    const names = namesOf(scope);
    if (all.every(({ name }) => names.has(name))) return false;
    const passes = async (tests: readonly Test[]): Promise<boolean> =>
      resultOf(await this.suite.run({ tests, faults: [] }), test)?.hasPassed === true;
    return !(await passes(scope)) && (await passes(all)) && !(await passes(scope));
  }

  /** Keeps a finding, and gives up the faults that would only repeat it. */
  #conclude(finding: Finding): void {
    const { cause, faults, test } = finding;
    this.findings.push(finding);
    for (const fault of faults) {
      if (cause === 'fault') this.#markTried(fault);
      const fields = cause === 'fault' ? SAME_CODE : SAME_WRITES;
      this.#abandon((other) => fields.every((field) => other[field] === fault[field]));
    }
    if (faults.length > 0) return;
    // The test is unreliable, so it must leave all later runs.
    const affected = this.tests.filter(({ name }) => namesOf(this.#scopeOf(new Set([name]))).has(test.name));
    const names = namesOf(affected);
    this.#abandon((fault) => names.has(fault.test));
  }

  /** Marks a fault as tried. One that was chosen during the first run replaces its equal in the plan. */
  #markTried(fault: Fault): void {
    const isEqual = (other: Fault): boolean =>
      other.test === fault.test && describeFault(other) === describeFault(fault);
    this.states.set(this.states.has(fault) ? fault : ([...this.states.keys()].find(isEqual) ?? fault), 'tried');
  }

  #abandon(matches: (fault: Fault) => boolean): void {
    for (const fault of this.pending) if (matches(fault)) this.states.set(fault, 'abandoned');
  }
}

const SAME_CODE = ['kind', 'verb', 'resource', 'site', 'caller'] as const;
const SAME_WRITES = ['kind', 'verb', 'resource', 'test'] as const;

const namesOf = (tests: readonly Test[]): Set<string> => new Set(tests.map(({ name }) => name));
