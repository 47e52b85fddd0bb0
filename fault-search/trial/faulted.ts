import type { FailedCommand } from '../commands.ts';
import { ConvergenceWait, type Repair, repairOf } from '../convergence.ts';
import type { Fault, Trigger } from '../fault.ts';
import { type Finding, isDifference } from '../finding.ts';
import type { Run } from '../injector.ts';
import type { Replica } from '../replica.ts';
import { findRepeatedWork } from '../state/repeated-work.ts';
import type { TrialLog } from './log.ts';
import type { Judge, TrialPlan } from './types.ts';

/** Judges a run with faults. The program gets a long wait to repair each finding. */
export class FaultedJudge implements Judge {
  readonly repairWait: ConvergenceWait;
  readonly #run: Run;
  readonly #plan: TrialPlan;
  readonly #log: TrialLog;
  /** The first exit of this step after which the program was restarted. */
  #crash: Finding | undefined;

  constructor(run: Run, plan: TrialPlan, log: TrialLog) {
    this.#run = run;
    this.#plan = plan;
    this.#log = log;
    this.repairWait = new ConvergenceWait(run, {
      lengthMs: () => this.#waitMs,
      onDivergence: (findings) => this.#onDivergence(findings),
      onConvergence: (repair) => {
        if (repair !== undefined) this.#noteRepair(repair);
        plan.onConvergence?.(repair);
      },
      onIdle: plan.onIdle,
    });
  }

  async concludeStep(failed: FailedCommand | undefined): Promise<readonly Finding[]> {
    if (failed === undefined) this.repairWait.end({ isRepaired: true });
    await this.#run.injector.reach({ type: 'exit', step: this.#run.fixture.activity.step });
    const findings = this.#withPermanent(await this.#awaitEnd(failed));
    if (findings.length > 0) return findings;
    this.#noteCrash();
    return this.#log.withoutWarnings(this.#findRepeatedWork());
  }

  async concludeRun(check: () => Promise<readonly Finding[]>): Promise<readonly Finding[]> {
    const findings = await check();
    if (findings.length === 0) this.#noteCrash();
    return findings;
  }

  restarts(replica: Replica, exit: Finding): boolean {
    const { injector } = this.#run;
    const mayRecover = injector.fired.length > 0 && this.#waitMs > 0;
    if (!mayRecover || !injector.restartWithBackoff(replica, this.#waitMs)) return false;
    this.#crash ??= exit;
    return true;
  }

  /** Adds the harm that the state does not show. */
  #withPermanent(findings: readonly Finding[]): readonly Finding[] {
    return [...this.#log.withoutWarnings(this.#log.checkLeaders()), ...findings];
  }

  #findRepeatedWork(): readonly Finding[] {
    const { fired } = this.#run.injector;
    // A restore undoes work, which must then be done again.
    if (fired.length === 0 || fired.some(isRestore) || this.#log.inconclusive !== undefined) return [];
    return findRepeatedWork(this.#plan.reference()?.runs ?? [], this.#run.fixture.activity);
  }

  get #waitMs(): number {
    const { activity, settings } = this.#run.fixture;
    return this.#plan.last?.step === activity.step ? this.#plan.last.waitMs : settings.patienceMs;
  }

  #onDivergence(findings: readonly Finding[]): boolean | Promise<boolean> {
    if (this.#run.injector.fired.length === 0) return false;
    if (this.#plan.withdraws === true) this.#run.injector.withdraw();
    return this.#plan.onDivergence?.(this.#log.resultOf(this.#withPermanent(findings))) ?? true;
  }

  #noteRepair(repair: Repair): void {
    this.#log.repairs.push(repair);
    this.#run.fixture.timeline.add({
      kind: 'process',
      source: 'repair',
      text: `repaired: ${repair.findings[0]?.text}`,
    });
  }

  #noteCrash(): void {
    if (this.#crash !== undefined && this.#log.inconclusive === undefined)
      this.#noteRepair(repairOf(this.#run, [this.#crash]));
    this.#crash = undefined;
  }

  /** Waits for the end of a step with faults, some of which begin only once it has settled. */
  async #awaitEnd(failed: FailedCommand | undefined): Promise<readonly Finding[]> {
    const findings = await this.#awaitRepair(failed);
    if (findings.length > 0 || this.#log.inconclusive !== undefined) return findings;
    // A stale list can make the program replace what this step has created. A restore does that by itself.
    if (!this.#plan.faults.some(isRestore)) this.#log.setCheckpoint();
    const hadMore = await this.#run.injector.reach({ type: 'settled', step: this.#run.fixture.activity.step });
    return hadMore ? this.#awaitRepair(undefined) : [];
  }

  /** Returns the findings that outlast a long wait, unless the workload or a fault is to blame for them. */
  async #awaitRepair(failed: FailedCommand | undefined): Promise<readonly Finding[]> {
    const { activity } = this.#run.fixture;
    const changesAtExit = activity.changes;
    for (let isChanged = true; ; ) {
      const reference = this.#plan.reference();
      const found = await this.#log.settle();
      const findings = this.#blame(
        found,
        failed && { ...failed, wasIdle: failed.wasIdle && activity.changes === changesAtExit },
      );
      if (findings.length === 0) {
        this.repairWait.end({ isRepaired: isChanged && this.#log.inconclusive === undefined });
        return [];
      }
      const { changes } = activity;
      const keepsChanging = findings.some(({ kind }) => kind === 'never-settles');
      const hasChanged = (): boolean =>
        keepsChanging ||
        activity.changes > changes ||
        this.#run.injector.isBusy ||
        this.#plan.reference() !== reference;
      if (!(await this.repairWait.waitForChange(findings, hasChanged))) return findings;
      await this.#run.fixture.observer.catchUp();
      if (!hasChanged()) return this.#run.fixture.exited === undefined ? findings : [this.#run.fixture.exited];
      isChanged = keepsChanging || activity.changes > changes;
    }
  }

  #blame(findings: readonly Finding[], failed: FailedCommand | undefined): readonly Finding[] {
    const differs = findings.some(isDifference);
    if (failed !== undefined && differs) {
      // The rest of the command did not run, so the differences say nothing about the program.
      if (failed.wasIdle) return [failed.finding];
      this.#log.inconclusive = `${failed.finding.text} during a fault`;
    } else this.#log.inconclusive = this.#run.injector.problem ?? (differs ? this.#otherWrites() : undefined);
    return this.#log.inconclusive === undefined ? this.#log.withoutWarnings(findings) : [];
  }

  /** Describes how the workload's writes differ in kind from the baseline's, for example by a missing create. */
  #otherWrites(): string | undefined {
    const { writes, step: current } = this.#run.fixture.activity;
    const kindsOf = (all: readonly Trigger[]): readonly string[] =>
      all.flatMap(({ by, step, verb, resource }) =>
        by === 'workload' && step <= current ? `${verb} of ${resource} in step ${step}` : [],
      );
    const [usual, made] = [new Set(kindsOf(this.#plan.reference()?.trace.writes ?? [])), new Set(kindsOf(writes))];
    const other = [...usual, ...made].find((kind) => usual.has(kind) !== made.has(kind));
    return other && `the workload made other writes than without faults (${other})`;
  }
}

const isRestore = (fault: Fault): boolean => fault.kind === 'control-plane' && fault.outage === 'restore';
