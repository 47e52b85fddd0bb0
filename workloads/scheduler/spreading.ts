import type { Node } from '../../apiserver/api/core/node.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { TopologySpreadConstraint } from '../../apiserver/api/core/pod-spec/scheduling.ts';
import type { Service } from '../../apiserver/api/core/service.ts';
import { selects } from '../../apiserver/api/meta/label-selector.ts';
import type { ClusterView, NodeInfo } from './cluster-view.ts';
import { domainOf, spreadOf } from './topology.ts';

/** The preference for spreading Pods over domains. Source: pkg/scheduler/framework/plugins/podtopologyspread. */

const HOST = 'kubernetes.io/hostname';
const ZONE = 'topology.kubernetes.io/zone';
/** They apply to a Pod without constraints of its own, and count the Pods of its workload or else of its Services. */
const DEFAULTS: readonly TopologySpreadConstraint[] = [
  { topologyKey: HOST, maxSkew: 3, whenUnsatisfiable: 'ScheduleAnyway' },
  { topologyKey: ZONE, maxSkew: 5, whenUnsatisfiable: 'ScheduleAnyway' },
];
const WORKLOADS = ['ReplicaSet', 'ReplicationController', 'StatefulSet'];

interface Counted {
  readonly constraint: TopologySpreadConstraint;
  readonly counts: ReadonlyMap<string, number>;
}

/** Returns 0 to 100 points for each node, the most where the fewest matching Pods are; none without a preference. */
export function spreadPoints(
  pod: Pod,
  nodeInfos: readonly NodeInfo[],
  { view, services }: { readonly view: ClusterView; readonly services: () => readonly Service[] },
): readonly number[] {
  const own = pod.spec.topologySpreadConstraints ?? [];
  const soft = own.filter(({ whenUnsatisfiable }) => whenUnsatisfiable === 'ScheduleAnyway');
  const owner = pod.metadata.ownerReferences?.find(({ controller, kind }) => controller && WORKLOADS.includes(kind));
  const all: readonly Counted[] =
    own.length === 0 && owner !== undefined
      ? DEFAULTS.map((constraint) => ({ constraint, counts: siblingsBy(constraint, nodeInfos, owner.uid) }))
      : (own.length > 0 ? soft : constraintsOf(pod, services())).map((one) => spreadOf(view, pod, one, soft));
  if (all.length === 0) return [];
  const isRanked = (node: Node | undefined): boolean =>
    soft.every(({ topologyKey }) => domainOf(node, topologyKey) !== undefined);
  const costs = nodeInfos.map(({ node }) => (isRanked(node) ? 0 : Number.NaN));
  for (const { constraint, counts } of all) {
    const domains = nodeInfos.map(({ node }) => domainOf(node, constraint.topologyKey));
    const weight = Math.log(new Set(domains).size + 2);
    for (const [i, domain] of domains.entries())
      if (domain !== undefined)
        costs[i] = (costs[i] ?? 0) + (counts.get(domain) ?? 0) * weight + constraint.maxSkew - 1;
  }
  const ranked = costs.filter((cost) => !Number.isNaN(cost));
  const [least, most] = [Math.min(...ranked), Math.max(...ranked)];
  return costs.map((cost) => (Number.isNaN(cost) ? 0 : most === 0 ? 100 : (100 * (most + least - cost)) / most));
}

/** Counts the Pods of a workload from the nodes' own counters, so that the common case visits no Pod. */
function siblingsBy(
  { topologyKey }: TopologySpreadConstraint,
  nodeInfos: readonly NodeInfo[],
  owner: string,
): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const { node, siblings } of nodeInfos) {
    const [domain, count] = [domainOf(node, topologyKey), siblings.get(owner)];
    if (domain !== undefined && count !== undefined) counts.set(domain, (counts.get(domain) ?? 0) + count);
  }
  return counts;
}

function constraintsOf({ metadata }: Pod, services: readonly Service[]): readonly TopologySpreadConstraint[] {
  const labels = services.flatMap(({ spec: { selector = {} } }) =>
    selects({ matchLabels: selector }, metadata.labels) ? Object.entries(selector) : [],
  );
  const labelSelector = { matchLabels: Object.fromEntries(labels) };
  return labels.length === 0 ? [] : DEFAULTS.map((constraint) => ({ ...constraint, labelSelector }));
}
