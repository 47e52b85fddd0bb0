import type { Event } from '../../apiserver/api/core/event.ts';
import type { Node } from '../../apiserver/api/core/node.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';

/** The reasons of events that show no progress of the kubelet, and are harmless or explained by the Pod's status. */
const IGNORED_EVENTS = [
  'BackOff',
  'Failed',
  'DNSConfigForming',
  'MissingClusterDNS',
  'FailedScheduling',
  'Scheduled',
  'SandboxChanged',
];

/** Reports whether the condition Ready is true. */
export const isReady = ({ status }: Node | Pod): boolean =>
  status.conditions?.some((each) => each.type === 'Ready' && each.status === 'True') === true;

/** Reports whether a Pod's node cannot work without it. */
export const isCritical = ({ spec, metadata, status }: Pod): boolean =>
  spec.priorityClassName === 'system-node-critical' &&
  metadata.deletionTimestamp === undefined &&
  status.phase !== 'Succeeded' &&
  status.phase !== 'Failed';

export const isKubeProxy = ({ metadata }: Pod): boolean => metadata.labels?.['k8s-app'] === 'kube-proxy';

/** Reports whether a Pod may be that of a network plugin. */
export const mayBePlugin = (pod: Pod): boolean => pod.spec.hostNetwork === true && !isKubeProxy(pod);

/** Returns `NAMESPACE/NAME`. */
export const podName = ({ metadata }: Pod): string => `${metadata.namespace}/${metadata.name}`;

/** Returns the error that keeps a Pod from running, as `REASON: MESSAGE`; undefined if it is ready or only slow. */
export function findPodError(pod: Pod, events: readonly Event[] = []): string | undefined {
  if (isReady(pod)) return undefined;
  const { conditions = [], initContainerStatuses = [], containerStatuses = [] } = pod.status;
  if (pod.status.reason) return quote(pod.status);
  const unscheduled = conditions.find(({ type, status }) => type === 'PodScheduled' && status === 'False');
  if (unscheduled !== undefined) return quote(unscheduled);
  for (const { state: { waiting, terminated } = {} } of [...initContainerStatuses, ...containerStatuses]) {
    if (waiting !== undefined && /Err|BackOff|Invalid/.test(waiting.reason ?? '')) return quote(waiting);
    if (terminated?.exitCode) return `${quote(terminated)} (exit code ${terminated.exitCode})`;
  }
  // Any later event, such as the start of a pull, means that the kubelet has got past a warning.
  const last = events
    .filter(({ involvedObject }) => involvedObject.uid === pod.metadata.uid)
    .filter(({ reason = '' }) => !IGNORED_EVENTS.includes(reason))
    .sort((a, b) => (a.lastTimestamp ?? '').localeCompare(b.lastTimestamp ?? ''))
    .at(-1);
  return last?.type === 'Warning' ? quote(last) : undefined;
}

const quote = ({ reason, message }: Pick<Event, 'reason' | 'message'>): string =>
  [reason, message].filter(Boolean).join(': ');
