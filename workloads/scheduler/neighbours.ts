import type { Node } from '../../apiserver/api/core/node.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { PodAffinityTerm } from '../../apiserver/api/core/pod-spec/scheduling.ts';
import type { ClusterView } from './cluster-view.ts';
import { concerns, countByDomain, domainOf, type NamespaceLabels } from './topology.ts';

/** Required affinity and anti-affinity between Pods. Source: pkg/scheduler interpodaffinity. */

/** Differences between a node as it was counted and as it is evaluated: victims leave it, nominated Pods arrive. */
export interface Moves {
  readonly leaving: readonly Pod[];
  readonly arriving: readonly Pod[];
}

/** The Pods that match a term, counted by domain. */
export interface Neighbourhood {
  readonly topologyKey: string;
  readonly matches: (pod: Pod) => boolean;
  readonly counts: ReadonlyMap<string, number>;
  /** Only the Pod itself matches: the first of a group may go anywhere. */
  readonly isFirst: boolean;
}

export function neighbourhoodOf(
  view: ClusterView,
  term: PodAffinityTerm,
  { pod, labelsOf }: { readonly pod: Pod; readonly labelsOf: NamespaceLabels },
): Neighbourhood {
  const { topologyKey } = term;
  const matches = (other: Pod): boolean => concerns(term, pod, { other, labelsOf });
  const counts = countByDomain(view, topologyKey, (placed) => matches(placed.pod));
  return { topologyKey, matches, counts, isFirst: [...counts.values()].every((count) => count === 0) && matches(pod) };
}

/** Returns the Pods whose anti-affinity rejects this Pod, one entry for each topology key. */
export function repellentsOf(view: ClusterView, pod: Pod, labelsOf: NamespaceLabels): readonly Neighbourhood[] {
  const keysOf = (owner: Pod): readonly string[] =>
    (owner.spec.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [])
      .filter((term) => concerns(term, owner, { other: pod, labelsOf }))
      .map(({ topologyKey }) => topologyKey);
  const byKey = new Map<string, Map<string, number>>();
  for (const nominee of view.nominees()) for (const key of keysOf(nominee)) byKey.set(key, new Map());
  for (const { nodeInfo, placed } of view.repellent.values())
    for (const key of new Set(keysOf(placed.pod))) {
      const [domain, counts] = [domainOf(nodeInfo.node, key), byKey.get(key) ?? new Map<string, number>()];
      if (domain !== undefined) byKey.set(key, counts.set(domain, (counts.get(domain) ?? 0) + 1));
    }
  return [...byKey].map(([topologyKey, counts]) => {
    return { topologyKey, counts, matches: (other) => keysOf(other).includes(topologyKey), isFirst: false };
  });
}

/** Returns by how much the moves change the number of matching Pods. */
export const changeBy = ({ leaving, arriving }: Moves, matches: (pod: Pod) => boolean): number =>
  arriving.filter(matches).length - leaving.filter(matches).length;

/** Reports whether a matching Pod is in the node's domain after the moves. */
export function isInhabited(
  { topologyKey, counts, matches }: Neighbourhood,
  node: Node | undefined,
  moves: Moves,
): boolean {
  const domain = domainOf(node, topologyKey);
  return domain !== undefined && (counts.get(domain) ?? 0) + changeBy(moves, matches) > 0;
}
