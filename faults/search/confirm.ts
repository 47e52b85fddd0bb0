import type { Disturbance } from './disturbance.ts';
import { overlap } from './finding.ts';
import type { Judge } from './judge.ts';
import { RUNNER_LIMITS } from './limits.ts';
import { reduce } from './reduce.ts';
import type { TrialResult } from './trial.ts';
import { counted } from './verdict.ts';

type Runner = Pick<Judge, 'jobs' | 'runPatiently' | 'control'>;

export interface ConfirmOptions {
  readonly signal: AbortSignal;
  readonly report: (line: string) => void;
  /** Called with the run that confirms the findings, and then with each one that needs fewer faults. */
  readonly onConfirmed: (result: TrialResult) => void;
}

/**
 * Repeats a failed run with longer waits. Its findings are confirmed if they recur while a control run without faults
 * matches the baseline; the faults are then reduced. Errors: CannotTest.
 */
export async function confirm(
  judge: Runner,
  first: TrialResult,
  { signal, report, onConfirmed }: ConfirmOptions,
): Promise<void> {
  const { fired, step } = first;
  const repeat = async (faults: readonly Disturbance[]): Promise<TrialResult | undefined> => {
    const result = await judge.runPatiently(faults, step, signal);
    const isSame = result.fired.length > 0 && overlap(first.findings, result.findings);
    report(
      `again with ${counted(faults.length, 'fault')} and a longer wait: ${isSame ? 'fails the same way' : 'does not fail that way'}`,
    );
    return isSame ? result : undefined;
  };
  // A run stops at its first finding, so its last fault is the likeliest cause.
  for (let attempt = 1; attempt <= RUNNER_LIMITS.attempts; attempt++) {
    const result = await withControl(judge, { step, signal }, () => repeat(attempt === 1 ? fired.slice(-1) : fired));
    if (result === undefined) continue;
    onConfirmed(result);
    await reduce(result.fired, async (faults) => {
      const smaller = await repeat(faults);
      if (smaller !== undefined) onConfirmed(smaller);
      return smaller !== undefined;
    });
    return;
  }
}

/** Returns the result of `fail`, if it has one, once a control run has upheld the baseline that it was judged by. */
async function withControl(
  judge: Runner,
  { step, signal }: { readonly step: number; readonly signal: AbortSignal },
  fail: () => Promise<TrialResult | undefined>,
): Promise<TrialResult | undefined> {
  for (;;) {
    const unneeded = new AbortController();
    const control = judge.jobs > 1 ? judge.control(step, AbortSignal.any([signal, unneeded.signal])) : undefined;
    const ended = Promise.allSettled([control]);
    try {
      const result = await fail();
      if (result === undefined || (await (control ?? judge.control(step, signal)))) return result;
    } finally {
      unneeded.abort();
      await ended;
    }
  }
}
