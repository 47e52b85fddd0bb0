import { Age } from '../../printers/duration.ts';
import type { JsonObject } from '../../scheme/json.ts';
import type { ContainerStateTerminated, ContainerStatus, Pod } from './pod.ts';
import type { Container } from './pod-spec/containers.ts';

/** The cells of `kubectl get pods`. Source: Kubernetes printers/internalversion printPod. */

export const readyText = (pod: Pod): string => {
  const { ready, total } = summaryOf(pod);
  return `${ready}/${total}`;
};

export const statusText = (pod: Pod): string => summaryOf(pod).reason;

export function restartsText(pod: Pod): Age | string {
  const { restarts, lastRestart } = summaryOf(pod);
  if (restarts === 0 || lastRestart === '') return String(restarts);
  return new Age(Date.parse(lastRestart), { before: `${restarts} (`, after: ' ago)' });
}

export function readinessGatesText({ spec, status }: Pod): string {
  const gates = spec.readinessGates ?? [];
  if (gates.length === 0) return '<none>';
  const isTrue = (type: string): boolean =>
    status.conditions?.find((condition) => condition.type === type)?.status === 'True';
  return `${gates.filter(({ conditionType }) => isTrue(conditionType)).length}/${gates.length}`;
}

/** Marks the rows of terminated Pods, which clients may hide. */
export function endOf({ status: { phase } }: Pod): readonly JsonObject[] {
  if (phase !== 'Succeeded' && phase !== 'Failed') return [];
  const message = phase === 'Failed' ? 'The pod failed.' : 'The pod has completed successfully.';
  return [{ type: 'Completed', status: 'True', reason: phase, message }];
}

interface Summary {
  readonly ready: number;
  readonly total: number;
  readonly reason: string;
  readonly restarts: number;
  /** In RFC 3339, so that string order is time order; '' for none. */
  readonly lastRestart: string;
}

/** Three cells are computed in one pass over the containers. */
const known = new WeakMap<Pod, Summary>();

function summaryOf(pod: Pod): Summary {
  const found = known.get(pod);
  if (found !== undefined) return found;
  const summary = summarize(pod);
  known.set(pod, summary);
  return summary;
}

function summarize(pod: Pod): Summary {
  const { spec, status } = pod;
  const sidecars = new Set((spec.initContainers ?? []).filter(isSidecar).map(({ name }) => name));
  const total = (spec.containers ?? []).length + sidecars.size;
  const initial = initialize(pod, sidecars);
  const isInitialized = status.conditions?.some(({ type, status: is }) => type === 'Initialized' && is === 'True');
  const reasonSoFar = initial.reason ?? reasonOf(pod);
  const summary =
    initial.reason !== undefined && isInitialized !== true
      ? { ready: initial.ready, reason: reasonSoFar, restarts: initial.restarts, lastRestart: initial.lastRestart }
      : run(pod, reasonSoFar, initial);
  return { ...summary, total, reason: endingReason(pod) ?? summary.reason };
}

const isSidecar = ({ restartPolicy }: Container): boolean => restartPolicy === 'Always';

function reasonOf({ status }: Pod): string {
  const isGated = status.conditions?.some(
    ({ type, reason }) => type === 'PodScheduled' && reason === 'SchedulingGated',
  );
  return isGated ? 'SchedulingGated' : status.reason || (status.phase ?? '');
}

function endingReason({ metadata, status }: Pod): string | undefined {
  if (!metadata.deletionTimestamp) return undefined;
  if (status.reason === 'NodeLost') return 'Unknown';
  return status.phase === 'Failed' || status.phase === 'Succeeded' ? undefined : 'Terminating';
}

interface Initial {
  readonly ready: number;
  readonly restarts: number;
  readonly lastRestart: string;
  /** The restarts of sidecars alone: those of other init containers no longer count once the Pod runs. */
  readonly sidecars: { readonly restarts: number; readonly lastRestart: string };
  /** The reason why the Pod is not initialized; undefined if it is. */
  readonly reason: string | undefined;
}

/** Init containers run in order, so the first unfinished one determines the state. */
function initialize({ spec, status }: Pod, names: ReadonlySet<string>): Initial {
  const count = { ready: 0, restarts: 0, lastRestart: '' };
  const sidecars = { restarts: 0, lastRestart: '' };
  for (const [i, container] of (status.initContainerStatuses ?? []).entries()) {
    addRestarts(count, container);
    const isOfSidecar = names.has(container.name);
    if (isOfSidecar) addRestarts(sidecars, container);
    const { terminated, waiting } = container.state;
    if (terminated?.exitCode === 0) continue;
    if (isOfSidecar && container.started === true) {
      if (container.ready) count.ready++;
      continue;
    }
    const progress = `${i}/${(spec.initContainers ?? []).length}`;
    const isWaiting = waiting?.reason !== undefined && waiting.reason !== '' && waiting.reason !== 'PodInitializing';
    const why = terminated ? endText(terminated) : isWaiting ? waiting.reason : progress;
    return { ...count, sidecars, reason: `Init:${why}` };
  }
  return { ...count, sidecars, reason: undefined };
}

function run({ status }: Pod, before: string, initial: Initial): Omit<Summary, 'total'> {
  const count = { ...initial.sidecars };
  let { ready } = initial;
  let reason = before;
  let failure = '';
  let isRunning = false;
  for (const container of [...(status.containerStatuses ?? [])].reverse()) {
    addRestarts(count, container);
    const { waiting, terminated, running } = container.state;
    if (waiting?.reason) reason = waiting.reason;
    else if (terminated) {
      reason = endText(terminated);
      if (terminated.exitCode !== 0) failure = reason;
    } else if (container.ready && running) {
      isRunning = true;
      ready++;
    }
  }
  if (reason === 'Completed') {
    const isReady = status.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True');
    if (isRunning && isReady) reason = 'Running';
    else if (failure !== '') reason = failure;
    else if (isRunning) reason = 'NotReady';
  }
  return { ready, reason, ...count };
}

function endText({ reason, signal, exitCode }: ContainerStateTerminated): string {
  if (reason) return reason;
  return signal ? `Signal:${signal}` : `ExitCode:${exitCode}`;
}

function addRestarts(count: { restarts: number; lastRestart: string }, container: ContainerStatus): void {
  count.restarts += container.restartCount;
  const finishedAt = container.lastState.terminated?.finishedAt ?? '';
  if (finishedAt > count.lastRestart) count.lastRestart = finishedAt;
}
