import type { Pod } from '../../apiserver/api/core/pod.ts';
import { selects } from '../../apiserver/api/meta/label-selector.ts';
import type { PodDisruptionBudget } from '../../apiserver/api/policy/pod-disruption-budget.ts';
import { type Features, isAvailable } from '../../apiserver/scheme/features.ts';
import { ownOf } from '../../apiserver/scheme/json.ts';
import { podCondition } from '../controllers/core/pod-state.ts';
import type { ClusterView } from './cluster-view.ts';
import { type PodRequirements, type Refusal, refusalOf } from './filters.ts';
import type { NodeInfo } from './node-info.ts';
import { isEmpty } from './topology.ts';

/** The reason recorded on a preempted Pod. */
export const PREEMPTED = 'PreemptionByScheduler';

/** A node and the Pods that must be preempted there for another Pod to fit. */
export interface Eviction {
  readonly nodeInfo: NodeInfo;
  /** By descending priority, and then the oldest first. */
  readonly victims: readonly [Pod, ...Pod[]];
  /** How many of them a PodDisruptionBudget would keep. */
  readonly violations: number;
}

const priorityOf = ({ spec }: Pod): number => spec.priority ?? 0;
const startMsOf = ({ status }: Pod): number => Date.parse(status.startTime ?? '') || Number.POSITIVE_INFINITY;

/** Reports whether this Pod's victims have yet to leave its nominated node, and it can still fit there afterwards. */
export function awaitsVictims({ nodeInfos }: ClusterView, pod: Pod, refusals: ReadonlyMap<NodeInfo, Refusal>): boolean {
  const nodeInfo = nodeInfos.get(pod.status.nominatedNodeName ?? '');
  return nodeInfo !== undefined && refusals.get(nodeInfo)?.final === false && hasLeavingVictims(nodeInfo, pod);
}

/** Reports whether preempted Pods with a lower priority than this one's are still on a node. */
export function hasLeavingVictims(nodeInfo: NodeInfo, pod: Pod): boolean {
  return [...nodeInfo.pods.values()].some(
    ({ pod: other }) =>
      Boolean(other.metadata.deletionTimestamp) &&
      priorityOf(other) < priorityOf(pod) &&
      podCondition(other, 'DisruptionTarget')?.reason === PREEMPTED,
  );
}

/** Returns the less important Pods that were nominated for a node, and must look for another one. */
export const displacedBy = (pod: Pod, { nominated }: NodeInfo): readonly Pod[] =>
  [...nominated.values()].map((placed) => placed.pod).filter((other) => priorityOf(other) < priorityOf(pod));

/**
 * Returns the node on which preempting lower-priority Pods for this one costs the least, or undefined if it helps
 * nowhere. `refusals` holds the reason why each node was rejected. Source: pkg/scheduler/framework/preemption.
 */
export function leastEviction(
  view: ClusterView,
  requirements: PodRequirements,
  { refusals, budgets }: { readonly refusals: ReadonlyMap<NodeInfo, Refusal>; readonly budgets: Budgets },
): Eviction | undefined {
  if (requirements.pod.spec.preemptionPolicy === 'Never') return undefined;
  let best: Eviction | undefined;
  for (const [nodeInfo, refusal] of refusals) {
    if (refusal.final) continue;
    const fits = (leaving: readonly Pod[]): boolean => refusalOf(requirements, nodeInfo, leaving) === undefined;
    const eviction = evictionOn(view, requirements.pod, { nodeInfo, budgets, fits });
    if (eviction !== undefined && (best === undefined || isLess(eviction, best))) best = eviction;
  }
  return best;
}

interface Budgets {
  readonly all: readonly PodDisruptionBudget[];
  readonly features: Features;
}

interface Candidate {
  readonly nodeInfo: NodeInfo;
  readonly budgets: Budgets;
  /** Called while these Pods are out of the view. */
  readonly fits: (leaving: readonly Pod[]) => boolean;
}

/** Returns the fewest and least important Pods whose preemption lets this one fit. It leaves the view unchanged. */
export function evictionOn(
  view: ClusterView,
  preemptor: Pod,
  { nodeInfo, budgets, fits }: Candidate,
): Eviction | undefined {
  const lower = [...nodeInfo.pods.values()]
    .map(({ pod }) => pod)
    .filter((pod) => priorityOf(pod) < priorityOf(preemptor))
    .sort((a, b) => priorityOf(b) - priorityOf(a) || startMsOf(a) - startMsOf(b));
  if (lower.length === 0) return undefined;
  const kept = keptByBudgets(lower, budgets);
  const gone = new Set<Pod>();
  try {
    for (const pod of lower) {
      view.release(pod);
      gone.add(pod);
    }
    if (!fits(lower)) return undefined;
    // Reprieve Pods while capacity lasts: first those that disruption budgets protect, then by priority.
    for (const pod of [...lower.filter((one) => kept.has(one)), ...lower.filter((one) => !kept.has(one))]) {
      view.place(pod, nodeInfo.name);
      gone.delete(pod);
      if (fits([...gone])) continue;
      view.release(pod);
      gone.add(pod);
    }
    const [first, ...others] = lower.filter((pod) => gone.has(pod));
    const violations = [...gone].filter((pod) => kept.has(pod)).length;
    return first && { nodeInfo, victims: [first, ...others], violations };
  } finally {
    for (const pod of gone) view.place(pod, nodeInfo.name);
  }
}

/** Returns the Pods whose eviction would break a budget, when those before them have gone. */
function keptByBudgets(pods: readonly Pod[], { all, features }: Budgets): ReadonlySet<Pod> {
  // As in kube-scheduler of these releases, a budget needs a selector, and a Pod needs labels.
  const needsLabels = isAvailable(features, { until: '1.37' });
  const left = new Map(all.map((budget) => [budget, budget.status.disruptionsAllowed ?? 0]));
  const kept = new Set<Pod>();
  for (const pod of pods) {
    const { namespace, name = '', labels } = pod.metadata;
    for (const [budget, allowed] of left) {
      const { metadata, spec, status } = budget;
      if (metadata.namespace !== namespace || !selects(spec.selector, labels)) continue;
      if (needsLabels && (labels === undefined || isEmpty(spec.selector))) continue;
      if (ownOf(status.disruptedPods ?? {}, name) !== undefined) continue;
      left.set(budget, allowed - 1);
      if (allowed <= 0) kept.add(pod);
    }
  }
  return kept;
}

function isLess(a: Eviction, b: Eviction): boolean {
  const cost = ({ victims, violations }: Eviction): readonly number[] => [
    violations,
    priorityOf(victims[0]),
    // Priorities may be negative, and more victims must not cost less.
    victims.reduce((sum, pod) => sum + priorityOf(pod) + 2 ** 31, 0),
    victims.length,
    -startMsOf(victims[0]),
  ];
  const left = cost(a);
  const right = cost(b);
  const at = left.findIndex((value, i) => value !== right[i]);
  return at >= 0 && (left[at] ?? 0) < (right[at] ?? 0);
}
