import type { ContainerState, ContainerStatus, Pod } from '../../apiserver/api/core/pod.ts';
import type { Container } from '../../apiserver/api/core/pod-spec/containers.ts';
import { timestamp } from '../../apiserver/client/calls.ts';
import { outcomeOf } from './commands.ts';
import type { Behaviour } from './simulation.ts';

/** A container's status, and the time until it changes by itself (Infinity: never). */
export interface Step {
  readonly status: ContainerStatus;
  readonly nextMs: number;
}

/** The circumstances of a container. */
export interface Setting {
  readonly pod: Pod;
  readonly behaviour: Behaviour;
  readonly role: 'init' | 'sidecar' | 'main';
  readonly nowMs: number;
}

export const NEVER = Number.POSITIVE_INFINITY;
const MAX_RESTART_MS = 300_000;
/** A failed pull is reported as an error first, and as a back-off after this time. Source: pkg/kubelet/images. */
const PULL_ERROR_MS = 2_000;
/** The run time of a program that is expected to end, if its command does not reveal it. */
const TASK_MS = 1_000;

export const msOf = (time: string | null | undefined): number => Date.parse(time ?? '') || 0;

/** Reports whether a container runs or has run. */
export const hasRun = ({ state, lastState }: ContainerStatus): boolean =>
  (state.running ?? state.terminated ?? lastState.terminated) !== undefined;

/** Returns the next status of a container that is allowed to start. */
export function stepOf(container: Container, before: ContainerStatus, setting: Setting): Step {
  if (before.state.terminated !== undefined) return { status: before, nextMs: NEVER };
  if (!hasRun(before)) return firstStart(container, setting);
  const { behaviour, nowMs } = setting;
  const restarts = before.restartCount + 1;
  if (before.state.running === undefined) {
    const leftMs = msOf(before.lastState.terminated?.finishedAt) + pauseMs(behaviour, restarts) - nowMs;
    if (leftMs > 0 && before.image === container.image) return { status: before, nextMs: leftMs };
    return start(container, setting, { restarts, lastState: before.lastState });
  }
  if (needsRestart(container, before))
    return start(container, setting, { restarts, lastState: terminated(before, 0, nowMs).state });
  const ranMs = nowMs - msOf(before.state.running.startedAt);
  const { runMs, exitCode } = runOf(container, setting);
  return ranMs >= runMs ? exit(container, before, { ...setting, exitCode }) : run(container, before, setting, ranMs);
}

function firstStart(container: Container, setting: Setting): Step {
  const { pod, behaviour, role, nowMs } = setting;
  if (behaviour.imageError !== undefined) {
    const leftMs = msOf(pod.status.startTime) + behaviour.startMs + PULL_ERROR_MS - nowMs;
    const failure = `failed to pull image ${JSON.stringify(container.image ?? '')}: ${behaviour.imageError}`;
    const waiting =
      leftMs > 0
        ? { reason: 'ErrImagePull', message: failure }
        : { reason: 'ImagePullBackOff', message: `${pullPause(container.image)}: ErrImagePull: ${failure}` };
    return { status: statusOf(container, { waiting }), nextMs: leftMs > 0 ? leftMs : NEVER };
  }
  const started = start(container, setting, { restarts: 0, lastState: {} });
  const { runMs, exitCode } = runOf(container, setting);
  const isInstant = role === 'init' && runMs === 0 && exitCode === 0;
  return isInstant ? exit(container, started.status, { ...setting, exitCode }) : started;
}

export const pullPause = (image = ''): string => `Back-off pulling image ${JSON.stringify(image)}`;

const pauseMs = ({ restartMs }: Behaviour, restarts: number): number =>
  Math.min(restartMs * 2 ** Math.min(restarts - 1, 20), MAX_RESTART_MS);

/** Reports whether the container has a new image, or a new size that its `resizePolicy` applies by a restart. */
function needsRestart({ image = '', resources, resizePolicy = [] }: Container, status: ContainerStatus): boolean {
  const { resources: actual = resources } = status;
  const isResized = (name: string): boolean =>
    actual.requests?.[name] !== resources.requests?.[name] || actual.limits?.[name] !== resources.limits?.[name];
  return (
    image !== status.image ||
    resizePolicy.some(
      ({ resourceName, restartPolicy }) => restartPolicy === 'RestartContainer' && isResized(resourceName),
    )
  );
}

function policyOf(container: Container, { pod, role }: Setting): string {
  const policy = container.restartPolicy ?? pod.spec.restartPolicy ?? 'Always';
  return role === 'init' && policy === 'Always' ? 'OnFailure' : policy;
}

/** Annotations override the command of main containers. An unknown program is a server if it is always restarted. */
function runOf(container: Container, setting: Setting): { readonly runMs: number; readonly exitCode: number } {
  const { behaviour, role } = setting;
  const outcome = outcomeOf([...(container.command ?? []), ...(container.args ?? [])]);
  const unknownMs = role === 'init' ? 0 : policyOf(container, setting) === 'Always' ? NEVER : TASK_MS;
  const runMs = outcome.isExact ? outcome.runMs : Math.max(outcome.runMs, unknownMs);
  if (role !== 'main') return { runMs, exitCode: outcome.exitCode };
  return { runMs: behaviour.runMs ?? runMs, exitCode: behaviour.exitCode ?? outcome.exitCode };
}

function start(
  container: Container,
  setting: Setting,
  { restarts, lastState }: { readonly restarts: number; readonly lastState: ContainerState },
): Step {
  const status = statusOf(container, { running: { startedAt: timestamp(setting.nowMs) } }, restarts);
  return run(container, { ...status, lastState, started: true }, setting, 0);
}

function run(container: Container, before: ContainerStatus, setting: Setting, ranMs: number): Step {
  const { behaviour, role } = setting;
  const mainMs = behaviour.ready ? behaviour.readyMs : NEVER;
  const readyMs = { init: NEVER, sidecar: 0, main: mainMs }[role];
  const ready = ranMs >= readyMs;
  const { resources } = container;
  const allocated = resources.requests === undefined ? {} : { allocatedResources: resources.requests };
  const nextMs = Math.min(runOf(container, setting).runMs, ready ? NEVER : readyMs) - ranMs;
  return { status: { ...before, ready, resources, ...allocated }, nextMs };
}

function exit(container: Container, before: ContainerStatus, setting: Setting & { readonly exitCode: number }): Step {
  const { pod, behaviour, role, nowMs, exitCode } = setting;
  const policy = policyOf(container, setting);
  const status = terminated(before, exitCode, nowMs);
  if (policy === 'Never' || (policy === 'OnFailure' && exitCode === 0))
    return { status: { ...status, ready: role === 'init' && exitCode === 0 }, nextMs: NEVER };
  const nextMs = pauseMs(behaviour, before.restartCount + 1);
  const { name, namespace, uid } = pod.metadata;
  const message = `back-off ${nextMs / 1000}s restarting failed container=${before.name} pod=${name}_${namespace}(${uid})`;
  const state = { waiting: { reason: 'CrashLoopBackOff', message } };
  return { status: { ...status, state, lastState: status.state }, nextMs };
}

/** Returns the status of a container that exits now. */
export function terminated(status: ContainerStatus, exitCode: number, nowMs: number): ContainerStatus {
  const end = {
    exitCode,
    reason: exitCode === 0 ? 'Completed' : 'Error',
    startedAt: status.state.running?.startedAt ?? null,
    finishedAt: timestamp(nowMs),
    ...(status.containerID === undefined ? {} : { containerID: status.containerID }),
  };
  return { ...status, ready: false, started: false, state: { terminated: end } };
}

/** Returns the status of a container that has just entered a state. */
export function statusOf(
  { name, image = '' }: Pick<Container, 'name' | 'image'>,
  state: ContainerState,
  restartCount = 0,
): ContainerStatus {
  const exists = state.waiting === undefined;
  return {
    name,
    state,
    lastState: {},
    ready: false,
    restartCount,
    image,
    imageID: exists ? `simulated://${image}` : '',
    ...(exists ? { containerID: `simulated://${name}-${restartCount}` } : {}),
    started: false,
  };
}
