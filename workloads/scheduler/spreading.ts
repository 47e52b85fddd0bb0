import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { TopologySpreadConstraint } from '../../apiserver/api/core/pod-spec/scheduling.ts';
import type { Service } from '../../apiserver/api/core/service.ts';
import { selects } from '../../apiserver/api/meta/label-selector.ts';
import { type ClusterView, HOST, type NodeInfo, ZONE } from './cluster-view.ts';
import { domainOf, spreadOf } from './topology.ts';

/** The preference for spreading Pods over domains. Source: pkg/scheduler/framework/plugins/podtopologyspread. */

/** They apply to a Pod without constraints of its own, and count the Pods of its workload or else of its Services. */
const DEFAULTS: readonly TopologySpreadConstraint[] = [
  { topologyKey: HOST, maxSkew: 3, whenUnsatisfiable: 'ScheduleAnyway' },
  { topologyKey: ZONE, maxSkew: 5, whenUnsatisfiable: 'ScheduleAnyway' },
];
const WORKLOADS = ['ReplicaSet', 'ReplicationController', 'StatefulSet'];

/** Returns 0 to 100 points for each node, the most where the fewest matching Pods are; none without a preference. */
export function spreadPoints(
  pod: Pod,
  nodeInfos: readonly NodeInfo[],
  { view, services }: { readonly view: ClusterView; readonly services: () => readonly Service[] },
): readonly number[] {
  const own = pod.spec.topologySpreadConstraints ?? [];
  const soft = own.filter(({ whenUnsatisfiable }) => whenUnsatisfiable === 'ScheduleAnyway');
  const owner = pod.metadata.ownerReferences?.find(({ controller, kind }) => controller && WORKLOADS.includes(kind));
  const workload = own.length === 0 ? owner?.uid : undefined;
  const constraints = workload !== undefined ? DEFAULTS : own.length > 0 ? soft : constraintsOf(pod, services());
  if (constraints.length === 0) return [];
  const isRanked = (nodeInfo: NodeInfo): boolean =>
    soft.every(({ topologyKey }) => domainOn(nodeInfo, topologyKey) !== undefined);
  const costs = nodeInfos.map((nodeInfo) => (isRanked(nodeInfo) ? 0 : Number.NaN));
  for (const constraint of constraints) {
    const domains = nodeInfos.map((nodeInfo) => domainOn(nodeInfo, constraint.topologyKey));
    const matching = workload === undefined ? spreadOf(view, pod, constraint, soft).counts : undefined;
    // The Pods of a workload are counted from the nodes' own counters, so that the common case visits no Pod.
    const counts = new Map<string | undefined, number>();
    for (let i = 0; i < domains.length; i++) {
      const siblings = workload === undefined ? undefined : nodeInfos[i]?.siblings.get(workload);
      counts.set(domains[i], (counts.get(domains[i]) ?? 0) + (siblings ?? 0));
    }
    const weight = Math.log(counts.size + 2);
    for (let i = 0; i < domains.length; i++) {
      const domain = domains[i];
      if (domain !== undefined)
        costs[i] = (costs[i] ?? 0) + ((matching ?? counts).get(domain) ?? 0) * weight + constraint.maxSkew - 1;
    }
  }
  const ranked = costs.filter((cost) => !Number.isNaN(cost));
  const [least, most] = [Math.min(...ranked), Math.max(...ranked)];
  return costs.map((cost) => (Number.isNaN(cost) ? 0 : most === 0 ? 100 : (100 * (most + least - cost)) / most));
}

const domainOn = (nodeInfo: NodeInfo, key: string): string | undefined =>
  key === HOST ? nodeInfo.host : key === ZONE ? nodeInfo.zone : domainOf(nodeInfo.node, key);

function constraintsOf({ metadata }: Pod, services: readonly Service[]): readonly TopologySpreadConstraint[] {
  const labels = services.flatMap(({ spec: { selector = {} } }) =>
    selects({ matchLabels: selector }, metadata.labels) ? Object.entries(selector) : [],
  );
  const labelSelector = { matchLabels: Object.fromEntries(labels) };
  return labels.length === 0 ? [] : DEFAULTS.map((constraint) => ({ ...constraint, labelSelector }));
}
