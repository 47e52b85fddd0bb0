import type { ContainerStatus, Pod } from '../../apiserver/api/core/pod.ts';
import type { Container } from '../../apiserver/api/core/pod-spec/containers.ts';
import type { ContainerLog, Extension } from '../../apiserver/controller-api/api-client.ts';
import { badRequest } from '../../apiserver/errors.ts';
import { Commands } from './commands.ts';
import { commandOutcome } from './container-command.ts';
import { NODE_LIMITS } from './limits.ts';

/** The Pod annotation that holds the log of its containers. With `.NAME` after it, it holds that of one container. */
const LOGS = 'simulation.keelson/logs';

/** Serves the logs of Pods on simulated nodes. */
export const podLog: NonNullable<Extension['podLog']> = (pod, container, query) =>
  simulatedLog(pod as Pod, container, query);

/**
 * Returns the log of a container on a simulated node: the Pod's annotation, the output of its script, or a line stating
 * that nothing runs there. A followed log gets the lines that are added to the annotation, and ends with the container.
 * `query` is the query for a kubelet. Errors: ApiError 400 with a kubelet's message before the container has started.
 */
export function simulatedLog(pod: Pod, container: string, query: URLSearchParams): ContainerLog {
  const { name = '', uid, resourceVersion } = pod.metadata;
  const status = statusOf(pod, container);
  const isPrevious = query.has('previous');
  // Source: pkg/kubelet/kubelet_pods.go, validateContainerLogStatus.
  if (isPrevious && status?.lastState?.terminated === undefined)
    throw badRequest(`previous terminated container "${container}" in pod "${name}" not found`);
  const current = status?.state?.running ?? status?.state?.terminated ?? status?.lastState?.terminated;
  if (current === undefined) {
    const reason = status?.state?.waiting?.reason ?? 'ContainerCreating';
    throw badRequest(`container "${container}" in pod "${name}" is waiting to start: ${reason}`);
  }
  // All lines are dated at the start of the container.
  const { startedAt } = (isPrevious ? status?.lastState?.terminated : current) ?? {};
  let leftBytes = Number(query.get('limitBytes') ?? Number.POSITIVE_INFINITY);
  const textOf = (lines: readonly string[]): string => {
    const prefix = query.has('timestamps') ? `${startedAt ?? ''} ` : '';
    const bytes = Buffer.from(lines.map((line) => `${prefix}${line}\n`).join('')).subarray(0, leftBytes);
    leftBytes -= bytes.length;
    return bytes.toString();
  };
  // While a container waits for its restart, the run that has ended is both the current and the previous one.
  const restarts = (status?.restartCount ?? 0) - Number(isPrevious && status?.state?.waiting === undefined);
  let lines = linesOf(pod, container, restarts);
  const text = textOf(lines.slice(Math.max(0, lines.length - Number(query.get('tailLines') ?? lines.length))));
  if (!query.has('follow') || isPrevious || status?.state?.running === undefined) return { text };
  const next: NonNullable<ContainerLog['sequel']>['next'] = (object) => {
    const now = object as Pod | undefined;
    if (now === undefined || now.metadata.uid !== uid) return { text: '', isLast: true };
    const before = lines;
    lines = linesOf(now, container, restarts);
    const isLonger = before.every((line, i) => line === lines[i]);
    const added = textOf(isLonger ? lines.slice(before.length) : lines);
    const { state, containerID } = statusOf(now, container) ?? {};
    return {
      text: added,
      isLast: leftBytes === 0 || state?.running === undefined || containerID !== status.containerID,
    };
  };
  return { text, sequel: { revision: Number(resourceVersion ?? 0), next } };
}

function statusOf({ status }: Pod, container: string): ContainerStatus | undefined {
  const { initContainerStatuses = [], containerStatuses = [], ephemeralContainerStatuses = [] } = status;
  const all = [...initContainerStatuses, ...containerStatuses, ...ephemeralContainerStatuses];
  return all.find(({ name }) => name === container);
}

function linesOf(pod: Pod, container: string, restarts: number): readonly string[] {
  const { annotations = {} } = pod.metadata;
  const text = annotations[`${LOGS}.${container}`] ?? annotations[LOGS] ?? outputOf(pod, container, restarts);
  return text === '' ? [] : text.replace(/\n$/, '').split('\n');
}

/** Returns what one run of a container prints, or else why there is no output. */
function outputOf(pod: Pod, name: string, restarts: number): string {
  const { initContainers = [], containers, ephemeralContainers = [] } = pod.spec;
  const container = [...initContainers, ...(containers ?? []), ...ephemeralContainers].find((one) => one.name === name);
  const output = container && (commandOutcome(pod, container).output ?? replayedOutput(pod, container, restarts));
  const isScript = [...(container?.command ?? []), ...(container?.args ?? [])].some((word) => /^-[a-z]*c$/.test(word));
  const reason = output === undefined && isScript ? ' The simulation cannot derive the output of its script.' : '';
  return output || `${pod.spec.nodeName} is a simulated node: ${name} runs nothing there.${reason}`;
}

/**
 * Derives the output of a script that depends on files by repeating its runs, because the node's own files are in
 * another process. Only an `emptyDir` follows from the Pod alone.
 */
function replayedOutput(pod: Pod, container: Container, restarts: number): string | undefined {
  const volumes = (pod.spec.volumes ?? []).filter(({ emptyDir }) => emptyDir !== undefined);
  if (volumes.length === 0 || restarts > NODE_LIMITS.replayedRestarts) return undefined;
  const commands = new Commands();
  const alone = { ...pod, spec: { ...pod.spec, volumes } };
  for (let run = 0; run < restarts; run++) commands.outcomeOf(alone, container, run);
  return commands.outcomeOf(alone, container, restarts).output;
}
