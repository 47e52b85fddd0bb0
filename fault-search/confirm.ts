import { counted } from '../base/counted.ts';
import type { Fault } from './fault.ts';
import { type Finding, isPermanent, overlap } from './finding.ts';
import { RUNNER_LIMITS } from './limits.ts';
import type { Oracle } from './oracle.ts';
import { reduce } from './reduce.ts';
import type { TrialResult } from './trial/types.ts';
import type { Failure } from './verdict.ts';

type Runner = Pick<Oracle, 'jobs' | 'waits' | 'run' | 'control'>;

export interface ConfirmOptions {
  readonly signal: AbortSignal;
  readonly report: (line: string) => void;
  /** How long the findings must last in a repetition, and the baseline in the control run. */
  readonly waitMs: number;
  /** Returns the findings of the first run, which may still be waiting. */
  readonly findings: () => readonly Finding[];
  /** Called with the run that confirms the findings, and then with one that needs fewer faults. */
  readonly onConfirmed: (result: TrialResult) => void;
}

/**
 * Repeats a run that has findings. They are confirmed if they recur and last while a control run without faults matches
 * the baseline; the faults are then reduced. Errors: CannotTest.
 */
export async function confirm(
  oracle: Runner,
  { faults: fired, step, repairs = [] }: Pick<Failure, 'faults' | 'step' | 'repairs'>,
  { signal, report, waitMs, findings, onConfirmed }: ConfirmOptions,
): Promise<void> {
  const onDivergence = (now: TrialResult): boolean => !overlap(findings(), now.findings.filter(isPermanent));
  const repeat = async (faults: readonly Fault[], ms = waitMs): Promise<TrialResult | undefined> => {
    const result = await oracle.run(faults, { signal, last: { step, waitMs: ms }, onDivergence });
    const isSame = result.fired.length > 0 && overlap(findings(), result.findings);
    report(`again with ${counted(faults.length, 'fault')}: ${isSame ? 'ends the same way' : 'does not end that way'}`);
    return isSame ? result : undefined;
  };
  const briefMs = Math.min(waitMs, oracle.waits.briefMs);
  // The control run must outlive a repetition, so that it meets the same timers of the program.
  const controlMs = repairs.reduce((sum, { afterMs }) => sum + afterMs, waitMs + briefMs);
  const control = (until: AbortSignal): Promise<boolean> => oracle.control({ step, waitMs: controlMs }, until);
  // A run stops at its first finding, so its last fault is the likeliest cause.
  for (let attempt = 1; attempt <= RUNNER_LIMITS.attempts; attempt++) {
    const faults = attempt === 1 ? fired.slice(-1) : fired;
    const result = await withControl(oracle, { control, signal }, () => repeat(faults));
    if (result === undefined) continue;
    onConfirmed(result);
    // Short waits choose the faults, and one long wait checks the choice.
    let smallest: TrialResult | undefined;
    const needed = await reduce(result.fired, async (fewer) => {
      const smaller = await repeat(fewer, briefMs);
      smallest = smaller ?? smallest;
      return smaller !== undefined;
    });
    if (smallest !== undefined && briefMs < waitMs) smallest = await repeat(needed);
    if (smallest !== undefined) onConfirmed(smallest);
    return;
  }
}

/** Returns the result of `fail`, if it has one, once a control run has upheld the baseline that it was compared with. */
async function withControl(
  oracle: Runner,
  { control, signal }: { readonly control: (signal: AbortSignal) => Promise<boolean>; readonly signal: AbortSignal },
  fail: () => Promise<TrialResult | undefined>,
): Promise<TrialResult | undefined> {
  for (;;) {
    const unneeded = new AbortController();
    const beside = oracle.jobs > 1 ? control(AbortSignal.any([signal, unneeded.signal])) : undefined;
    const ended = Promise.allSettled([beside]);
    try {
      const result = await fail();
      if (result === undefined || (await (beside ?? control(signal)))) return result;
    } finally {
      unneeded.abort();
      await ended;
    }
  }
}
