import { badRequest } from '../../errors.ts';
import type { Pod } from './pod.ts';

/** The Pod annotation that holds the log of its containers. */
const LOGS = 'simulation.keelson/logs';

/**
 * Returns the log of a container on a simulated node: the Pod's annotation, or a line stating that nothing runs there.
 * `query` is the query for a kubelet. Errors: ApiError 400 with a kubelet's message before the container has started.
 */
export function simulatedLog({ metadata, spec, status }: Pod, container: string, query: URLSearchParams): string {
  const { name = '' } = metadata;
  const { initContainerStatuses = [], containerStatuses = [], ephemeralContainerStatuses = [] } = status;
  const all = [...initContainerStatuses, ...containerStatuses, ...ephemeralContainerStatuses];
  const state = all.find((one) => one.name === container);
  const isPrevious = query.has('previous');
  // Source: pkg/kubelet/kubelet_pods.go, validateContainerLogStatus.
  if (isPrevious && state?.lastState?.terminated === undefined)
    throw badRequest(`previous terminated container "${container}" in pod "${name}" not found`);
  const current = state?.state?.running ?? state?.state?.terminated ?? state?.lastState?.terminated;
  if (current === undefined) {
    const reason = state?.state?.waiting?.reason ?? 'ContainerCreating';
    throw badRequest(`container "${container}" in pod "${name}" is waiting to start: ${reason}`);
  }
  const { startedAt = '' } = (isPrevious ? state?.lastState?.terminated : current) ?? {};
  const text = metadata.annotations?.[LOGS] ?? `${spec.nodeName} is a simulated node: ${container} runs nothing there.`;
  return asked(text, { query, startedAt: startedAt ?? '' });
}

/** Returns the requested lines. All are dated at the start of the container. */
function asked(
  text: string,
  { query, startedAt }: { readonly query: URLSearchParams; readonly startedAt: string },
): string {
  const lines = text.replace(/\n$/, '').split('\n');
  const tail = query.get('tailLines');
  const last = tail === null ? lines : lines.slice(Math.max(0, lines.length - Number(tail)));
  const written = query.has('timestamps') ? last.map((line) => `${startedAt} ${line}`) : last;
  const bytes = Buffer.from(written.map((line) => `${line}\n`).join(''));
  return bytes.subarray(0, Number(query.get('limitBytes') ?? bytes.length)).toString();
}
