import { runChecks, runCommand } from '../commands.ts';
import type { Finding } from '../finding.ts';
import { Fixture } from '../fixture.ts';
import { Injector, type Run } from '../injector.ts';
import { WORKLOAD_USER } from '../requests.ts';
import type { Settings } from '../settings.ts';
import { FaultFreeJudge } from './fault-free.ts';
import { FaultedJudge } from './faulted.ts';
import { TrialLog } from './log.ts';
import { setUpProgram, startProgram } from './program.ts';
import type { Judge, TrialPlan, TrialResult } from './types.ts';

interface Trial {
  readonly run: Run;
  readonly plan: TrialPlan;
  readonly log: TrialLog;
  readonly judge: Judge;
}

/** Runs the test once on a new cluster. Errors: CannotTest, and the signal's reason. */
export async function runTrial(settings: Settings, plan: TrialPlan, signal: AbortSignal): Promise<TrialResult> {
  signal.throwIfAborted();
  // Only faults of the control plane need more than one instance.
  const members = plan.faults.some(({ kind }) => kind === 'control-plane') ? 3 : 1;
  const start = (): Promise<Fixture> => Fixture.start(settings, members, signal);
  // The same cluster has started for the baseline, so a failure comes from a busy machine.
  const fixture = await (plan.reference() === undefined ? start() : start().catch(start));
  const stopClock = fixture.timeline.clock.keepRunning();
  try {
    const run = { fixture, injector: new Injector(fixture) };
    const log = new TrialLog(run, plan);
    const judge = plan.faults.length === 0 ? new FaultFreeJudge(run, plan, log) : new FaultedJudge(run, plan, log);
    await setUpProgram(run, plan, judge);
    log.setupRevision = fixture.observer.revision;
    const findings = await runSteps({ run, plan, log, judge });
    for (const { text } of findings) fixture.timeline.add({ kind: 'finding', source: 'finding', text });
    return log.resultOf(findings);
  } finally {
    stopClock();
    await fixture.close();
  }
}

/** Returns the findings of the first step that has any, or those of the checks. */
async function runSteps(trial: Trial): Promise<readonly Finding[]> {
  const { run, plan, log, judge } = trial;
  const { workload } = run.fixture.settings;
  const last = plan.last?.step ?? workload.length;
  for (let step = 0; step <= last; step++) {
    const findings = await runStep(trial, step);
    if (findings.length > 0 || log.inconclusive !== undefined) return findings;
  }
  return judge.concludeRun(async () => (last === workload.length ? runChecks(run, judge.repairWait) : []));
}

async function runStep({ run, plan, log, judge }: Trial, step: number): Promise<readonly Finding[]> {
  const { activity, settings, timeline } = run.fixture;
  const command = settings.workload[step - 1];
  activity.beginStep(step);
  const endBar = timeline.begin(
    { kind: 'step', source: step === 0 ? 'start' : `step ${step}`, text: command ?? 'the program starts' },
    'step',
    'steps',
  );
  await run.injector.reach({ type: 'start', step });
  const startMs = timeline.now();
  activity.isCommandRunning = true;
  const usualMs = plan.reference()?.pace[step]?.commandMs;
  const failed =
    command === undefined
      ? await startProgram(run, plan)
      : await runCommand(run, command, { user: WORKLOAD_USER, usualMs, wait: judge.repairWait });
  activity.isCommandRunning = false;
  const commandMs = timeline.now() - startMs;
  const findings = await judge.concludeStep(failed);
  endBar();
  log.noteStep({ commandMs, workMs: timeline.now() - startMs - activity.idleMs, gapMs: activity.longestGapMs });
  return findings;
}
