import type { ContainerStatus, Pod, PodStatus } from '../../apiserver/api/core/pod.ts';
import type { EventFacts } from '../../apiserver/controller-api/record.ts';
import { shell } from '../../base/shell-word.ts';
import { CONFIG_ERROR, pullPause } from './container-life.ts';
import { isAboutSecret } from './pod-needs.ts';
import { IGNORE_MISSING } from './simulation.ts';

const normal = (reason: string, message: string): EventFacts => ({ type: 'Normal', reason, message });

/** Returns the facts of an event of type Warning. */
export const warning = (reason: string, message: string): EventFacts => ({ type: 'Warning', reason, message });

/** Returns a kubelet's events for the containers whose state differs between a Pod and its next status. */
export function containerEvents(pod: Pod, status: PodStatus): readonly EventFacts[] {
  const before = allOf(pod.status);
  return allOf(status).flatMap((now, i) => [...runEvents(now, before[i]), ...waitEvents(pod, now, before[i])]);
}

const allOf = ({ initContainerStatuses = [], containerStatuses = [] }: PodStatus): readonly ContainerStatus[] => [
  ...initContainerStatuses,
  ...containerStatuses,
];

function runEvents({ name, image, containerID }: ContainerStatus, old: ContainerStatus | undefined): EventFacts[] {
  const events: EventFacts[] = [];
  if (old?.state.running !== undefined && old.containerID !== containerID) {
    const why = old.image === image ? 'resize requires restart' : 'definition changed, will be restarted';
    events.push(normal('Killing', `Container ${name} ${why}`));
  }
  if (containerID !== undefined && containerID !== old?.containerID)
    events.push(
      normal('Pulled', `Container image "${image}" already present on machine`),
      normal('Created', 'Container created'),
      normal('Started', 'Container started'),
    );
  return events;
}

function waitEvents(pod: Pod, { name, image, state }: ContainerStatus, old: ContainerStatus | undefined): EventFacts[] {
  const { reason = '', message = '' } = state.waiting ?? {};
  const waited = old?.state.waiting;
  if (reason === waited?.reason && (reason !== CONFIG_ERROR || message === waited.message)) return [];
  switch (reason) {
    case 'CrashLoopBackOff': {
      const { name: podName, namespace, uid } = pod.metadata;
      return [
        warning('BackOff', `Back-off restarting failed container ${name} in pod ${podName}_${namespace}(${uid})`),
      ];
    }
    case 'ErrImagePull':
      return [
        normal('Pulling', `Pulling image "${image}"`),
        warning('Failed', `F${message.slice(1)}`),
        warning('Failed', 'Error: ErrImagePull'),
      ];
    case 'ImagePullBackOff':
      return [normal('BackOff', pullPause(image)), warning('Failed', 'Error: ImagePullBackOff')];
    case CONFIG_ERROR:
      return [warning('Failed', `Error: ${message}`), ...secretHint(pod, message)];
    default:
      return [];
  }
}

/** Returns the events for a volume that cannot be mounted. */
export const mountEvents = (pod: Pod, failure: string): readonly EventFacts[] => [
  warning('FailedMount', failure),
  ...secretHint(pod, failure),
];

function secretHint({ metadata }: Pod, failure: string): readonly EventFacts[] {
  if (!isAboutSecret(failure)) return [];
  const message =
    'Simulated Jobs and operators create no Secrets. Create the Secret, or start the Pod without it: ' +
    shell`kubectl annotate namespace ${metadata.namespace ?? ''} ${IGNORE_MISSING}=true`;
  return [warning('Simulated', message)];
}
