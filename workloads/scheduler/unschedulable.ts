import { type Pod, pod as podShape } from '../../apiserver/api/core/pod.ts';
import { setPodCondition } from '../../apiserver/api/core/pod-conditions.ts';
import { podDisruptionBudget as budgetShape } from '../../apiserver/api/policy/pod-disruption-budget.ts';
import { isNotFound, timestamp } from '../../apiserver/controller-api/calls.ts';
import type { Tools } from '../../apiserver/controller-api/record.ts';
import { isAvailable } from '../../apiserver/scheme/features.ts';
import { evictPod } from '../controllers/core/pod-control.ts';
import { podCondition } from '../controllers/core/pod-state.ts';
import type { ClusterView } from './cluster-view.ts';
import type { PodRequirements, Refusal } from './filters.ts';
import type { NodeInfo } from './node-info.ts';
import { awaitsVictims, displacedBy, type Eviction, leastEviction, PREEMPTED } from './preemption.ts';
import { SCHEDULER } from './profile.ts';

export const awaitsNode = ({ spec, metadata }: Pod): boolean =>
  !spec.nodeName &&
  !metadata.deletionTimestamp &&
  (spec.schedulerName || SCHEDULER) === SCHEDULER &&
  (spec.schedulingGates ?? []).length === 0;

/** Reports why no node fits a Pod, and preempts other Pods if that helps. */
export async function refuse(
  tools: Tools,
  view: ClusterView,
  {
    requirements,
    refusals,
  }: { readonly requirements: PodRequirements; readonly refusals: ReadonlyMap<NodeInfo, Refusal> },
): Promise<void> {
  const { pod } = requirements;
  if (awaitsVictims(view, pod, refusals)) return;
  const budgets = { all: tools.list(budgetShape), features: tools.features };
  const eviction = leastEviction(view, requirements, { refusals, budgets });
  const message = textOf(requirements, refusals, eviction !== undefined) + placementText(tools, eviction);
  // It may still be nominated for a node that another Pod has taken.
  const isNews = !isReported(pod, message) || Boolean(pod.status.nominatedNodeName);
  if (isNews || eviction !== undefined) {
    await tools.update<Pod>(
      podShape,
      pod,
      (draft) => {
        if (!awaitsNode(draft)) return;
        markUnschedulable(tools, draft, message);
        if (eviction === undefined) delete draft.status.nominatedNodeName;
        else draft.status.nominatedNodeName = eviction.nodeInfo.name;
      },
      { subresource: 'status' },
    );
    view.nominate(pod, eviction?.nodeInfo.name);
    tools.event(pod, { type: 'Warning', reason: 'FailedScheduling', action: 'Scheduling', message });
  }
  if (eviction !== undefined) await preempt(tools, pod, eviction);
}

/** Evicts the victims of a Pod, and withdraws the nominations that it displaces. */
export async function preempt(tools: Tools, pod: Pod, { nodeInfo, victims }: Eviction): Promise<void> {
  for (const victim of victims) {
    if (victim.metadata.deletionTimestamp) continue;
    const why = `${SCHEDULER}: preempting to accommodate a higher priority pod`;
    await evictPod(tools, victim, { reason: PREEMPTED, message: why });
    const text = `Preempted by pod ${pod.metadata.uid} on node ${nodeInfo.name}`;
    tools.event(victim, { type: 'Normal', reason: 'Preempted', action: 'Preempting', message: text });
  }
  for (const other of displacedBy(pod, nodeInfo)) await nominate(tools, other, undefined);
}

/** Publishes the node that a waiting Pod is expected to get. Undefined withdraws it. */
export async function nominate(tools: Tools, pod: Pod, nodeName: string | undefined): Promise<void> {
  const change = (draft: Pod): void => {
    if (nodeName === undefined) delete draft.status.nominatedNodeName;
    else if (awaitsNode(draft)) draft.status.nominatedNodeName = nodeName;
  };
  await tools.update(podShape, pod, change, { subresource: 'status', isBrief: true }).catch((error: unknown) => {
    if (!isNotFound(error)) throw error;
  });
}

/** Reports a reason that holds for every node. */
export async function postpone(
  tools: Tools,
  view: ClusterView,
  { pod, reason }: { readonly pod: Pod; readonly reason: string },
): Promise<void> {
  const message = textOfAll(view, reason);
  if (isReported(pod, message) && !pod.status.nominatedNodeName) return;
  await tools.update<Pod>(
    podShape,
    pod,
    (draft) => {
      if (!awaitsNode(draft)) return;
      markUnschedulable(tools, draft, message);
      delete draft.status.nominatedNodeName;
    },
    { subresource: 'status' },
  );
  tools.event(pod, { type: 'Warning', reason: 'FailedScheduling', action: 'Scheduling', message });
}

/** Reports the first of a series of errors. Each report changes the Pod, which causes an attempt at once. */
export async function reportSchedulerError(tools: Tools, pod: Pod, message: string): Promise<void> {
  const reason = 'SchedulerError';
  if (podCondition(pod, 'PodScheduled')?.reason === reason) return;
  const mark = (draft: Pod): void => {
    if (awaitsNode(draft)) markUnschedulable(tools, draft, message, reason);
  };
  await tools.update(podShape, pod, mark, { subresource: 'status' });
  tools.event(pod, { type: 'Warning', reason: 'FailedScheduling', action: 'Scheduling', message });
}

function isReported(pod: Pod, message: string): boolean {
  const condition = podCondition(pod, 'PodScheduled');
  return condition?.message === message && condition.observedGeneration === pod.metadata.generation;
}

function markUnschedulable(
  { clock }: Tools,
  { metadata, status }: Pod,
  message: string,
  reason = 'Unschedulable',
): void {
  const observedGeneration = metadata.generation;
  const condition = { type: 'PodScheduled', observedGeneration, status: 'False', reason, message };
  setPodCondition(status, condition, timestamp(clock.wallMs()));
}

function textOfAll(view: ClusterView, reason: string): string {
  const count = view.nodes.length;
  if (count === 0) return 'no nodes available to schedule pods';
  const none = `0/${count} nodes are available:`;
  return `${none} ${reason}. preemption: ${none} ${count} Preemption is not helpful for scheduling.`;
}

/** Source: pkg/scheduler/framework FitError. */
function textOf({ pod, devices }: PodRequirements, refusals: ReadonlyMap<NodeInfo, Refusal>, helps: boolean): string {
  const all = [...refusals.values()];
  if (all.length === 0) return 'no nodes available to schedule pods';
  const none = `0/${all.length} nodes are available:`;
  const found = `${none} ${histogram(all.flatMap(({ reasons }) => reasons))}.`;
  if (helps) return found;
  const tried = `${found} ${devices ? 'still not schedulable' : 'no new claims to deallocate'}, preemption:`;
  if (pod.spec.preemptionPolicy === 'Never') return `${tried} not eligible due to preemptionPolicy=Never.`;
  const whyNot = all.map(({ final }) =>
    final ? 'Preemption is not helpful for scheduling' : 'No preemption victims found for incoming pod',
  );
  return `${tried} ${none} ${histogram(whyNot)}.`;
}

const placementText = ({ features }: Tools, eviction: Eviction | undefined): string =>
  eviction !== undefined && isAvailable(features, { since: '1.37' })
    ? ` preemption: found a potential placement for pod on node ${eviction.nodeInfo.name}, preempting ${eviction.victims.length} victims`
    : '';

function histogram(reasons: readonly string[]): string {
  const counts = new Map<string, number>();
  for (const reason of reasons) counts.set(reason, (counts.get(reason) ?? 0) + 1);
  return [...counts]
    .map(([reason, count]) => `${count} ${reason}`)
    .sort()
    .join(', ');
}
