import type { ContainerStatus, Pod, PodStatus } from '../../apiserver/api/core/pod.ts';
import type { Container } from '../../apiserver/api/core/pod-spec/containers.ts';
import { timestamp } from '../../apiserver/controller-api/calls.ts';
import { findNamed } from '../lookups.ts';
import { hasRun, msOf, NEVER, type Setting, SIGTERM_EXIT, statusOf, stepOf, terminated } from './container-life.ts';
import { NODE_LIMITS } from './limits.ts';
import { type Containers, isPassed, isSidecar, podStatusOf, type When } from './pod-status.ts';
import type { Behaviour } from './simulation.ts';

/** A Pod's current status, and the milliseconds until it changes by itself (undefined: never). */
export interface Moment {
  readonly status: PodStatus;
  readonly nextMs: number | undefined;
}

/** The facts about a Pod that only its node knows. */
export interface Circumstances
  extends When,
    Pick<Setting, 'ageMs' | 'configError' | 'entryPointMs' | 'outcomeOf' | 'startedMs'> {
  /** The time at which the node accepted the Pod, if known more exactly than from `startTime`, which has whole seconds. */
  readonly acceptedMs?: number | undefined;
  /** Called before the first container starts. Returns false while a volume cannot be mounted. */
  readonly canMount?: () => boolean;
}

/**
 * Computes a Pod's status as a kubelet would report it: ContainerCreating, running, ready, terminated, restarted. It is
 * a pure function of the previous status and the time, so another server can take over at any moment.
 */
export function lifeAt(pod: Pod, behaviour: Behaviour, when: Circumstances): Moment {
  const leftMs = untilDeadlineMs(pod, when) ?? NEVER;
  if (leftMs === 0) return { status: { ...stopped(pod, when), ...TOO_LONG }, nextMs: undefined };
  const { status, nextMs: changeMs = NEVER } = containersAt(pod, behaviour, when);
  const soonestMs = Math.min(leftMs, changeMs);
  const nextMs = soonestMs === NEVER ? undefined : Math.min(soonestMs, NODE_LIMITS.longestWaitMs);
  const added = pod.spec.ephemeralContainers ?? [];
  if (added.length === 0 || status.phase !== 'Running') return { status, nextMs };
  const known = status.ephemeralContainerStatuses ?? [];
  const state = { running: { startedAt: timestamp(when.nowMs) } };
  const ephemeralContainerStatuses = added.map(
    (container) => findNamed(known, container.name) ?? statusOf(container, state),
  );
  return { status: { ...status, ephemeralContainerStatuses }, nextMs };
}

/** Source: pkg/kubelet/active_deadline.go. */
const TOO_LONG = {
  reason: 'DeadlineExceeded',
  message: 'Pod was active on the node longer than the specified deadline',
};

/** Returns the milliseconds until the Pod's `activeDeadlineSeconds` have passed, if it has any. */
function untilDeadlineMs({ spec, status }: Pod, { ageMs }: Circumstances): number | undefined {
  const { activeDeadlineSeconds: seconds } = spec;
  if (seconds === undefined || !status.startTime) return undefined;
  return Math.max(0, Number(seconds) * 1000 - ageMs(msOf(status.startTime)));
}

/** Reports whether any container of a Pod runs or has run. */
const hasStarted = ({ initContainerStatuses = [], containerStatuses = [] }: PodStatus): boolean =>
  [...initContainerStatuses, ...containerStatuses].some(hasRun);

/** Advances the init containers in their order, and the main containers once all of those have passed. */
function containersAt(pod: Pod, behaviour: Behaviour, when: Circumstances): Moment {
  const { status, spec } = pod;
  const { ageMs } = when;
  if (!status.startTime) {
    const pending = podStatusOf(pod, containersOf(pod), when);
    const waitedMs = when.acceptedMs === undefined ? 0 : ageMs(when.acceptedMs);
    // A kubelet that is behind with its reports sends only the latest status.
    const isLate = behaviour.startMs > 0 && waitedMs >= behaviour.startMs;
    if (isLate) return containersAt({ ...pod, status: pending }, behaviour, when);
    return { status: pending, nextMs: Math.max(0, behaviour.startMs - waitedMs) };
  }
  if (!hasStarted(status)) {
    // Another writer has set the phase.
    if (status.phase !== 'Pending') return { status, nextMs: undefined };
    const leftMs = behaviour.startMs - ageMs(when.acceptedMs ?? msOf(status.startTime));
    if (leftMs > 0 || when.canMount?.() === false)
      return { status: podStatusOf(pod, containersOf(pod, status), when), nextMs: leftMs > 0 ? leftMs : undefined };
  }
  let nextMs = NEVER;
  let isBlocked = false;
  const advance = (
    container: Container,
    known: ContainerStatus[] | undefined,
    role: Setting['role'],
  ): ContainerStatus => {
    if (isBlocked) return waitingStatus(pod, container);
    const step = stepOf(container, statusIn(pod, known, container), { ...when, pod, behaviour, role });
    nextMs = Math.min(nextMs, step.nextMs);
    return step.status;
  };
  const init = (spec.initContainers ?? []).map((container, i) => {
    const next = advance(container, status.initContainerStatuses, isSidecar(pod, i) ? 'sidecar' : 'init');
    isBlocked ||= !isPassed(pod, next, i);
    return next;
  });
  const main = (spec.containers ?? []).map((container) => advance(container, status.containerStatuses, 'main'));
  return { status: podStatusOf(pod, { init, main }, when), nextMs };
}

function waitingStatus({ spec }: Pod, container: Container): ContainerStatus {
  const reason = (spec.initContainers ?? []).length > 0 ? 'PodInitializing' : 'ContainerCreating';
  return statusOf(container, { waiting: { reason } });
}

const statusIn = (pod: Pod, known: readonly ContainerStatus[] | undefined, container: Container): ContainerStatus =>
  findNamed(known, container.name) ?? waitingStatus(pod, container);

/** Returns the statuses of a Pod's containers: those in `status`, and a waiting one for each that is missing there. */
const containersOf = (pod: Pod, status?: PodStatus): Containers => ({
  init: (pod.spec.initContainers ?? []).map((container) => statusIn(pod, status?.initContainerStatuses, container)),
  main: (pod.spec.containers ?? []).map((container) => statusIn(pod, status?.containerStatuses, container)),
});

/** Returns the status of a Pod whose containers were stopped. */
export function stopped(pod: Pod, when: When): PodStatus {
  const stop = (status: ContainerStatus): ContainerStatus => terminated(status, SIGTERM_EXIT, when.nowMs);
  const before = containersOf(pod, pod.status);
  const init = before.init.map((one, i) => (one.state.running && !isSidecar(pod, i) ? stop(one) : one));
  const main = before.main.map((one) => (one.state.terminated ? one : stop(one)));
  return podStatusOf(pod, { init, main }, when);
}
