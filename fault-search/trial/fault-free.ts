import type { FailedCommand } from '../commands.ts';
import { ConvergenceWait } from '../convergence.ts';
import { type Finding, isDifference } from '../finding.ts';
import type { Run } from '../injector.ts';
import type { TrialLog } from './log.ts';
import type { Judge, TrialPlan } from './types.ts';

/** Judges a baseline or control run. Its differences correct the baseline, and any other finding is final at once. */
export class FaultFreeJudge implements Judge {
  readonly repairWait = undefined;
  readonly #run: Run;
  readonly #plan: TrialPlan;
  readonly #log: TrialLog;

  constructor(run: Run, plan: TrialPlan, log: TrialLog) {
    this.#run = run;
    this.#plan = plan;
    this.#log = log;
  }

  async concludeStep(failed: FailedCommand | undefined): Promise<readonly Finding[]> {
    const { activity, exited } = this.#run.fixture;
    if (failed !== undefined) return [exited ?? failed.finding];
    return this.#settle({ waitsInFull: activity.step === this.#plan.last?.step });
  }

  async concludeRun(check: () => Promise<readonly Finding[]>): Promise<readonly Finding[]> {
    const findings = await this.#awaitLateChanges();
    return findings.length > 0 ? findings : check();
  }

  restarts(): boolean {
    return false;
  }

  /** Waits in a control run for changes that the program makes late, without any fault. */
  async #awaitLateChanges(): Promise<readonly Finding[]> {
    const { fixture } = this.#run;
    const { last, onIdle } = this.#plan;
    if (last === undefined) return [];
    const wait = new ConvergenceWait(this.#run, {
      lengthMs: () => last.waitMs,
      onDivergence: () => true,
      onConvergence: () => undefined,
      onIdle,
    });
    let findings: readonly Finding[] = [];
    while (findings.length === 0 && this.#log.variations.length === 0) {
      const { changes } = fixture.activity;
      const hasChanged = (): boolean => fixture.activity.changes > changes;
      if (!(await wait.waitForChange([], hasChanged))) break;
      if (hasChanged()) findings = await this.#settle({ waitsInFull: false });
    }
    this.#log.noteState();
    return fixture.exited === undefined ? findings : [fixture.exited];
  }

  async #settle(options: { readonly waitsInFull: boolean }): Promise<readonly Finding[]> {
    const findings = this.#log.withoutWarnings(await this.#log.settle(options));
    this.#log.variations.push(...findings.filter(isDifference));
    this.#log.warn(this.#log.checkLeaders());
    return findings.filter((finding) => !isDifference(finding));
  }
}
