import type { PodCondition, PodStatus } from './pod.ts';

/**
 * Sets a condition. Its transition time changes only when its status does. Source: Kubernetes api/pod
 * UpdatePodCondition.
 */
export function setPodCondition(
  status: PodStatus,
  wanted: Pick<PodCondition, 'type' | 'status' | 'reason' | 'message'>,
  now: string,
): void {
  const conditions = (status.conditions ??= []);
  const at = conditions.findIndex(({ type }) => type === wanted.type);
  const before = conditions[at];
  const lastTransitionTime = before?.status === wanted.status ? before.lastTransitionTime : now;
  const condition: PodCondition = { lastProbeTime: null, lastTransitionTime, ...wanted };
  if (at < 0) conditions.push(condition);
  else conditions[at] = condition;
}
