import type { Disturbance } from './disturbance.ts';
import type { Trace } from './explore.ts';
import { CannotTest, type Finding, isDifference } from './finding.ts';
import { RUNNER_LIMITS } from './limits.ts';
import type { Settings } from './settings.ts';
import { Baseline } from './state/baseline.ts';
import { type Reference, runTrial, type TrialResult } from './trial.ts';
import { counted, seconds } from './verdict.ts';

/** Compares runs with the baseline. A difference that also occurs without faults is not reported. */
export class Judge {
  readonly #signal: AbortSignal;
  readonly #report: (line: string) => void;
  #settings: Settings;
  #undisturbed: TrialResult[] = [];
  #reference: Reference | undefined;
  /** The steps whose baseline a patient run has confirmed. */
  readonly #confirmed = new Set<number>();
  #corrections = 0;

  /** `report` is called with each line of progress. */
  constructor(settings: Settings, report: (line: string) => void, signal: AbortSignal) {
    this.#settings = settings;
    this.#report = report;
    this.#signal = signal;
  }

  get notCompared(): readonly string[] {
    return this.#reference?.baseline.varying() ?? [];
  }

  /** The writes that every complete undisturbed run made, and the watches of the first one. */
  get trace(): Trace {
    const [first, ...others] = this.#undisturbed.slice(0, RUNNER_LIMITS.baselineRuns).map(({ trace }) => trace);
    const known = others.map(({ writes }) => new Set(writes.map((write) => JSON.stringify(write))));
    const writes = first?.writes.filter((write) => known.every((ofRun) => ofRun.has(JSON.stringify(write)))) ?? [];
    return { writes, watched: first?.watched ?? new Map(), hasElection: first?.hasElection ?? false };
  }

  /** Records the baseline. Returns the run if it had two leaders without any fault. Errors: CannotTest. */
  async record(): Promise<TrialResult | undefined> {
    this.#undisturbed = [];
    for (let i = 1; i <= RUNNER_LIMITS.baselineRuns; i++) {
      const result = await runTrial(this.#settings, { disturbances: [] }, this.#signal);
      if (result.findings[0]?.kind === 'two-leaders') return result;
      this.#add(result);
      const writes = result.trace.writes.filter(({ by }) => by === 'program').length;
      const detail =
        this.#settings.replicas === 0
          ? ''
          : `the program made ${counted(writes, 'write')} and watches ${listed([...result.trace.watched.keys()])}`;
      this.#report(`undisturbed run ${i}: ok (${seconds(result.timeline.now())})${detail && `; ${detail}`}`);
    }
    return undefined;
  }

  /** Runs the test with faults. Errors: CannotTest. */
  async run(disturbances: readonly Disturbance[]): Promise<TrialResult> {
    for (;;) {
      const reference = this.#reference;
      const result = await runTrial(this.#settings, { disturbances, ...(reference && { reference }) }, this.#signal);
      const isCompared = result.findings.length > 0 && result.findings.every(isDifference);
      if (!isCompared) return result;
      if (!(await this.#confirm(result))) continue;
      if (result.fired.length > 0) return result;
      return {
        ...result,
        findings: [],
        inconclusive: `before any fault, ${result.findings[0]?.text}; is the machine overloaded?`,
      };
    }
  }

  /**
   * Reports whether the baseline of a failed run's step holds. An undisturbed run that waits as long as the failed one
   * shows if the baseline was recorded too early, or if more of it varies than was known; it is then corrected.
   */
  async #confirm({ step, fired }: TrialResult): Promise<boolean> {
    if (this.#confirmed.has(step) && fired.length > 0) return true;
    this.#report('  the state differs; checking that it does not without faults');
    const control = await runTrial(this.#settings, { disturbances: [], patientStep: step }, this.#signal);
    const [difference] = this.#reference?.baseline.compare(step, control.snapshots[step] ?? []) ?? [];
    if (control.findings.length === 0 && difference === undefined) {
      this.#confirmed.add(step);
      return true;
    }
    this.#add(control);
    if (++this.#corrections > RUNNER_LIMITS.baselineCorrections)
      throw new CannotTest(
        `undisturbed runs keep ending in different states (${difference?.text}): use --ignore, or a longer --settle-time`,
      );
    if (control.longestGapMs > this.#settings.settleMs) {
      const settleMs = Math.min(1.5 * control.longestGapMs, this.#settings.recoveryMs);
      this.#report(
        `  a change came after ${seconds(control.longestGapMs)} of idleness; starting over with --settle-time ${seconds(settleMs).replace(' ', '')}`,
      );
      this.#settings = { ...this.#settings, settleMs };
      await this.record();
    } else this.#report(`  it also varies without faults, and is no longer compared: ${difference?.text}`);
    return false;
  }

  #add(result: TrialResult): void {
    const [finding] = result.findings;
    if (finding !== undefined)
      throw new CannotTest(`without any fault, ${finding.text}${adviceFor(finding)}`, finding.output);
    const [first = result] = this.#undisturbed;
    this.#undisturbed.push(result);
    const baseline = new Baseline(
      this.#undisturbed.map(({ snapshots }) => snapshots),
      this.#settings.ignore,
    );
    const { firstWatches, commandMs } = first;
    const secrets = first.snapshots.flat().filter(({ kind }) => kind === 'Secret');
    this.#reference = {
      baseline,
      secrets,
      writes: first.trace.writes,
      firstWatches,
      commandMs,
      electsByKey: first.electsByKey && (result.electsByKey || result.step < first.step),
    };
  }
}

function adviceFor({ kind, text, output = [] }: Finding): string {
  if (/did not finish in \d+ s$/.test(text)) return ' (--step-timeout)';
  if (kind === 'never-settles') return '; if that is intended, pass --ignore KIND:FIELD';
  if (output.some((line) => /address already in use/i.test(line)))
    return '; write {port} in its arguments to give each replica a free port';
  if (output.some((line) => /unable to find leader election namespace/.test(line)))
    return '; set LeaderElectionNamespace in the options of its manager';
  return kind === 'exited' ? '; it must keep running' : '';
}

const listed = (resources: readonly string[]): string =>
  resources.length > 5 ? `${resources.length} resources` : resources.toSorted().join(', ') || 'nothing';
