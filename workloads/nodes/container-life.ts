import type { ContainerState, ContainerStatus, Pod } from '../../apiserver/api/core/pod.ts';
import type { Container } from '../../apiserver/api/core/pod-spec/containers.ts';
import { timestamp } from '../../apiserver/controller-api/calls.ts';
import { backoffMs } from '../../base/backoff.ts';
import type { OutcomeOf } from './commands.ts';
import { commandOutcome } from './container-command.ts';
import { type Probed, probed } from './probes.ts';
import { type Behaviour, type Overrides, overridesOf } from './simulation.ts';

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
  /** Returns the age of one of the Pod's times. */
  readonly ageMs: (timeMs: number) => number;
  /** Returns the reason why a container cannot be created, such as a missing Secret. */
  readonly configError?: ((container: Container) => string | undefined) | undefined;
  /** The exact start times of the Pod's containers, by their IDs, because `startedAt` has whole seconds. */
  readonly startedMs?: Map<string | undefined, number> | undefined;
  /** Evaluates commands with the files of the node. Default: without any. */
  readonly outcomeOf?: OutcomeOf | undefined;
  readonly entryPointMs?: number | undefined;
}

/** One run of a container. */
interface Attempt {
  readonly restarts: number;
  readonly lastState: ContainerState;
}

/** The exit code after SIGTERM, which is no success for a Job. */
export const SIGTERM_EXIT = 143;
export const CONFIG_ERROR = 'CreateContainerConfigError';
export const NEVER = Number.POSITIVE_INFINITY;
const MAX_RESTART_MS = 300_000;
/** A failed pull is reported as an error first, and as a back-off after this time. Source: pkg/kubelet/images. */
const PULL_ERROR_MS = 2_000;
/** The run time of a program that is expected to end, if its command does not reveal it. */
const TASK_MS = 1_000;
/** The same for an image's own entry point, which is often a server: a client that polls must see it run. */
const ENTRY_POINT_MS = 4_000;

export const msOf = (time: string | null | undefined): number => Date.parse(time ?? '') || 0;

/** Reports whether a container runs or has run. */
export const hasRun = ({ state, lastState }: ContainerStatus): boolean =>
  (state.running ?? state.terminated ?? lastState.terminated) !== undefined;

/** Returns the next status of a container that is allowed to start. */
export function stepOf(container: Container, before: ContainerStatus, setting: Setting): Step {
  if (before.state.terminated !== undefined) return { status: before, nextMs: NEVER };
  if (!hasRun(before)) return pullAndStart(container, setting, { restarts: 0, lastState: {} });
  const { behaviour, nowMs, ageMs } = setting;
  const restarts = before.restartCount + 1;
  const hasNewImage = (container.image ?? '') !== before.image;
  if (before.state.running === undefined) {
    const attempt = { restarts, lastState: before.lastState };
    if (hasNewImage || before.state.waiting?.reason !== 'CrashLoopBackOff')
      return pullAndStart(container, setting, attempt);
    const leftMs = pauseMs(behaviour, restarts) - ageMs(msOf(before.lastState.terminated?.finishedAt));
    return leftMs > 0 ? { status: before, nextMs: leftMs } : start(container, setting, attempt);
  }
  if (hasNewImage || isResizedByRestart(container, before))
    return (hasNewImage ? pullAndStart : start)(container, setting, {
      restarts,
      lastState: terminated(before, 0, nowMs).state,
    });
  const ranMs = ageMs(setting.startedMs?.get(before.containerID) ?? msOf(before.state.running.startedAt));
  const plan = planOf(container, setting, before.restartCount);
  if (ranMs < plan.runMs) return run(container, before, { plan, ranMs });
  return exit(container, before, { ...setting, exitCode: plan.exitCode });
}

function pullAndStart(container: Container, setting: Setting, attempt: Attempt): Step {
  const { pod, behaviour, ageMs } = setting;
  const { restarts, lastState } = attempt;
  const wait = (reason: string, message: string, nextMs = NEVER): Step => ({
    status: { ...statusOf(container, { waiting: { reason, message } }, Math.max(0, restarts - 1)), lastState },
    nextMs,
  });
  const { imageError } = settingsFor(container, setting, restarts);
  if (imageError !== undefined) {
    const endedMs = msOf(lastState.terminated?.finishedAt);
    const pulledAgoMs = endedMs ? ageMs(endedMs) : ageMs(msOf(pod.status.startTime)) - behaviour.startMs;
    const leftMs = PULL_ERROR_MS - pulledAgoMs;
    const failure = `failed to pull image ${JSON.stringify(container.image ?? '')}: ${imageError}`;
    if (leftMs > 0) return wait('ErrImagePull', failure, leftMs);
    return wait('ImagePullBackOff', `${pullPause(container.image)}: ErrImagePull: ${failure}`);
  }
  const configError = setting.configError?.(container);
  return configError === undefined ? start(container, setting, attempt) : wait(CONFIG_ERROR, configError);
}

export const pullPause = (image = ''): string => `Back-off pulling image ${JSON.stringify(image)}`;

const pauseMs = ({ restartMs }: Behaviour, restarts: number): number =>
  backoffMs(restarts - 1, { firstMs: restartMs, longestMs: MAX_RESTART_MS });

/** Reports whether the container has a new size that its `resizePolicy` applies by a restart. */
function isResizedByRestart({ resources, resizePolicy = [] }: Container, status: ContainerStatus): boolean {
  const { resources: actual = resources } = status;
  return resizePolicy.some(
    ({ resourceName: name, restartPolicy }) =>
      restartPolicy === 'RestartContainer' &&
      (actual.requests?.[name] !== resources.requests?.[name] || actual.limits?.[name] !== resources.limits?.[name]),
  );
}

function policyOf(container: Container, { pod, role }: Setting): string {
  const policy = container.restartPolicy ?? pod.spec.restartPolicy ?? 'Always';
  return role === 'init' && policy === 'Always' ? 'OnFailure' : policy;
}

/** Source: pkg/api/v1/pod ContainerShouldRestart. */
function isRestarted(container: Container, setting: Setting, exitCode: number): boolean {
  const hasRule = (container.restartPolicyRules ?? []).some(
    ({ exitCodes }) => exitCodes && (exitCodes.values ?? []).includes(exitCode) === (exitCodes.operator === 'In'),
  );
  const policy = policyOf(container, setting);
  return hasRule || policy === 'Always' || (policy === 'OnFailure' && exitCode !== 0);
}

const settingsFor = ({ name }: Container, { pod, role }: Setting, restarts: number): Overrides =>
  overridesOf(pod, { name, isMain: role === 'main', restarts });

/** The course of one run, in milliseconds from its start. */
interface Plan extends Pick<Probed, 'startedMs' | 'readyMs'> {
  readonly runMs: number;
  readonly exitCode: number;
}

/** Annotations override the command and the probes. An unknown program is a server if it is always restarted. */
function planOf(container: Container, setting: Setting, restarts: number): Plan {
  const { pod, role } = setting;
  const overrides = settingsFor(container, setting, restarts);
  const { startedMs, readyMs, killedMs } = probed(container, overrides);
  const outcome = setting.outcomeOf?.(pod, container, restarts) ?? commandOutcome(pod, container);
  const taskMs =
    (container.command ?? container.args) === undefined ? (setting.entryPointMs ?? ENTRY_POINT_MS) : TASK_MS;
  const unknownMs = role === 'init' ? 0 : policyOf(container, setting) === 'Always' ? NEVER : taskMs;
  const ownMs = outcome.isExact ? outcome.runMs : Math.max(outcome.runMs, unknownMs);
  const isKilled = overrides.runMs === undefined && killedMs < ownMs;
  return {
    startedMs,
    readyMs: role === 'init' ? NEVER : readyMs,
    runMs: overrides.runMs ?? Math.min(ownMs, killedMs),
    exitCode: overrides.exitCode ?? (isKilled ? SIGTERM_EXIT : outcome.exitCode),
  };
}

function start(container: Container, setting: Setting, { restarts, lastState }: Attempt): Step {
  const status = statusOf(container, { running: { startedAt: timestamp(setting.nowMs) } }, restarts);
  setting.startedMs?.delete(lastState.terminated?.containerID);
  setting.startedMs?.set(status.containerID, setting.nowMs);
  const plan = planOf(container, setting, restarts);
  const started = run(container, { ...status, lastState }, { plan, ranMs: 0 });
  const isInstant = setting.role === 'init' && plan.runMs === 0 && plan.exitCode === 0;
  return isInstant ? exit(container, started.status, { ...setting, exitCode: 0 }) : started;
}

function run(
  { resources }: Container,
  before: ContainerStatus,
  { plan, ranMs }: { readonly plan: Plan; readonly ranMs: number },
): Step {
  const started = ranMs >= plan.startedMs;
  const ready = ranMs >= plan.readyMs;
  const allocated = resources.requests === undefined ? {} : { allocatedResources: resources.requests };
  const nextMs = Math.min(plan.runMs, started ? NEVER : plan.startedMs, ready ? NEVER : plan.readyMs) - ranMs;
  return { status: { ...before, started, ready, resources, ...allocated }, nextMs };
}

function exit(container: Container, before: ContainerStatus, setting: Setting & { readonly exitCode: number }): Step {
  const { pod, behaviour, role, nowMs, exitCode } = setting;
  const status = terminated(before, exitCode, nowMs);
  if (!isRestarted(container, setting, exitCode))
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
