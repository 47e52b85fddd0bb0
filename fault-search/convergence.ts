import type { Finding } from './finding.ts';
import type { Run } from './injector.ts';
import { RUNNER_LIMITS } from './limits.ts';

/** Findings that went away without help. */
export interface Repair {
  readonly findings: readonly Finding[];
  readonly step: number;
  /** From the last fault to the change that ended them. */
  readonly afterMs: number;
}

export interface WaitOptions {
  /** Returns the length of a wait in the current step. */
  readonly lengthMs: () => number;
  /** Called whenever findings are still there. Reports whether they are worth waiting for. */
  readonly onDivergence: (findings: readonly Finding[]) => boolean | Promise<boolean>;
  /** Called when they are gone. */
  readonly onConvergence: (repair: Repair | undefined) => void;
  /** Called with true when the run starts to do nothing but wait, and with false when that ends. */
  readonly onIdle: (isIdle: boolean) => void;
}

interface Divergence {
  readonly findings: readonly Finding[];
  /** The clock's time at the last fault or change before the wait. */
  readonly sinceMs: number;
  readonly faults: number;
}

/** The long wait of a run, in which the program may still repair what looks like a failure. */
export class ConvergenceWait {
  readonly #run: Run;
  readonly #options: WaitOptions;
  #divergence: Divergence | undefined;

  constructor(run: Run, options: WaitOptions) {
    this.#run = run;
    this.#options = options;
  }

  /**
   * Waits for news or the deadline, after which the caller looks again. Returns false at once if the findings are
   * final. The calls up to the next `end` share one deadline. Errors: the signal's reason.
   */
  async waitForChange(findings: readonly Finding[], hasChanged: () => boolean): Promise<boolean> {
    const { fixture, injector } = this.#run;
    const { activity, timeline } = fixture;
    const { onDivergence, onIdle } = this.#options;
    const faults = injector.fired.length;
    if (this.#divergence?.faults !== faults)
      this.#divergence = { findings, faults, sinceMs: timeline.clock.nowForSleeper() - activity.idleMs };
    const divergence = this.#divergence;
    if (this.#isOver(divergence) || !(await onDivergence(findings))) return false;
    if (hasChanged()) return true;
    onIdle(true);
    try {
      do await fixture.pause(RUNNER_LIMITS.idlePollMs);
      while (!hasChanged() && !this.#isOver(divergence));
    } finally {
      onIdle(false);
    }
    return true;
  }

  /** Ends a wait, if there is one, because its findings are gone or prove nothing. */
  end({ isRepaired }: { readonly isRepaired: boolean }): void {
    const divergence = this.#divergence;
    this.#divergence = undefined;
    if (divergence !== undefined)
      this.#options.onConvergence(isRepaired ? repairOf(this.#run, divergence.findings) : undefined);
  }

  /** A program that makes progress late gets more time, because its next attempt may be as slow. */
  #isOver({ sinceMs }: Divergence): boolean {
    const { activity, exited, timeline } = this.#run.fixture;
    if (exited !== undefined || timeline.clock.starvation !== undefined) return true;
    const [waitedMs, lengthMs] = [timeline.clock.nowForSleeper() - sinceMs, this.#options.lengthMs()];
    return waitedMs >= 2 * lengthMs || (waitedMs >= lengthMs && activity.repeatingMs >= lengthMs / 2);
  }
}

/** Describes findings that have just gone away. */
export function repairOf({ fixture: { activity, timeline } }: Run, findings: readonly Finding[]): Repair {
  const faultAtMs = timeline.lines.findLast(({ kind }) => kind === 'fault')?.atMs ?? 0;
  return { findings, step: activity.step, afterMs: Math.max(0, timeline.now() - activity.idleMs - faultAtMs) };
}
