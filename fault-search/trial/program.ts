import type { RecordedRequest } from '../../fault-injection/types.d.ts';
import { runCommand } from '../commands.ts';
import { CannotTest, type Finding } from '../finding.ts';
import type { Run } from '../injector.ts';
import { isForLease, isWork, WORKLOAD_USER } from '../requests.ts';
import type { Judge, TrialPlan } from './types.ts';

/** Runs the setup commands, creates the replicas and schedules the faults. Errors: CannotTest. */
export async function setUpProgram(run: Run, plan: TrialPlan, judge: Judge): Promise<void> {
  const { fixture, injector } = run;
  for (const command of fixture.settings.setup) {
    const failed = await runCommand(run, command, { user: 'setup' });
    if (failed !== undefined) throw new CannotTest(failed.finding.text, failed.finding.output);
  }
  await fixture.observer.start();
  for (const entry of [...fixture.observer.snapshot(), ...(plan.reference()?.secrets ?? [])])
    fixture.redactor.note(entry);
  await fixture.addReplicas((replica, { text }) => {
    if (injector.restartIfExpected(replica)) return;
    const name = fixture.replicas.length === 1 ? 'the program' : replica.name;
    const exit: Finding = { kind: 'exited', subject: 'the program', text: `${name} ${text}`, output: replica.output };
    if (!judge.restarts(replica, exit)) fixture.exited ??= exit;
  });
  fixture.faults.onRequest((request) => noteRequest(run, request));
  await injector.install(plan.faults);
}

function noteRequest({ fixture, injector }: Run, request: RecordedRequest): void {
  const { activity, leadership, replicas, settings } = fixture;
  const replica = replicas.find(({ name }) => name === request.user);
  if (replica !== undefined || request.user === WORKLOAD_USER) activity.noteRequest(request);
  if (replica === undefined) return;
  replica.isConnected = true;
  const isIgnored = settings.ignore.some(
    ({ kind, field }) =>
      field === undefined && [request.resource, request.resource.slice(0, -1)].some((one) => kind.test(one)),
  );
  leadership.noteRequest(request, {
    needsLead: isWork(request) && !isIgnored && !activity.isForLock(request),
    isStarting: activity.step === 0,
    mayBeLate: injector.frozen.has(replica.name) || injector.fired.some(({ kind }) => kind === 'control-plane'),
  });
  if (request.isWrite && isForLease(request))
    for (const one of replicas) one.setLeading(one.name === leadership.leader());
}

/** Starts the replicas, and waits for their usual watches. Errors: CannotTest. */
export async function startProgram({ fixture }: Run, plan: TrialPlan): Promise<undefined> {
  const { activity, replicas, settings } = fixture;
  for (const replica of replicas) replica.start();
  const areConnected = await fixture.until(
    () => replicas.every(({ isConnected }) => isConnected),
    settings.stepTimeoutMs,
  );
  if (!areConnected && fixture.exited === undefined) {
    const problem = `the program sent no request within ${settings.stepTimeoutMs / 1000} s (--step-timeout)`;
    const advice =
      'it must use the KUBECONFIG or ETCD_ENDPOINTS variable, or get {kubeconfig} or {etcd} as an argument';
    throw new CannotTest(`${problem}: ${advice}`, replicas.find(({ isConnected }) => !isConnected)?.output);
  }
  const watches = plan.reference()?.firstWatches ?? [];
  await fixture.until(() => watches.every((resource) => activity.watchedAtMs.has(resource)), settings.recoveryMs);
  return undefined;
}
