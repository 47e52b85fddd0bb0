import type { ContainerState, ContainerStatus, Pod, PodCondition, PodStatus } from '../../apiserver/api/core/pod.ts';
import type { Container } from '../../apiserver/api/core/pod-spec/containers.ts';
import { timestamp } from '../../apiserver/client/calls.ts';
import type { Behaviour } from './simulation.ts';

/** Where a Pod runs. */
export interface Place {
  readonly hostIP: string;
  readonly podIP: string;
}

/**
 * The status that a Pod has now, and when the next one is due (milliseconds; undefined: nothing changes by time alone).
 */
export interface Moment {
  readonly status: PodStatus;
  readonly nextMs: number | undefined;
}

const MAX_RESTART_MS = 300_000;

/**
 * Computes a Pod's status as a kubelet would report it: ContainerCreating, running, ready, terminated, restarted. It is
 * a pure function of the previous status and the time, so another server can take over at any moment.
 */
export function lifeAt(
  pod: Pod,
  behaviour: Behaviour,
  when: { readonly place: Place; readonly nowMs: number },
): Moment {
  const leftMs = untilDeadlineMs(pod, when.nowMs);
  if (leftMs === 0) return { status: { ...stopped(pod, when), ...TOO_LONG }, nextMs: undefined };
  const { status, nextMs: changeMs } = containersAt(pod, behaviour, when);
  const nextMs = leftMs === undefined ? changeMs : Math.min(leftMs, changeMs ?? leftMs);
  const added = pod.spec.ephemeralContainers ?? [];
  if (added.length === 0 || status.phase !== 'Running') return { status, nextMs };
  const known = status.ephemeralContainerStatuses ?? [];
  const state = { running: { startedAt: timestamp(when.nowMs) } };
  const ephemeralContainerStatuses = added.map(
    (container) => known.find(({ name }) => name === container.name) ?? statusOf(container, state, { restarts: 0 }),
  );
  return { status: { ...status, ephemeralContainerStatuses }, nextMs };
}

/** Source: pkg/kubelet/active_deadline.go. */
const TOO_LONG = {
  reason: 'DeadlineExceeded',
  message: 'Pod was active on the node longer than the specified deadline',
};

/** Milliseconds until the Pod has been on its node for as long as it may; undefined: it may stay. */
export function untilDeadlineMs({ spec, status }: Pod, nowMs: number): number | undefined {
  const { activeDeadlineSeconds: seconds } = spec;
  if (seconds === undefined || !status.startTime) return undefined;
  return Math.max(0, msOf(status.startTime) + Number(seconds) * 1000 - nowMs);
}

function containersAt(
  pod: Pod,
  behaviour: Behaviour,
  { place, nowMs }: { readonly place: Place; readonly nowMs: number },
): Moment {
  const { status, spec } = pod;
  if (!status.startTime)
    return moment(pod, { place, nowMs, states: creating(spec.containers ?? []) }, behaviour.startMs);
  if (status.phase === 'Pending') {
    const leftMs = msOf(status.startTime) + behaviour.startMs - nowMs;
    if (leftMs > 0) return { status, nextMs: leftMs };
    if (behaviour.imageError !== undefined)
      return unpulled(pod, behaviour.imageError, { place, nowMs, sinceMs: -leftMs });
    return running(pod, behaviour, { place, nowMs, restarts: 0 });
  }
  const [first] = status.containerStatuses ?? [];
  if (first?.state.running !== undefined) return whileRunning(pod, behaviour, { place, nowMs, first });
  if (first?.state.waiting === undefined) return { status, nextMs: undefined };
  const restarts = first.restartCount + 1;
  const leftMs = msOf(first.lastState.terminated?.finishedAt) + pauseMs(behaviour, restarts) - nowMs;
  return leftMs > 0 ? { status, nextMs: leftMs } : running(pod, behaviour, { place, nowMs, restarts });
}

const msOf = (time: string | null | undefined): number => Date.parse(time ?? '') || 0;
const pauseMs = ({ restartMs }: Behaviour, restarts: number): number =>
  Math.min(restartMs * 2 ** Math.min(restarts - 1, 20), MAX_RESTART_MS);

const creating = (containers: readonly Container[]): readonly ContainerStatus[] =>
  containers.map((container) => statusOf(container, { waiting: { reason: 'ContainerCreating' } }, { restarts: 0 }));

/** A failed pull is reported as an error first, and as a back-off after this time. Source: pkg/kubelet/images. */
const PULL_ERROR_MS = 2_000;

function unpulled(
  pod: Pod,
  error: string,
  { place, nowMs, sinceMs }: { readonly place: Place; readonly nowMs: number; readonly sinceMs: number },
): Moment {
  const isPausing = sinceMs >= PULL_ERROR_MS;
  const states = (pod.spec.containers ?? []).map((container) => {
    const failure = pullFailure(container.image, error);
    const waiting = isPausing
      ? { reason: 'ImagePullBackOff', message: `${pullPause(container.image)}: ErrImagePull: ${failure}` }
      : { reason: 'ErrImagePull', message: failure };
    return statusOf(container, { waiting }, { restarts: 0 });
  });
  return moment(pod, { place, nowMs, states }, isPausing ? undefined : PULL_ERROR_MS - sinceMs);
}

export const pullFailure = (image = '', error = ''): string =>
  `failed to pull image ${JSON.stringify(image)}: ${error}`;
export const pullPause = (image = ''): string => `Back-off pulling image ${JSON.stringify(image)}`;

/** Reasons of containers that have never run. */
const NOT_STARTED = ['ContainerCreating', 'CreateContainerConfigError', 'ErrImagePull', 'ImagePullBackOff'];

/** The status of a Pod with containers that lack a part of their environment. `failures`: why, by their names. */
export function unconfigured(
  pod: Pod,
  failures: ReadonlyMap<string, string>,
  { place, nowMs }: { readonly place: Place; readonly nowMs: number },
): PodStatus {
  const explained = (status: ContainerStatus): ContainerStatus => {
    const message = failures.get(status.name);
    return message === undefined
      ? status
      : { ...status, state: { waiting: { reason: 'CreateContainerConfigError', message } } };
  };
  const states = creating(pod.spec.containers ?? []).map(explained);
  const { status } = moment(pod, { place, nowMs, states }, undefined);
  if (status.initContainerStatuses !== undefined)
    status.initContainerStatuses = status.initContainerStatuses.map(explained);
  return status;
}

function running(
  pod: Pod,
  behaviour: Behaviour,
  { place, nowMs, restarts }: { readonly place: Place; readonly nowMs: number; readonly restarts: number },
): Moment {
  const ready = behaviour.ready && behaviour.readyMs === 0;
  const state = { running: { startedAt: timestamp(nowMs) } };
  const before = pod.status.containerStatuses ?? [];
  const states = (pod.spec.containers ?? []).map((container, i) => ({
    ...statusOf(container, state, { restarts, ready, started: true }),
    lastState: before[i]?.lastState ?? {},
  }));
  const waits = [behaviour.readyMs, behaviour.runMs].filter((ms) => ms !== undefined && ms > 0) as number[];
  return moment(pod, { place, nowMs, states }, waits.length === 0 ? undefined : Math.min(...waits));
}

function whileRunning(
  pod: Pod,
  behaviour: Behaviour,
  { place, nowMs, first }: { readonly place: Place; readonly nowMs: number; readonly first: ContainerStatus },
): Moment {
  const ranMs = nowMs - msOf(first.state.running?.startedAt);
  if (behaviour.runMs !== undefined && ranMs >= behaviour.runMs) return ended(pod, behaviour, { place, nowMs });
  const isReady = behaviour.ready && ranMs >= behaviour.readyMs;
  const states = (pod.status.containerStatuses ?? []).map((status) => ({ ...status, ready: isReady }));
  const waits = [
    ...(behaviour.runMs === undefined ? [] : [behaviour.runMs - ranMs]),
    ...(behaviour.ready && !isReady ? [behaviour.readyMs - ranMs] : []),
  ];
  return moment(pod, { place, nowMs, states }, waits.length === 0 ? undefined : Math.min(...waits));
}

function ended(
  pod: Pod,
  behaviour: Behaviour,
  { place, nowMs }: { readonly place: Place; readonly nowMs: number },
): Moment {
  const { exitCode } = behaviour;
  const policy = pod.spec.restartPolicy ?? 'Always';
  const restarts = policy === 'Always' || (policy === 'OnFailure' && exitCode !== 0);
  const pause = pauseMs(behaviour, (pod.status.containerStatuses?.[0]?.restartCount ?? 0) + 1);
  const states = (pod.status.containerStatuses ?? []).map((status) => {
    const terminated = {
      exitCode,
      reason: exitCode === 0 ? 'Completed' : 'Error',
      startedAt: status.state.running?.startedAt ?? null,
      finishedAt: timestamp(nowMs),
      ...(status.containerID === undefined ? {} : { containerID: status.containerID }),
    };
    const common = { ...status, ready: false, started: false };
    if (!restarts) return { ...common, state: { terminated } };
    const { name, namespace, uid } = pod.metadata;
    const message = `back-off ${pause / 1000}s restarting failed container=${status.name} pod=${name}_${namespace}(${uid})`;
    return { ...common, state: { waiting: { reason: 'CrashLoopBackOff', message } }, lastState: { terminated } };
  });
  return moment(pod, { place, nowMs, states }, restarts ? pause : undefined);
}

/** The status of a Pod whose containers were stopped, for objects that stay because of a finalizer. */
export function stopped(pod: Pod, { place, nowMs }: { readonly place: Place; readonly nowMs: number }): PodStatus {
  const states = (pod.status.containerStatuses ?? []).map((status) => {
    if (status.state.terminated !== undefined) return status;
    const startedAt = status.state.running?.startedAt ?? null;
    // 143 means killed by SIGTERM, which is not a success for a Job's Pod.
    const terminated = { exitCode: 143, reason: 'Error', startedAt, finishedAt: timestamp(nowMs) };
    return { ...status, ready: false, started: false, state: { terminated } };
  });
  return moment(pod, { place, nowMs, states }, undefined).status;
}

function statusOf(
  { name, image = '' }: Pick<Container, 'name' | 'image'>,
  state: ContainerState,
  facts: { readonly restarts: number; readonly ready?: boolean; readonly started?: boolean },
): ContainerStatus {
  const { restarts, ready = false, started = false } = facts;
  const isThere = state.waiting === undefined;
  return {
    name,
    state,
    lastState: {},
    ready,
    restartCount: restarts,
    image,
    imageID: isThere ? `simulated://${image}` : '',
    ...(isThere ? { containerID: `simulated://${name}-${restarts}` } : {}),
    started,
  };
}

/** Phase, conditions and addresses follow from the containers. */
function moment(
  pod: Pod,
  {
    place,
    nowMs,
    states,
  }: { readonly place: Place; readonly nowMs: number; readonly states: readonly ContainerStatus[] },
  nextMs: number | undefined,
): Moment {
  const isCreating = states.some(({ state }) => NOT_STARTED.includes(state.waiting?.reason ?? ''));
  const isEnded = states.length > 0 && states.every(({ state }) => state.terminated !== undefined);
  const hasFailed = states.some(({ state }) => (state.terminated?.exitCode ?? 0) !== 0);
  const isReady = states.length > 0 && states.every(({ ready }) => ready);
  const phase = isCreating ? 'Pending' : !isEnded ? 'Running' : hasFailed ? 'Failed' : 'Succeeded';
  const { hostIP, podIP } = place;
  const address = pod.spec.hostNetwork === true ? hostIP : podIP;
  const { generation } = pod.metadata;
  const status: PodStatus = {
    ...pod.status,
    ...(generation === undefined ? {} : { observedGeneration: generation }),
    phase,
    conditions: conditionsOf(pod, { isCreating, isReady, phase, nowMs, states }),
    hostIP,
    hostIPs: [{ ip: hostIP }],
    ...(isCreating ? {} : { podIP: address, podIPs: [{ ip: address }] }),
    startTime: pod.status.startTime ?? timestamp(nowMs),
    containerStatuses: [...states],
  };
  const before = (pod.spec.initContainers ?? []).map((container) => initStatusOf(container, { isCreating, nowMs }));
  if (before.length > 0 && (isCreating || pod.status.phase === 'Pending')) status.initContainerStatuses = before;
  if (isEnded && status.initContainerStatuses !== undefined)
    status.initContainerStatuses = status.initContainerStatuses.map((one) => endedSidecar(one, nowMs));
  return { status, nextMs };
}

/** Sidecars are stopped when the other containers have ended. */
function endedSidecar(status: ContainerStatus, nowMs: number): ContainerStatus {
  const { running } = status.state;
  if (running === undefined) return status;
  const startedAt = running.startedAt ?? null;
  const terminated = { exitCode: 0, reason: 'Completed', startedAt, finishedAt: timestamp(nowMs) };
  return { ...status, ready: false, started: false, state: { terminated } };
}

function initStatusOf(
  container: Container,
  { isCreating, nowMs }: { readonly isCreating: boolean; readonly nowMs: number },
): ContainerStatus {
  if (isCreating) return statusOf(container, { waiting: { reason: 'PodInitializing' } }, { restarts: 0 });
  const at = timestamp(nowMs);
  if (container.restartPolicy === 'Always')
    return statusOf(container, { running: { startedAt: at } }, { restarts: 0, ready: true, started: true });
  const terminated = { exitCode: 0, reason: 'Completed', startedAt: at, finishedAt: at };
  return statusOf(container, { terminated }, { restarts: 0, ready: true });
}

function conditionsOf(
  pod: Pod,
  facts: {
    readonly isCreating: boolean;
    readonly isReady: boolean;
    readonly phase: string;
    readonly nowMs: number;
    readonly states: readonly ContainerStatus[];
  },
): PodCondition[] {
  const { isCreating, phase, nowMs, states } = facts;
  const gates = (pod.spec.readinessGates ?? []).map(({ conditionType }) => conditionType);
  const gatesOpen = gates.every((type) =>
    pod.status.conditions?.some((one) => one.type === type && one.status === 'True'),
  );
  const lagging = states.filter(({ ready }) => !ready).map(({ name }) => name);
  const whyNot =
    phase === 'Succeeded'
      ? { reason: 'PodCompleted' }
      : phase === 'Failed'
        ? { reason: 'PodFailed' }
        : { reason: 'ContainersNotReady', message: `containers with unready status: [${lagging.join(' ')}]` };
  const gatesClosed = { reason: 'ReadinessGatesNotReady', message: 'the status of pod readiness gates is not "True"' };
  const isRunning = !isCreating && phase === 'Running';
  const wanted: readonly (readonly [type: string, holds: boolean, why: object])[] = [
    ['PodReadyToStartContainers', isRunning, {}],
    ['Initialized', true, phase === 'Succeeded' ? whyNot : {}],
    ['Ready', facts.isReady && gatesOpen, facts.isReady ? gatesClosed : whyNot],
    ['ContainersReady', facts.isReady, whyNot],
  ];
  const own = wanted.map(([type, holds, why]): PodCondition => {
    const status = holds ? 'True' : 'False';
    const before = pod.status.conditions?.find((one) => one.type === type);
    const lastTransitionTime = before?.status === status ? (before.lastTransitionTime ?? null) : timestamp(nowMs);
    const { generation } = pod.metadata;
    return {
      type,
      ...(generation === undefined ? {} : { observedGeneration: generation }),
      status,
      lastProbeTime: null,
      lastTransitionTime,
      ...(holds && type !== 'Initialized' ? {} : why),
    };
  });
  const others = (pod.status.conditions ?? []).filter(({ type }) => !wanted.some(([name]) => name === type));
  return [...own, ...others];
}
