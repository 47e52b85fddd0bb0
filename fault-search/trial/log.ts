import type { Repair } from '../convergence.ts';
import { type Finding, isPermanent, nameOf } from '../finding.ts';
import type { Run } from '../injector.ts';
import type { Pace } from '../reference.ts';
import { settle } from '../settle.ts';
import type { Checkpoint } from '../state/baseline.ts';
import type { Snapshot } from '../state/entry.ts';
import type { Warning } from '../verdict.ts';
import type { TrialPlan, TrialResult } from './types.ts';

/** Collects what one run has shown so far. */
export class TrialLog {
  readonly variations: Finding[] = [];
  readonly repairs: Repair[] = [];
  inconclusive: string | undefined;
  setupRevision = 0;
  readonly #run: Run;
  readonly #plan: TrialPlan;
  readonly #snapshots: Snapshot[] = [];
  readonly #pace: Pace[] = [];
  /** By name. */
  readonly #warnings = new Map<string, Warning>();
  #checkpoint: Checkpoint | undefined;
  #firstWatches: readonly string[] = [];

  constructor(run: Run, plan: TrialPlan) {
    this.#run = run;
    this.#plan = plan;
  }

  /** Records the end of a step. */
  noteStep(pace: Pace): void {
    const { activity } = this.#run.fixture;
    this.#pace.push(pace);
    this.noteState();
    this.setCheckpoint();
    if (activity.step === 0) this.#firstWatches = [...activity.watchedAtMs.keys()];
  }

  /** Records the current state as that of the current step. */
  noteState(): void {
    const { activity, observer } = this.#run.fixture;
    this.#snapshots[activity.step] = observer.snapshot();
  }

  /** Makes later comparisons report what is lost from the current state. */
  setCheckpoint(): void {
    const { activity, observer } = this.#run.fixture;
    if (!this.#run.injector.spansSteps) this.#checkpoint = { step: activity.step, snapshot: observer.snapshot() };
  }

  /** Waits until the cluster is idle, and returns its differences. A known warning is not worth another wait. */
  settle({ waitsInFull = false } = {}): Promise<readonly Finding[]> {
    return settle(this.#run, {
      reference: this.#plan.reference(),
      since: this.#checkpoint,
      isFaultFree: this.#plan.faults.length === 0,
      waitsInFull,
      isFinal: (one) => one.isWarning === true && (isPermanent(one) || this.#warnings.has(nameOf(one))),
    });
  }

  /** Returns a finding if a standby has written. */
  checkLeaders(): readonly Finding[] {
    const { leadership } = this.#run.fixture;
    const { unelectedWrites, electsByKey } = this.#plan.reference() ?? {};
    const finding = leadership.checkLeases(unelectedWrites) ?? (electsByKey ? leadership.checkKeys() : undefined);
    return finding === undefined ? [] : [finding];
  }

  /** Returns the findings that can fail the test. If there are none, the others are recorded as warnings. */
  withoutWarnings(findings: readonly Finding[]): readonly Finding[] {
    const rest = findings.filter(({ isWarning }) => !isWarning || this.#run.fixture.settings.isStrict);
    if (rest.length === 0) this.warn(findings);
    return rest;
  }

  warn(findings: readonly Finding[]): void {
    for (const finding of findings.filter((one) => !this.#warnings.has(nameOf(one))))
      this.#warnings.set(nameOf(finding), { finding, faults: [...this.#run.injector.fired] });
  }

  /** Returns the run so far, with the values of Secrets masked in its texts. */
  resultOf(findings: readonly Finding[]): TrialResult {
    const { activity, leadership, redactor, settings, timeline } = this.#run.fixture;
    const { fired } = this.#run.injector;
    const isControl = this.#plan.faults.length === 0 && this.#plan.last !== undefined;
    const electsByKey =
      settings.replicas > 1 && leadership.leader() !== undefined && leadership.checkKeys() === undefined;
    return {
      findings: findings.map(redactor.finding),
      warnings: [...this.#warnings.values()].map((one) => ({ ...one, finding: redactor.finding(one.finding) })),
      repairs: this.repairs.map((repair) => ({ ...repair, findings: repair.findings.map(redactor.finding) })),
      starvation: findings.length > 0 || isControl ? timeline.clock.starvation : undefined,
      lostMs: timeline.clock.lostMs,
      step: activity.step,
      inconclusive: this.inconclusive,
      fired: [...fired],
      snapshots: fired.length === 0 ? this.#snapshots : [],
      creations: activity.creations,
      trace: {
        writes: activity.writes,
        reads: activity.reads,
        watched: activity.watched(),
        hasElection: leadership.electsByLease || electsByKey,
      },
      setupRevision: this.setupRevision,
      variations: this.variations.map(redactor.finding),
      heartbeats: activity.heartbeats,
      firstWatches: this.#firstWatches,
      pace: this.#pace,
      electsByKey,
      unelectedWrites: leadership.unelectedWrites,
      timeline: timeline.masked(redactor.text),
    };
  }
}
