import { identityOf } from './fault.ts';
import type { Finding } from './finding.ts';
import type { Fixture } from './fixture.ts';
import type { Run } from './injector.ts';
import { RUNNER_LIMITS } from './limits.ts';
import type { Reference } from './reference.ts';
import { isPending } from './simulation.ts';
import type { Checkpoint } from './state/baseline.ts';

export interface SettleOptions {
  /** Undefined while nothing is known about the step. */
  readonly reference: Reference | undefined;
  readonly since: Checkpoint | undefined;
  /** Whether to wait for the whole recovery time even in the expected state. */
  readonly waitsInFull: boolean;
  readonly isFaultFree: boolean;
  /** Reports whether a finding is not worth a wait. */
  readonly isFinal: (finding: Finding) => boolean;
}

/**
 * Waits until the cluster is idle, and returns the differences from the baseline. A state that matches ends the wait
 * early; any other is given the whole recovery time.
 */
export async function settle(run: Run, options: SettleOptions): Promise<readonly Finding[]> {
  const { fixture, injector } = run;
  const { activity, observer, settings, timeline } = fixture;
  const { reference, since, waitsInFull } = options;
  const recoveryMs = settings.recoveryMs + Math.max(settings.settleMs, reference?.pace[activity.step]?.gapMs ?? 0);
  const isOver = (): boolean =>
    activity.idleMs >= recoveryMs &&
    (reference !== undefined || activity.idleMs >= settings.stepTimeoutMs || !observer.snapshot().some(isPending));
  let wrongAt: number | undefined;
  const isDue = (): boolean =>
    !injector.isBusy &&
    (isOver() || (reference !== undefined && !waitsInFull && wrongAt !== activity.changes && isQuiet(run, reference)));
  let { changes } = activity;
  activity.touch();
  for (
    let calmSinceMs = timeline.clock.now();
    fixture.exited === undefined;
    await fixture.pause(RUNNER_LIMITS.pollMs)
  ) {
    if (injector.problem !== undefined) return [];
    if (injector.isBusy) calmSinceMs = timeline.clock.now();
    if (activity.changes > changes && givesUp(fixture, timeline.clock.now() - calmSinceMs, options))
      return [neverSettles(fixture)];
    changes = activity.changes;
    if (!isDue()) continue;
    await observer.catchUp();
    if (!isDue() || fixture.exited !== undefined) continue;
    if (reference === undefined || injector.spansSteps) return [];
    const findings = reference.baseline.compare(activity.step, observer.snapshot(), since);
    if (findings.every(options.isFinal) || isOver()) return findings;
    wrongAt = activity.changes;
  }
  return [fixture.exited];
}

/** Reports whether a step can be complete: its usual writes were made, or its usual pauses have passed. */
function isQuiet({ fixture: { activity, settings }, injector }: Run, { pace, trace }: Reference): boolean {
  const { step, idleMs, silentMs } = activity;
  const isLast = step === settings.workload.length;
  const quietMs = isLast ? settings.settleMs : Math.min(settings.settleMs, RUNNER_LIMITS.matchedQuietMs);
  // A program that polls is never silent, so its requests extend the wait only up to a limit.
  if (idleMs < quietMs || (silentMs < quietMs && idleMs < 3 * quietMs)) return false;
  if (injector.spansSteps) return true;
  // A fault may have made the program repeat the delayed work of any step.
  if (isLast) return pace.every(({ gapMs }) => idleMs >= quietMs + gapMs);
  if (idleMs >= quietMs + (pace[step]?.gapMs ?? 0)) return true;
  const made = new Set(activity.writes.filter((write) => write.step === step).map(identityOf));
  return trace.writes.every((write) => write.step !== step || made.has(identityOf(write)));
}

/** Decides after a change whether to stop waiting. What only repeats in a baseline run is ignored instead. */
function givesUp(
  { activity, settings }: Fixture,
  waitedMs: number,
  { reference, isFaultFree }: SettleOptions,
): boolean {
  const limitMs = settings.stepTimeoutMs;
  if (!isFaultFree) return waitedMs > limitMs + 2 * (reference?.pace[activity.step]?.workMs ?? 0);
  if (waitedMs > RUNNER_LIMITS.progressFactor * limitMs) return true;
  return activity.repeatingMs > limitMs && !activity.learnHeartbeats();
}

function neverSettles({ activity, settings }: Fixture): Finding {
  const { entry, text = 'none' } = activity.lastChange ?? {};
  const problem = `objects still change after ${settings.stepTimeoutMs / 1000} s; the last change: ${text}`;
  return { kind: 'never-settles', subject: entry?.kind ?? 'the cluster', text: problem };
}
