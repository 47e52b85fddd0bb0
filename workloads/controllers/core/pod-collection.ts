import { type Node, node as nodeShape } from '../../../apiserver/api/core/node.ts';
import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { isNotFound, timestamp, unless } from '../../../apiserver/controller-api/calls.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import { isNodeReady } from './node-state.ts';
import { type Disruption, markDisrupted } from './pod-control.ts';
import { hasEnded } from './pod-state.ts';

/** Removal of Pods that no kubelet will finish. Source: pkg/controller/podgc. */

/** Reports whether an operator has declared that a node is shut down, so that its Pods cannot be running. */
export const isOutOfService = (node: Node): boolean =>
  !isNodeReady(node) && node.spec.taints?.some(({ key }) => key === 'node.kubernetes.io/out-of-service') === true;

/**
 * Removes a Pod whose node has been missing since `sinceMs`, on the monotonic clock. The node may be new or register
 * again, so this waits first.
 */
export async function collectOrphan(tools: Tools, pod: Pod, sinceMs: number): Promise<void> {
  const leftMs = sinceMs + WORKLOAD_LIMITS.lostNodeMs - tools.clock.nowMs();
  if (leftMs > 0) return tools.again(leftMs);
  if ((await tools.live(nodeShape, '', pod.spec.nodeName ?? '')) !== undefined) return;
  await failAndRemove(tools, pod, { reason: 'DeletionByPodGC', message: 'PodGC: node no longer exists' });
}

/** Deletes a Pod without a grace period. It is marked as failed first, because its Job waits for a final phase. */
export async function failAndRemove(tools: Tools, pod: Pod, why?: Disruption): Promise<void> {
  const fail = (draft: Pod): void => {
    if (hasEnded(draft)) return;
    draft.status.phase = 'Failed';
    draft.status.observedGeneration = draft.metadata.generation;
    if (why !== undefined) markDisrupted(draft, why, timestamp(tools.clock.wallMs()));
  };
  const collector = tools.as('pod-garbage-collector');
  if (!hasEnded(pod)) await unless(collector.update(podShape, pod, fail, { subresource: 'status' }), isNotFound);
  await collector.remove(podShape, pod, { gracePeriodSeconds: 0 });
}
