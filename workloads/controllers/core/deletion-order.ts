import type { ContainerStatus, Pod } from '../../../apiserver/api/core/pod.ts';
import { isActive, isReady, podCondition } from './pod-state.ts';

const COST = 'controller.kubernetes.io/pod-deletion-cost';
const PHASES = ['Pending', 'Unknown', 'Running'];

/**
 * Returns the Pods to delete on a scale-down, least useful first. `related`: all Pods that serve the same purpose
 * (those of all ReplicaSets of a Deployment); of two Pods, the one on the node with more of them is deleted first.
 * Source: pkg/controller ActivePodsWithRanks, getPodRankings.
 */
export function podsToDelete(
  pods: readonly Pod[],
  count: number,
  { related, nowMs }: { readonly related: readonly Pod[]; readonly nowMs: number },
): readonly Pod[] {
  if (count >= pods.length) return pods;
  const onNode = new Map<string, number>();
  for (const pod of related) {
    const node = pod.spec.nodeName ?? '';
    if (isActive(pod)) onNode.set(node, (onNode.get(node) ?? 0) + 1);
  }
  const ranks = pods.map((pod) => ({ pod, rank: rankOf(pod, onNode.get(pod.spec.nodeName ?? '') ?? 0, nowMs) }));
  ranks.sort((a, b) => compare(a.rank, b.rank) || ((a.pod.metadata.uid ?? '') < (b.pod.metadata.uid ?? '') ? -1 : 1));
  return ranks.slice(0, count).map(({ pod }) => pod);
}

/** Returns a Pod's sort keys in order of priority. The Pod with the smaller key is deleted first. */
function rankOf(pod: Pod, neighbours: number, nowMs: number): readonly number[] {
  const ready = isReady(pod);
  const { containerStatuses = [], initContainerStatuses = [] } = pod.status;
  const sidecars = initContainerStatuses.filter((_, i) => pod.spec.initContainers?.[i]?.restartPolicy === 'Always');
  const restartsOf = (statuses: readonly ContainerStatus[]): number =>
    Math.max(0, ...statuses.map(({ restartCount }) => restartCount));
  return [
    pod.spec.nodeName ? 1 : 0,
    PHASES.indexOf(pod.status.phase ?? ''),
    ready ? 1 : 0,
    Number(pod.metadata.annotations?.[COST] ?? 0) || 0,
    -neighbours,
    ready ? magnitude(podCondition(pod, 'Ready')?.lastTransitionTime, nowMs) : 0,
    -restartsOf(containerStatuses),
    -restartsOf(sidecars),
    magnitude(pod.metadata.creationTimestamp, nowMs),
  ];
}

/** Ages count by their order of magnitude only, so that the choice among Pods of about the same age is random. */
function magnitude(since: string | null | undefined, nowMs: number): number {
  const age = nowMs - Date.parse(since ?? '');
  return Number.isNaN(age) ? -1 : age <= 0 ? 0 : Math.floor(Math.log2(age * 1e6));
}

function compare(a: readonly number[], b: readonly number[]): number {
  for (const [i, value] of a.entries()) if (value !== b[i]) return value - (b[i] ?? 0);
  return 0;
}
