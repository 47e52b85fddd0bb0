import type { Pod, PodCondition } from '../../../apiserver/api/core/pod.ts';
import type { AgeOf } from '../../../apiserver/controller-api/record.ts';

/** Pod state helpers for controllers. Source: Kubernetes pkg/api/v1/pod/util.go, pkg/controller/controller_utils.go. */

export const podCondition = ({ status }: Pod, type: string): PodCondition | undefined =>
  status.conditions?.find((condition) => condition.type === type);

export const isReady = (pod: Pod): boolean => podCondition(pod, 'Ready')?.status === 'True';

export const hasEnded = ({ status }: Pod): boolean => status.phase === 'Succeeded' || status.phase === 'Failed';

/** Reports whether a Pod is running or will run, and is not being deleted. */
export const isActive = (pod: Pod): boolean => !hasEnded(pod) && !pod.metadata.deletionTimestamp;

/** Reports whether a Pod is being deleted and has not terminated. */
export const isTerminating = (pod: Pod): boolean => !hasEnded(pod) && Boolean(pod.metadata.deletionTimestamp);

/**
 * Returns the milliseconds until the Pod has been ready for `minReadySeconds`: 0 if it already has, undefined if it is
 * not ready.
 */
export function untilAvailableMs(pod: Pod, minReadySeconds: number, ageMs: AgeOf): number | undefined {
  if (!isReady(pod)) return undefined;
  if (minReadySeconds === 0) return 0;
  const since = podCondition(pod, 'Ready')?.lastTransitionTime;
  return Math.max(0, minReadySeconds * 1000 - (since ? ageMs(pod, since) : 0));
}

export const isAvailable = (pod: Pod, minReadySeconds: number, ageMs: AgeOf): boolean =>
  untilAvailableMs(pod, minReadySeconds, ageMs) === 0;

/** The index of Pods by the name of their node. */
export const byNode = ({ spec }: Pod): string | undefined => spec.nodeName;
