import type { Run } from './disturber.ts';
import type { Finding } from './finding.ts';
import { RUNNER_LIMITS } from './limits.ts';
import type { Exit } from './process-group.ts';

/** A command that failed, and whether the program had been idle and undisturbed for a while by then. */
export interface FailedCommand {
  readonly finding: Finding;
  readonly wasIdle: boolean;
}

/** Runs a command. Given its usual duration, it is stopped early if it waits for a program that does nothing. */
export async function runCommand(
  { stage, disturber }: Run,
  command: string,
  { user, usualMs = Infinity }: { readonly user: string; readonly usualMs?: number | undefined },
): Promise<FailedCommand | undefined> {
  const { activity, settings, timeline } = stage;
  const group = await stage.shell(user, command);
  const startMs = timeline.now();
  let exit: Exit | undefined;
  void group.exited.then((result) => {
    exit = result;
  });
  let calmSinceMs = startMs;
  const isOver = (): boolean => {
    if (disturber.isBusy) calmSinceMs = timeline.now();
    const calmMs = timeline.now() - calmSinceMs;
    const isStuck = Math.min(calmMs, activity.idleMs) > settings.recoveryMs + 2 * usualMs;
    return exit !== undefined || isStuck || calmMs > settings.stepTimeoutMs;
  };
  await stage.until(isOver, Infinity);
  const ending = exit?.text ?? `did not finish in ${((timeline.now() - startMs) / 1000).toFixed(0)} s`;
  if (exit?.isSuccess === true) return undefined;
  await group.kill();
  const kind = user === 'check' ? 'check-failed' : 'workload-failed';
  const finding = { kind, subject: command, text: `--${user} "${command}" ${ending}`, output: group.output } as const;
  return {
    finding,
    wasIdle: Math.min(timeline.now() - calmSinceMs, activity.idleMs) > settings.settleMs && !disturber.spansSteps,
  };
}

/** Runs the checks. A failing one is repeated for the recovery time, because it may test state outside the cluster. */
export async function runChecks(run: Run): Promise<readonly Finding[]> {
  const { stage } = run;
  const { settings, timeline } = stage;
  for (const command of settings.check) {
    const endBar = timeline.begin({ kind: 'step', source: 'check', text: command }, 'step', 'steps');
    const endMs = timeline.now() + settings.recoveryMs;
    for (;;) {
      const failed = await runCommand(run, command, { user: 'check' });
      if (failed === undefined) break;
      if (stage.exited !== undefined || timeline.now() > endMs) return [stage.exited ?? failed.finding];
      await stage.pause(RUNNER_LIMITS.checkRetryMs);
    }
    endBar();
  }
  return stage.exited === undefined ? [] : [stage.exited];
}
