import type { ConvergenceWait } from './convergence.ts';
import type { Finding } from './finding.ts';
import type { Run } from './injector.ts';
import { RUNNER_LIMITS } from './limits.ts';
import type { Exit } from './process-group.ts';

/** A command that failed, and whether the program had been idle and free of faults for a while by then. */
export interface FailedCommand {
  readonly finding: Finding;
  readonly wasIdle: boolean;
}

interface CommandOptions {
  readonly user: string;
  /** Given its usual duration, a command counts as stuck early if it waits for a program that does nothing. */
  readonly usualMs?: number | undefined;
  /** Lets a stuck command go on, because the program may still do what it waits for. */
  readonly wait?: ConvergenceWait | undefined;
}

/** Runs a command, and stops it if it is stuck. */
export async function runCommand(
  { fixture, injector }: Run,
  command: string,
  { user, usualMs = Infinity, wait }: CommandOptions,
): Promise<FailedCommand | undefined> {
  const { activity, settings, timeline } = fixture;
  const { clock } = timeline;
  const group = await fixture.shell(user, command);
  clock.follow(group);
  const startMs = timeline.now();
  let exit: Exit | undefined;
  void group.exited.then((result) => {
    exit = result;
  });
  const hasExited = (): boolean => exit !== undefined;
  let calmSinceMs = clock.now();
  const isOver = (): boolean => {
    if (injector.isBusy) calmSinceMs = clock.now();
    const calmMs = clock.now() - calmSinceMs;
    const isStuck = Math.min(calmMs, activity.idleMs) > settings.recoveryMs + 2 * usualMs;
    return hasExited() || isStuck || calmMs > settings.stepTimeoutMs;
  };
  const describe = (): Finding => {
    const ending = exit?.text ?? `did not finish in ${((timeline.now() - startMs) / 1000).toFixed(0)} s`;
    const kind = user === 'check' ? 'check-failed' : 'workload-failed';
    return { kind, subject: command, text: `--${user} "${command}" ${ending}`, output: group.output };
  };
  do await fixture.until(isOver, Infinity);
  while (!hasExited() && (await wait?.waitForChange([describe()], () => hasExited() || injector.isBusy)));
  if (exit?.isSuccess === true) return undefined;
  const finding = describe();
  await group.kill();
  return {
    finding: { ...finding, output: group.output },
    wasIdle: Math.min(clock.now() - calmSinceMs, activity.idleMs) > settings.settleMs && !injector.spansSteps,
  };
}

/** Reports whether a finding's text is that of a command that was stopped. */
export const isHang = (text: string): boolean => /did not finish in \d+ s$/.test(text);

/** Runs the checks. A failing one is repeated, because it may test state outside the cluster. */
export async function runChecks(run: Run, wait: ConvergenceWait | undefined): Promise<readonly Finding[]> {
  const { fixture } = run;
  const { settings, timeline } = fixture;
  const { clock } = timeline;
  for (const command of settings.check) {
    const endBar = timeline.begin({ kind: 'step', source: 'check', text: command }, 'step', 'steps');
    const endMs = clock.now() + settings.recoveryMs;
    for (;;) {
      const failed = await runCommand(run, command, { user: 'check' });
      if (failed === undefined) break;
      if (fixture.exited !== undefined) return [fixture.exited];
      const dueMs = clock.now() + RUNNER_LIMITS.idleCheckRetryMs;
      if (clock.now() <= endMs) await fixture.pause(RUNNER_LIMITS.checkRetryMs);
      else if (!(await wait?.waitForChange([failed.finding], () => clock.now() > dueMs))) return [failed.finding];
      else fixture.activity.touch();
    }
    wait?.end({ isRepaired: true });
    endBar();
  }
  return fixture.exited === undefined ? [] : [fixture.exited];
}
