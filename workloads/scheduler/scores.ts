import { type ClusterView, type NodeInfo, ownerOf } from './cluster-view.ts';
import type { PodRequirements } from './filters.ts';
import { fitsTerm, tolerates } from './node-match.ts';
import { concerns, countByDomain, domainOf, type NamespaceLabels, skewOn, spreadOf } from './topology.ts';

/** Each node's score for one preference; higher is better. Undefined if the preference does not apply to this Pod. */
type Score = { readonly weight: number; readonly of: (nodeInfo: NodeInfo) => number };

/**
 * Returns the highest-scoring nodes among those that fit a Pod. Each preference gives 0 to 100 points, times its
 * weight.
 * Source: the default weights of pkg/scheduler/apis/config/v1/default_plugins.go.
 */
export function bestOf(
  nodeInfos: readonly NodeInfo[],
  requirements: PodRequirements,
  { view, labelsOf }: { readonly view: ClusterView; readonly labelsOf: NamespaceLabels },
): readonly NodeInfo[] {
  if (nodeInfos.length < 2) return nodeInfos;
  const spread = spreadShare(requirements, nodeInfos);
  const points = nodeInfos.map((nodeInfo, i) => freeShare(requirements, nodeInfo) + 2 * (spread[i] ?? 0));
  for (const { weight, of } of scoresOf(requirements, { nodeInfos, view, labelsOf })) {
    const raw = nodeInfos.map(of);
    const least = Math.min(...raw);
    const range = Math.max(...raw) - least;
    if (range === 0) continue;
    for (const [i, value] of raw.entries()) points[i] = (points[i] ?? 0) + (weight * 100 * (value - least)) / range;
  }
  const top = Math.max(...points);
  return nodeInfos.filter((_, i) => (points[i] ?? 0) > top - 1e-9);
}

/** Returns the percentage of CPU and memory that stays free. */
function freeShare({ modestRequests }: PodRequirements, { allocatable, modestlyUsed }: NodeInfo): number {
  let sum = 0;
  for (const name of ['cpu', 'memory']) {
    const total = allocatable.get(name) ?? 0;
    const used = (modestlyUsed.get(name) ?? 0) + (modestRequests.get(name) ?? 0);
    if (used < total) sum += (100 * (total - used)) / total;
  }
  return sum / 2;
}

const ZONE = 'topology.kubernetes.io/zone';

/**
 * Scores the default spreading of a workload's Pods over hosts and zones, from 0 to 100. Domains with the fewest Pods
 * score highest. Source: the default constraints of pkg/scheduler/framework/plugins/podtopologyspread.
 */
function spreadShare({ pod }: PodRequirements, nodeInfos: readonly NodeInfo[]): readonly number[] {
  const owner = ownerOf(pod.metadata);
  if (owner === undefined || (pod.spec.topologySpreadConstraints ?? []).length > 0) return [];
  const zones = new Map<string, number>();
  const hosts = nodeInfos.map(({ node, siblings }) => {
    const count = siblings.get(owner) ?? 0;
    const zone = domainOf(node, ZONE);
    if (zone !== undefined) zones.set(zone, (zones.get(zone) ?? 0) + count);
    return count;
  });
  const costs = nodeInfos.map(
    ({ node }, i) =>
      (hosts[i] ?? 0) * Math.log(nodeInfos.length + 2) +
      (zones.get(domainOf(node, ZONE) ?? '') ?? 0) * Math.log(zones.size + 2),
  );
  const [least, most] = [Math.min(...costs), Math.max(...costs)];
  return most === 0 ? [] : costs.map((cost) => (100 * (most + least - cost)) / most);
}

function scoresOf(
  { pod }: PodRequirements,
  {
    nodeInfos,
    view,
    labelsOf,
  }: { readonly nodeInfos: readonly NodeInfo[]; readonly view: ClusterView; readonly labelsOf: NamespaceLabels },
): readonly Score[] {
  const { affinity, tolerations, topologySpreadConstraints = [] } = pod.spec;
  const scores: Score[] = [];
  const unwelcome = ({ node }: NodeInfo): number =>
    (node?.spec.taints ?? []).filter((taint) => taint.effect === 'PreferNoSchedule' && !tolerates(tolerations, taint))
      .length;
  if (nodeInfos.some(({ node }) => node?.spec.taints !== undefined))
    scores.push({ weight: 3, of: (nodeInfo) => -unwelcome(nodeInfo) });
  const preferred = affinity?.nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
  if (preferred.length > 0)
    scores.push({
      weight: 2,
      of: ({ node }) =>
        preferred.reduce(
          (sum, { weight, preference }) => sum + (node !== undefined && fitsTerm(preference, node) ? weight : 0),
          0,
        ),
    });
  const soft = topologySpreadConstraints.filter(({ whenUnsatisfiable }) => whenUnsatisfiable === 'ScheduleAnyway');
  for (const spread of soft.map((constraint) => spreadOf(view, pod, constraint)))
    scores.push({ weight: 2, of: (nodeInfo) => -(skewOn(spread, nodeInfo) ?? 1_000_000) });
  const near = affinity?.podAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
  const apart = affinity?.podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
  for (const [terms, sign] of [
    [near, 1],
    [apart, -1],
  ] as const) {
    for (const { weight, podAffinityTerm: term } of terms) {
      const counts = countByDomain(view, term.topologyKey, ({ pod: other }) =>
        concerns(term, pod, { other, labelsOf }),
      );
      scores.push({
        weight: 2,
        of: ({ node }) => sign * weight * (counts.get(domainOf(node, term.topologyKey) ?? '') ?? 0),
      });
    }
  }
  return scores;
}
