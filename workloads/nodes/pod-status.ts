import type { ContainerStatus, Pod, PodCondition, PodStatus } from '../../apiserver/api/core/pod.ts';
import { timestamp } from '../../apiserver/controller-api/calls.ts';
import { isAmong } from '../../apiserver/scheme/lists.ts';
import { memoize } from '../lookups.ts';
import { hasRun, terminated } from './container-life.ts';

/** Where a Pod runs. */
export interface PodLocation {
  readonly hostIP: string;
  readonly podIP: string;
}

/** The place and time for which a status is computed. */
export interface When {
  readonly place: PodLocation;
  readonly nowMs: number;
}

/** The statuses of a Pod's containers, in the order of its spec. */
export interface Containers {
  readonly init: readonly ContainerStatus[];
  readonly main: readonly ContainerStatus[];
}

/** Reports whether the init container at this index keeps running beside the main containers. */
export const isSidecar = ({ spec }: Pod, index: number): boolean =>
  spec.initContainers?.[index]?.restartPolicy === 'Always';

/**
 * Reports whether the init container at this index lets the next container start. A sidecar does once its startup probe
 * has succeeded, and still does while it is restarted later.
 */
export function isPassed(pod: Pod, status: ContainerStatus, index: number): boolean {
  if (!isSidecar(pod, index)) return status.state.terminated?.exitCode === 0;
  return status.started === true || lastStartedIn(pod.status) > index;
}

/** Returns the index of the last init container that has run, or Infinity if a main container has. */
const lastStartedIn = memoize(({ initContainerStatuses = [], containerStatuses = [] }: PodStatus) =>
  containerStatuses.some(hasRun) ? Number.POSITIVE_INFINITY : initContainerStatuses.findLastIndex(hasRun),
);

/** Derives a Pod's phase, conditions and addresses from its containers. Source: pkg/kubelet/kubelet_pods.go. */
export function podStatusOf(pod: Pod, containers: Containers, { place, nowMs }: When): PodStatus {
  const { main } = containers;
  const phase = phaseOf(pod, containers);
  const isOver = phase === 'Succeeded' || phase === 'Failed';
  // Sidecars are stopped when the other containers have ended.
  const init = containers.init.map((one) => (isOver && one.state.running ? terminated(one, 0, nowMs) : one));
  const { hostIP, podIP } = place;
  const address = pod.spec.hostNetwork === true ? hostIP : podIP;
  const { generation } = pod.metadata;
  const { resources } = pod.spec;
  return {
    ...pod.status,
    ...(generation === undefined ? {} : { observedGeneration: generation }),
    phase,
    conditions: conditionsOf(pod, { init, main }, { phase, nowMs }),
    hostIP,
    hostIPs: [{ ip: hostIP }],
    ...([...init, ...main].some(hasRun) ? { podIP: address, podIPs: [{ ip: address }] } : {}),
    startTime: pod.status.startTime ?? timestamp(nowMs),
    ...(init.length > 0 ? { initContainerStatuses: init } : {}),
    containerStatuses: [...main],
    ...(resources === undefined ? {} : { resources }),
    ...(resources?.requests === undefined ? {} : { allocatedResources: resources.requests }),
  };
}

function phaseOf(pod: Pod, { init, main }: Containers): string {
  const hasFailed = ({ state }: ContainerStatus): boolean => (state.terminated?.exitCode ?? 0) !== 0;
  if (init.some((one, i) => !isSidecar(pod, i) && hasFailed(one))) return 'Failed';
  if (!main.every(hasRun)) return 'Pending';
  if (main.length === 0 || main.some(({ state }) => state.terminated === undefined)) return 'Running';
  return main.some(hasFailed) ? 'Failed' : 'Succeeded';
}

function conditionsOf(
  pod: Pod,
  { init, main }: Containers,
  { phase, nowMs }: { readonly phase: string; readonly nowMs: number },
): PodCondition[] {
  const { conditions = [] } = pod.status;
  const holding = conditions.filter(({ status }) => status === 'True').map(({ type }) => type);
  const gatesOpen = (pod.spec.readinessGates ?? []).every(({ conditionType }) => isAmong(holding, conditionType));
  const names = (statuses: readonly ContainerStatus[]): string => `[${statuses.map(({ name }) => name).join(' ')}]`;
  const unready = [...init.filter((_, i) => isSidecar(pod, i)), ...main].filter(({ ready }) => !ready);
  const incomplete = init.filter((one, i) => !isPassed(pod, one, i));
  const ended = { Succeeded: { reason: 'PodCompleted' }, Failed: { reason: 'PodFailed' } }[phase];
  const notReady = ended ?? {
    reason: 'ContainersNotReady',
    message: `containers with unready status: ${names(unready)}`,
  };
  const notInitialized = {
    reason: 'ContainersNotInitialized',
    message: `containers with incomplete status: ${names(incomplete)}`,
  };
  const gatesClosed = { reason: 'ReadinessGatesNotReady', message: 'the status of pod readiness gates is not "True"' };
  const isReady = main.length > 0 && unready.length === 0;
  const wanted: readonly (readonly [type: string, holds: boolean, why: object])[] = [
    ['PodReadyToStartContainers', ended === undefined && [...init, ...main].some(hasRun), {}],
    ['Initialized', incomplete.length === 0, notInitialized],
    ['Ready', isReady && gatesOpen, isReady ? gatesClosed : notReady],
    ['ContainersReady', isReady, notReady],
  ];
  const { generation } = pod.metadata;
  const own = wanted.map(([type, holds, why]): PodCondition => {
    const status = holds ? 'True' : 'False';
    const before = conditions.find((one) => one.type === type);
    return {
      type,
      ...(generation === undefined ? {} : { observedGeneration: generation }),
      status,
      lastProbeTime: null,
      lastTransitionTime: before?.status === status ? (before.lastTransitionTime ?? null) : timestamp(nowMs),
      ...(holds ? {} : why),
      ...(type === 'Initialized' && phase === 'Succeeded' ? ended : {}),
    };
  });
  return [...own, ...conditions.filter(({ type }) => !wanted.some(([name]) => name === type))];
}
