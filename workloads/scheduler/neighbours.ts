import type { Node } from '../../apiserver/api/core/node.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { PodAffinityTerm } from '../../apiserver/api/core/pod-spec/scheduling.ts';
import { groupBy } from '../../apiserver/scheme/lists.ts';
import { memoize, SHORT_LIST } from '../lookups.ts';
import type { ClusterView } from './cluster-view.ts';
import { concerns, countByDomain, domainOf, type NamespaceLabels } from './topology.ts';

/** Affinity and anti-affinity between Pods. Source: pkg/scheduler interpodaffinity. */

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
  /** Reports whether only the Pod itself matches once these have left: the first of a group may go anywhere. */
  readonly isFirst: (leaving: readonly Pod[]) => boolean;
}

/** Returns the neighbourhoods of a Pod's required affinity, where a Pod must match all terms, and anti-affinity. */
export function neighbourhoodsOf(
  view: ClusterView,
  pod: Pod,
  labelsOf: NamespaceLabels,
): { readonly near: readonly Neighbourhood[]; readonly apart: readonly Neighbourhood[] } {
  const { podAffinity, podAntiAffinity } = pod.spec.affinity ?? {};
  const of = (topologyKey: string, matches: (other: Pod) => boolean): Neighbourhood => {
    const counts = countByDomain(view, topologyKey, matches);
    const total = [...counts.values()].reduce((sum, count) => sum + count, 0);
    const isFirst = (leaving: readonly Pod[]): boolean => leaving.filter(matches).length === total && matches(pod);
    return { topologyKey, matches, counts, isFirst };
  };
  const byKey = (terms: readonly PodAffinityTerm[] = []) => [...groupBy(terms, ({ topologyKey }) => topologyKey)];
  const wanted = podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
  const matchesAll = matcherOf(wanted, (other) => wanted.every((term) => concerns(term, pod, { other, labelsOf })));
  return {
    near: byKey(wanted).map(([key]) => of(key, matchesAll)),
    apart: byKey(podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution).map(([key, terms]) =>
      of(
        key,
        matcherOf(terms, (other) => terms.some((term) => concerns(term, pod, { other, labelsOf }))),
      ),
    ),
  };
}

/** Compares many terms only once with each Pod, however many topology keys and steps of a preemption ask for it. */
const matcherOf = (terms: readonly PodAffinityTerm[], matches: (other: Pod) => boolean): ((other: Pod) => boolean) =>
  terms.length > SHORT_LIST ? memoize(matches) : matches;

type Weighted = readonly [weight: number, term: PodAffinityTerm];

function preferencesOf({ spec: { affinity } }: Pod): readonly Weighted[] {
  return [affinity?.podAffinity, affinity?.podAntiAffinity].flatMap((rules, i) =>
    (rules?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(
      ({ weight, podAffinityTerm }): Weighted => [i === 0 ? weight : -weight, podAffinityTerm],
    ),
  );
}

/**
 * Returns the sum of the weights that draw a Pod to a node: its own preferences for other Pods, and theirs for it.
 * Their required affinity has the weight 1. Returns undefined if there are none.
 */
export function attractionOf(
  view: ClusterView,
  pod: Pod,
  labelsOf: NamespaceLabels,
): ((node: Node | undefined) => number) | undefined {
  const byKey = new Map<string, Map<string | undefined, number>>();
  const add = (key: string, domain: string | undefined, weight: number): void => {
    const sums = byKey.get(key) ?? new Map<string | undefined, number>();
    if (domain !== undefined) byKey.set(key, sums.set(domain, (sums.get(domain) ?? 0) + weight));
  };
  for (const [weight, term] of preferencesOf(pod)) {
    const counts = countByDomain(view, term.topologyKey, (other) => concerns(term, pod, { other, labelsOf }));
    for (const [domain, count] of counts) add(term.topologyKey, domain, weight * count);
  }
  for (const { nodeInfo, placed } of view.attractive.values()) {
    const required = placed.pod.spec.affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
    for (const [weight, term] of [...preferencesOf(placed.pod), ...required.map((one): Weighted => [1, one])])
      if (concerns(term, placed.pod, { other: pod, labelsOf }))
        add(term.topologyKey, domainOf(nodeInfo.node, term.topologyKey), weight);
  }
  if (byKey.size === 0) return undefined;
  return (node) => [...byKey].reduce((sum, [key, sums]) => sum + (sums.get(domainOf(node, key)) ?? 0), 0);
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
      const domain = domainOf(nodeInfo.node, key);
      const counts = byKey.get(key) ?? new Map<string, number>();
      if (domain !== undefined) byKey.set(key, counts.set(domain, (counts.get(domain) ?? 0) + 1));
    }
  const keySetOf = memoize((owner: Pod) => new Set(keysOf(owner)));
  return [...byKey].map(([topologyKey, counts]) => {
    return { topologyKey, counts, matches: (other) => keySetOf(other).has(topologyKey), isFirst: () => false };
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
