import type { Run } from './disturber.ts';
import type { Finding } from './finding.ts';
import { RUNNER_LIMITS } from './limits.ts';
import type { Stage } from './stage.ts';
import type { Baseline } from './state/baseline.ts';

export interface SettleOptions {
  /** Undefined in an undisturbed run. */
  readonly baseline: Baseline | undefined;
  /** Whether to wait for the whole recovery time. */
  readonly isPatient: boolean;
}

/**
 * Waits until the cluster is idle, and returns the differences from the baseline. A state that matches ends the wait
 * early; one that does not is given the whole recovery time.
 */
export async function settle(
  { stage, disturber }: Run,
  { baseline, isPatient }: SettleOptions,
): Promise<readonly Finding[]> {
  const { activity, observer, settings, timeline } = stage;
  const isLast = activity.step === settings.workload.length;
  const usualMs =
    baseline === undefined || isLast ? settings.settleMs : Math.min(settings.settleMs, RUNNER_LIMITS.matchedQuietMs);
  const quietMs = isPatient ? settings.recoveryMs : usualMs;
  // A program that polls is never silent, so its requests extend the wait only up to a limit.
  const isQuiet = (): boolean =>
    !disturber.isBusy && activity.idleMs >= quietMs && (activity.silentMs >= usualMs || activity.idleMs >= 3 * usualMs);
  let compared: { readonly changes: number; readonly findings: readonly Finding[] } | undefined;
  let { changes } = activity;
  activity.touch();
  for (let calmSinceMs = timeline.now(); stage.exited === undefined; await stage.pause(RUNNER_LIMITS.pollMs)) {
    if (disturber.problem !== undefined) return [];
    if (disturber.isBusy) calmSinceMs = timeline.now();
    if (activity.changes > changes && timeline.now() - calmSinceMs > settings.stepTimeoutMs)
      return [neverSettles(stage)];
    changes = activity.changes;
    const isKnownWrong = compared?.changes === activity.changes && activity.idleMs < settings.recoveryMs;
    if (!isQuiet() || isKnownWrong) continue;
    await observer.catchUp();
    if (!isQuiet() || stage.exited !== undefined) continue;
    if (baseline === undefined || disturber.spansSteps) return [];
    compared = {
      changes: activity.changes,
      findings: baseline.compare(activity.step, observer.snapshot()),
    };
    if (compared.findings.length === 0 || activity.idleMs >= settings.recoveryMs) return compared.findings;
  }
  return [stage.exited];
}

function neverSettles({ activity, settings }: Stage): Finding {
  const { entry, text = 'none' } = activity.lastChange ?? {};
  const subject = entry === undefined ? 'the cluster' : entry.kind;
  return {
    kind: 'never-settles',
    subject,
    text: `objects still change after ${settings.stepTimeoutMs / 1000} s; the last change: ${text}`,
  };
}
