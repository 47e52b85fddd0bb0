import { type Pod, pod as podShape } from '../../apiserver/api/core/pod.ts';
import { setPodCondition } from '../../apiserver/api/core/pod-conditions.ts';
import { podDisruptionBudget as budgetShape } from '../../apiserver/api/policy/pod-disruption-budget.ts';
import { timestamp } from '../../apiserver/controller-api/calls.ts';
import type { Tools } from '../../apiserver/controller-api/record.ts';
import { hasEnded, podCondition } from '../controllers/core/pod-state.ts';
import type { ClusterView } from './cluster-view.ts';
import { evictionOn, hasLeavingVictims } from './preemption.ts';
import { SCHEDULER } from './profile.ts';
import { preempt } from './unschedulable.ts';

/** The condition with which the scheduler hands a resize back to the kubelet, which then removes it. */
export const RESIZE_EVALUATED = 'SchedulerEvaluationCompleted';

/** Reports whether a Pod's kubelet has deferred its resize for lack of capacity, and the scheduler is to act. */
export const awaitsResize = (pod: Pod): boolean =>
  podCondition(pod, 'PodResizePending')?.reason === 'Deferred' &&
  podCondition(pod, RESIZE_EVALUATED) === undefined &&
  (pod.spec.schedulerName || SCHEDULER) === SCHEDULER &&
  !pod.metadata.deletionTimestamp &&
  !hasEnded(pod);

/**
 * Preempts less important Pods on a Pod's own node until its new size fits, and then reports that. Source:
 * pkg/scheduler/framework/plugins/deferredpodscheduling.
 */
export async function evaluateResize(tools: Tools, view: ClusterView, pod: Pod): Promise<void> {
  const nodeInfo = view.nodeInfos.get(pod.spec.nodeName ?? '');
  const placed = nodeInfo?.pods.get(pod.metadata.uid ?? '');
  if (nodeInfo?.node === undefined || placed === undefined) return;
  const report = (message: string): void =>
    tools.event(pod, { type: 'Warning', reason: 'FailedScheduling', action: 'Scheduling', message });
  if (nodeInfo.node.spec.podPreemptionPolicy?.disableResizePreemption?.length)
    return report(`node ${nodeInfo.name} has disabled preemption for resizes`);
  // The node's sums already include the new size.
  const fits = (): boolean =>
    (['cpu', 'memory'] as const).every(
      (name) => placed.requests[name] === 0 || nodeInfo.used[name] <= nodeInfo.allocatable[name],
    );
  if (fits()) return markEvaluated(tools, pod);
  if (hasLeavingVictims(nodeInfo, pod)) return;
  const mayPreempt = pod.spec.preemptionPolicy !== 'Never';
  const budgets = { all: tools.list(budgetShape), features: tools.features };
  const eviction = mayPreempt ? evictionOn(view, pod, { nodeInfo, budgets, fits }) : undefined;
  if (eviction !== undefined) return preempt(tools, pod, eviction);
  report(`the new size does not fit on node ${nodeInfo.name}, and preemption cannot free enough`);
}

async function markEvaluated(tools: Tools, pod: Pod): Promise<void> {
  const observedGeneration = pod.metadata.generation;
  const condition = { type: RESIZE_EVALUATED, observedGeneration, status: 'True', reason: 'DeferredPodResize' };
  const mark = (draft: Pod): void => {
    if (awaitsResize(draft) && draft.metadata.generation === observedGeneration)
      setPodCondition(draft.status, condition, timestamp(tools.clock.wallMs()));
  };
  await tools.update(podShape, pod, mark, { subresource: 'status' });
}
