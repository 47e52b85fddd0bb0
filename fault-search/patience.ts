import type { Run } from './disturber.ts';
import type { Finding } from './finding.ts';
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
  readonly onDoubt: (findings: readonly Finding[]) => boolean;
  /** Called when they are gone. */
  readonly onRelief: (repair: Repair | undefined) => void;
  /** Called with true when the run starts to do nothing but wait, and with false when that ends. */
  readonly onIdle: (isIdle: boolean) => void;
}

interface Doubt {
  readonly findings: readonly Finding[];
  /** The clock's time at the last fault or change before the wait. */
  readonly sinceMs: number;
  readonly faults: number;
}

/** The long wait of a run, in which the program may still repair what looks like a failure. */
export class LongWait {
  readonly #run: Run;
  readonly #options: WaitOptions;
  #doubt: Doubt | undefined;

  constructor(run: Run, options: WaitOptions) {
    this.#run = run;
    this.#options = options;
  }

  /**
   * Waits for news or the deadline, after which the caller looks again. Returns false at once if the findings are
   * final. The calls up to the next `end` share one deadline. Errors: the signal's reason.
   */
  async endure(findings: readonly Finding[], hasNews: () => boolean): Promise<boolean> {
    const { stage, disturber } = this.#run;
    const { activity, timeline } = stage;
    const { onDoubt, onIdle } = this.#options;
    const faults = disturber.fired.length;
    if (this.#doubt?.faults !== faults)
      this.#doubt = { findings, faults, sinceMs: timeline.clock.nowForSleeper() - activity.idleMs };
    const doubt = this.#doubt;
    if (this.#isOver(doubt) || !onDoubt(findings)) return false;
    if (hasNews()) return true;
    onIdle(true);
    try {
      do await stage.pause(RUNNER_LIMITS.idlePollMs);
      while (!hasNews() && !this.#isOver(doubt));
    } finally {
      onIdle(false);
    }
    return true;
  }

  /** Ends a wait, if there is one, because its findings are gone or prove nothing. */
  end({ isRepaired }: { readonly isRepaired: boolean }): void {
    const doubt = this.#doubt;
    this.#doubt = undefined;
    if (doubt !== undefined) this.#options.onRelief(isRepaired ? repairOf(this.#run, doubt.findings) : undefined);
  }

  /** A program that makes progress late gets more time, because its next attempt may be as slow. */
  #isOver({ sinceMs }: Doubt): boolean {
    const { activity, exited, timeline } = this.#run.stage;
    if (exited !== undefined || timeline.clock.starvation !== undefined) return true;
    const [waitedMs, lengthMs] = [timeline.clock.nowForSleeper() - sinceMs, this.#options.lengthMs()];
    return waitedMs >= 2 * lengthMs || (waitedMs >= lengthMs && activity.repeatingMs >= lengthMs / 2);
  }
}

/** Describes findings that have just gone away. */
export function repairOf({ stage: { activity, timeline } }: Run, findings: readonly Finding[]): Repair {
  const faultAtMs = timeline.lines.findLast(({ kind }) => kind === 'fault')?.atMs ?? 0;
  return { findings, step: activity.step, afterMs: Math.max(0, timeline.now() - activity.idleMs - faultAtMs) };
}
