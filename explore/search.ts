import { type Disturbance, describeDisturbance } from './disturbance.ts';
import { type FaultGroup, randomRuns, systematicRuns } from './explore.ts';
import { CannotTest, overlap } from './finding.ts';
import type { Judge } from './judge.ts';
import { RUNNER_LIMITS } from './limits.ts';
import { reduce } from './reduce.ts';
import type { TrialResult } from './trial.ts';
import { counted, type Failure, type RunRecord, seconds } from './verdict.ts';

export interface SearchOptions {
  /** Undefined: all systematic runs, then `RUNNER_LIMITS.randomRuns`. */
  readonly runs: number | undefined;
  readonly groups: readonly FaultGroup[];
  readonly seed: number;
  readonly keepsGoing: boolean;
}

/** Runs faults and collects the results, which stay available if it is cancelled. */
export class Search {
  readonly runs: RunRecord[] = [];
  readonly failures: Failure[] = [];
  /** The number of runs that are intended. */
  planned = 0;
  readonly #judge: Judge;
  readonly #report: (line: string) => void;

  /** `report` is called with each line of progress. */
  constructor(judge: Judge, report: (line: string) => void) {
    this.#judge = judge;
    this.#report = report;
  }

  /** Tries the systematic runs, then random ones. Errors: CannotTest. */
  async explore({ runs, groups, seed, keepsGoing }: SearchOptions): Promise<void> {
    if (!(await this.#recordBaseline())) return;
    const { trace } = this.#judge;
    const queue = [...systematicRuns(trace, groups)];
    if (queue.length === 0)
      throw new CannotTest(
        'the undisturbed runs have no write or watch that the chosen faults could hit: does the workload give the program any work?',
      );
    const random = randomRuns(trace, groups, seed);
    this.planned = runs ?? queue.length + RUNNER_LIMITS.randomRuns;
    this.#report(
      `${counted(queue.flat().length, 'fault')} fit into ${counted(queue.length, 'systematic run')}; random ones follow`,
    );
    while (this.runs.length < this.planned && (keepsGoing || this.failures.length === 0)) {
      const systematic = queue.shift();
      const disturbances: readonly Disturbance[] = systematic ?? random.next().value ?? [];
      const result = await this.#run(disturbances);
      const untried = systematic?.filter(({ at }) => at.step > result.step) ?? [];
      if (untried.length > 0 && untried.length < disturbances.length) {
        queue.push(untried);
        if (runs === undefined) this.planned++;
      }
      if (result.findings.length > 0 && !this.#isKnown(result)) await this.#reduce(result);
    }
  }

  /** Runs the given faults until they cause a failure, a few times at most. Errors: CannotTest. */
  async replay(disturbances: readonly Disturbance[]): Promise<void> {
    if (!(await this.#recordBaseline()) || disturbances.length === 0) return;
    this.planned = RUNNER_LIMITS.attempts;
    while (this.runs.length < this.planned && this.failures.length === 0) {
      const result = await this.#run(disturbances);
      if (result.findings.length > 0)
        this.failures.push(failureOf(result, { run: this.runs.length, isReproduced: true }));
    }
  }

  /** Reports whether there is a baseline; if not, an undisturbed run has failed. */
  async #recordBaseline(): Promise<boolean> {
    const failed = await this.#judge.record();
    if (failed !== undefined) this.failures.push(failureOf(failed, { run: 0, isReproduced: false }));
    return failed === undefined;
  }

  async #run(disturbances: readonly Disturbance[]): Promise<TrialResult> {
    const startMs = performance.now();
    const trial = await this.#judge.run(disturbances);
    const {
      findings,
      fired: faults,
      inconclusive = faults.length === 0 ? 'the write that the fault is aimed at did not occur' : undefined,
    } = trial;
    const result = findings.length > 0 ? 'failed' : inconclusive === undefined ? 'passed' : 'inconclusive';
    const run = {
      number: this.runs.length + 1,
      faults,
      result,
      text: findings[0]?.text ?? inconclusive ?? '',
      durationMs: performance.now() - startMs,
    } as const;
    this.runs.push(run);
    const shown = faults.at(-1) ?? disturbances[0];
    const what =
      shown === undefined
        ? ''
        : `${describeDisturbance(shown)}${faults.length > 1 ? ` (and ${faults.length - 1} more)` : ''}`;
    this.#report(
      `run ${run.number}/${this.planned}: ${RESULT_WORDS[result]} (${seconds(run.durationMs)}); ${what}${run.text && `\n  ${run.text}`}`,
    );
    return trial;
  }

  #isKnown({ findings, fired }: TrialResult): boolean {
    return this.failures.some(
      (known) =>
        overlap(known.findings, findings) && known.faults.every(({ kind }) => fired.some((one) => one.kind === kind)),
    );
  }

  /** Records a failure at once, and replaces it with each smaller run that shows it again. */
  async #reduce(first: TrialResult): Promise<void> {
    const run = this.runs.length;
    const index = this.failures.push(failureOf(first, { run, isReproduced: false })) - 1;
    const fails = async (disturbances: readonly Disturbance[]): Promise<boolean> => {
      const result = await this.#judge.run(disturbances);
      const isSame = overlap(first.findings, result.findings);
      this.#report(
        `  again with ${counted(disturbances.length, 'fault')}: ${isSame ? 'fails the same way' : 'does not fail that way'}`,
      );
      if (isSame) this.failures[index] = failureOf(result, { run, isReproduced: true });
      return isSame;
    };
    await reduce(first.fired, fails);
    for (let left = RUNNER_LIMITS.attempts; left > 0 && this.failures[index]?.isReproduced === false; left--)
      await fails(first.fired);
  }
}

const RESULT_WORDS = { passed: 'ok', failed: 'FAILED', inconclusive: 'inconclusive' } as const;

function failureOf(
  { fired, findings, step, timeline }: TrialResult,
  found: Pick<Failure, 'run' | 'isReproduced'>,
): Failure {
  return { ...found, faults: fired, findings, step, timeline };
}
