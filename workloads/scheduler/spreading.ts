import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { TopologySpreadConstraint } from '../../apiserver/api/core/pod-spec/scheduling.ts';
import type { Service } from '../../apiserver/api/core/service.ts';
import type { ClusterView } from './cluster-view.ts';
import { withSelector } from './default-constraints.ts';
import type { PodRequirements } from './filters.ts';
import { HOST, type NodeInfo, ZONE } from './node-info.ts';
import { workloadOf } from './siblings.ts';
import { countOn, domainOf, matcherFor, spreadOf } from './topology.ts';

/** The preference for spreading Pods over domains. Source: pkg/scheduler/framework/plugins/podtopologyspread. */

/** They apply to a Pod without constraints of its own, and count the Pods of its workload or else of its Services. */
const DEFAULTS: readonly TopologySpreadConstraint[] = [
  { topologyKey: HOST, maxSkew: 3, whenUnsatisfiable: 'ScheduleAnyway' },
  { topologyKey: ZONE, maxSkew: 5, whenUnsatisfiable: 'ScheduleAnyway' },
];

/** Returns 0 to 100 points for each node, the most where the fewest matching Pods are; none without a preference. */
export function spreadPoints(
  { pod, constraints: own }: PodRequirements,
  nodeInfos: readonly NodeInfo[],
  { view, services }: { readonly view: ClusterView; readonly services: () => readonly Service[] },
): readonly number[] {
  const soft = (own ?? []).filter(({ whenUnsatisfiable }) => whenUnsatisfiable === 'ScheduleAnyway');
  const workload = own === undefined ? workloadOf(pod) : undefined;
  const constraints =
    workload !== undefined ? DEFAULTS : own ? soft : withSelector(DEFAULTS, pod, { services: services() });
  if (constraints.length === 0) return [];
  const isRanked = (nodeInfo: NodeInfo): boolean =>
    soft.every(({ topologyKey }) => domainOn(nodeInfo, topologyKey) !== undefined);
  const ranked = soft.length === 0 ? nodeInfos : nodeInfos.filter(isRanked);
  const costs = new Float64Array(ranked.length);
  for (const constraint of constraints) {
    const { topologyKey, maxSkew } = constraint;
    const count = counterOf(view, pod, { constraint, soft, workload });
    const weight = Math.log(countDomains(ranked, topologyKey) + 2);
    ranked.forEach((nodeInfo, i) => {
      const domain = domainOn(nodeInfo, topologyKey);
      if (domain !== undefined) costs[i] = (costs[i] ?? 0) + (count(nodeInfo, domain) * weight + (maxSkew - 1));
    });
  }
  let least = Number.POSITIVE_INFINITY;
  let most = 0;
  let next = 0;
  for (const cost of costs) {
    least = Math.min(least, Math.round(cost));
    most = Math.max(most, Math.round(cost));
  }
  const pointsOf = (cost = 0): number =>
    most === 0 ? 100 : Math.floor((100 * (most + least - Math.round(cost))) / most);
  return nodeInfos.map((nodeInfo) => (nodeInfo === ranked[next] ? pointsOf(costs[next++]) : 0));
}

interface Counted {
  readonly constraint: TopologySpreadConstraint;
  readonly soft: readonly TopologySpreadConstraint[];
  readonly workload: string | undefined;
}

/** Returns a function that counts the matching Pods in a node's domain, also on nodes that the Pod does not fit. */
function counterOf(
  view: ClusterView,
  pod: Pod,
  { constraint, soft, workload }: Counted,
): (nodeInfo: NodeInfo, domain: string) => number {
  const siblings = workload === undefined ? undefined : view.siblings.get(workload);
  if (constraint.topologyKey === HOST) {
    if (workload !== undefined) return (nodeInfo) => siblings?.byNode.get(nodeInfo) ?? 0;
    const matches = matcherFor(constraint, pod);
    return (nodeInfo) => countOn(nodeInfo, matches);
  }
  const counts =
    workload === undefined ? spreadOf(view, pod, constraint, soft).counts : siblings?.byZone(pod.spec, view.layout);
  return (_, domain) => counts?.get(domain) ?? 0;
}

function countDomains(nodeInfos: readonly NodeInfo[], key: string): number {
  if (key === HOST) return nodeInfos.length;
  const domains = new Set<string>();
  for (const nodeInfo of nodeInfos) domains.add(domainOn(nodeInfo, key) ?? '');
  return domains.size;
}

const domainOn = (nodeInfo: NodeInfo, key: string): string | undefined =>
  key === HOST ? nodeInfo.host : key === ZONE ? nodeInfo.zone : domainOf(nodeInfo.node, key);
