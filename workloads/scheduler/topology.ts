import type { Node } from '../../apiserver/api/core/node.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { PodAffinityTerm, TopologySpreadConstraint } from '../../apiserver/api/core/pod-spec/scheduling.ts';
import { selects } from '../../apiserver/api/meta/label-selector.ts';
import { type Features, isAvailable } from '../../apiserver/scheme/features.ts';
import { ownOf } from '../../apiserver/scheme/json.ts';
import { isAmong } from '../../apiserver/scheme/lists.ts';
import type { LabelSelector } from '../../apiserver/scheme/meta-v1.ts';
import { memoize } from '../lookups.ts';
import type { ClusterView } from './cluster-view.ts';
import type { NodeInfo } from './node-info.ts';
import { untolerated, wantsNode } from './node-match.ts';

/** Rules about the neighbours of a Pod. A domain is a value of a node label: a host, a zone. Source: pkg/scheduler/framework/plugins. */

export const domainOf = (node: Node | undefined, key: string): string | undefined =>
  ownOf(node?.metadata.labels ?? {}, key);

/** Labels of namespaces, for terms that select them. */
export type NamespaceLabels = (name: string) => Readonly<Record<string, string>> | undefined;

/** Reports whether a term of `owner` is about `other`. */
export function concerns(
  term: PodAffinityTerm,
  owner: Pod,
  { other, labelsOf }: { readonly other: Pod; readonly labelsOf: NamespaceLabels },
): boolean {
  const { namespaces = [], namespaceSelector } = term;
  const home = other.metadata.namespace ?? '';
  const isOwn = namespaces.length === 0 && namespaceSelector === undefined && home === owner.metadata.namespace;
  const isNamed = isAmong(namespaces, home);
  const isSelected = namespaceSelector !== undefined && selects(namespaceSelector, labelsOf(home) ?? {});
  return (isOwn || isNamed || isSelected) && selects(withKeys(term, owner), other.metadata.labels);
}

/**
 * Returns the selector of a term with the owner's own values of `matchLabelKeys` and without those of
 * `mismatchLabelKeys`.
 */
function withKeys(
  term: Pick<PodAffinityTerm, 'labelSelector' | 'matchLabelKeys' | 'mismatchLabelKeys'>,
  owner: Pod,
): LabelSelector | undefined {
  const { labelSelector, matchLabelKeys = [], mismatchLabelKeys = [] } = term;
  if (matchLabelKeys.length + mismatchLabelKeys.length === 0 || labelSelector === undefined) return labelSelector;
  const known = selectorsOf(owner).get(term);
  if (known !== undefined) return known;
  const own = (keys: readonly string[], operator: string) =>
    keys.flatMap((key) => {
      const value = ownOf(owner.metadata.labels ?? {}, key);
      return value === undefined ? [] : [{ key, operator, values: [value] }];
    });
  const more = [...own(matchLabelKeys, 'In'), ...own(mismatchLabelKeys, 'NotIn')];
  const selector = { ...labelSelector, matchExpressions: [...(labelSelector.matchExpressions ?? []), ...more] };
  selectorsOf(owner).set(term, selector);
  return selector;
}

/** The results of `withKeys` by term, since each is compared with many Pods. */
const selectorsOf = memoize((_: Pod) => new Map<object, LabelSelector>());

/** Counts the Pods that match a term, by topology domain. Domains without any are left out. */
export function countByDomain(view: ClusterView, key: string, matches: (pod: Pod) => boolean): Map<string, number> {
  const counts = new Map<string, number>();
  for (const nodeInfo of view.nodeInfos.values()) {
    const domain = domainOf(nodeInfo.node, key);
    if (domain === undefined) continue;
    const count = countOn(nodeInfo, matches);
    if (count > 0) counts.set(domain, (counts.get(domain) ?? 0) + count);
  }
  return counts;
}

/** A constraint with the number of matching Pods in each domain. */
export interface Spread {
  readonly constraint: TopologySpreadConstraint;
  readonly counts: ReadonlyMap<string, number>;
  /** The smallest of those numbers. */
  readonly least: number;
  /** Whether there are fewer domains than `minDomains`, which makes the least 0. */
  readonly lacksDomains: boolean;
  readonly matches: (pod: Pod) => boolean;
  /** 1 when the Pod counts itself. */
  readonly self: 0 | 1;
}

/** Only nodes that have the labels of all `peers` count: the constraints of the Pod that are equally strict. */
export function spreadOf(
  view: ClusterView,
  pod: Pod,
  constraint: TopologySpreadConstraint,
  peers: readonly TopologySpreadConstraint[],
): Spread {
  const matches = matcherFor(constraint, pod);
  const counts = new Map<string, number>();
  for (const nodeInfo of view.nodeInfos.values()) {
    const { node } = nodeInfo;
    const domain = domainOf(node, constraint.topologyKey);
    if (node === undefined || domain === undefined || !isDomain(constraint, pod, node)) continue;
    if (peers.some(({ topologyKey }) => domainOf(node, topologyKey) === undefined)) continue;
    counts.set(domain, (counts.get(domain) ?? 0) + countOn(nodeInfo, matches));
  }
  const lacksDomains = counts.size < (constraint.minDomains ?? 1);
  const least = lacksDomains ? 0 : Math.min(...counts.values());
  const self = selects(withKeys(constraint, pod), pod.metadata.labels) ? 1 : 0;
  return { constraint, counts, least, lacksDomains, matches, self };
}

/** Returns a function that reports whether a constraint of `pod` counts another Pod. */
export function matcherFor(constraint: TopologySpreadConstraint, pod: Pod): (other: Pod) => boolean {
  const selector = withKeys(constraint, pod);
  return ({ metadata }) =>
    metadata.namespace === pod.metadata.namespace && !metadata.deletionTimestamp && selects(selector, metadata.labels);
}

/** Returns the constraints in a Pod's spec. Until 1.37, an empty selector counts no Pod, like a missing one. */
export function ownConstraints(pod: Pod, features: Features): readonly TopologySpreadConstraint[] | undefined {
  const constraints = pod.spec.topologySpreadConstraints;
  if (isAvailable(features, { since: '1.38' })) return constraints;
  return constraints?.map((one) => (isEmpty(withKeys(one, pod)) ? { ...one, labelSelector: undefined } : one));
}

/** Reports whether a selector has no requirements. */
export const isEmpty = ({ matchLabels = {}, matchExpressions = [] }: LabelSelector = {}): boolean =>
  matchExpressions.length + Object.keys(matchLabels).length === 0;

export function countOn({ pods }: NodeInfo, matches: (pod: Pod) => boolean): number {
  let count = 0;
  for (const { pod } of pods.values()) if (matches(pod)) count++;
  return count;
}

/**
 * Reports whether a node counts as a domain. One that the Pod cannot use does not, unless the constraint includes it.
 */
function isDomain(constraint: TopologySpreadConstraint, { spec }: Pod, node: Node): boolean {
  if (constraint.nodeAffinityPolicy !== 'Ignore' && !wantsNode(spec, node)) return false;
  return constraint.nodeTaintsPolicy !== 'Honor' || untolerated(spec, node, ['NoSchedule', 'NoExecute']) === undefined;
}

/**
 * Returns the skew with the Pod on the node and `change` more matching Pods there, or undefined if the node has no
 * domain.
 */
export function skewOn(spread: Spread, { node }: NodeInfo, change = 0): number | undefined {
  const { constraint, counts, least, lacksDomains, self } = spread;
  const domain = domainOf(node, constraint.topologyKey);
  if (domain === undefined) return undefined;
  const own = (counts.get(domain) ?? 0) + change;
  if (change <= 0 || lacksDomains) return own + self - Math.min(least, own);
  return own + self - Math.min(own, ...[...counts].filter(([other]) => other !== domain).map(([, count]) => count));
}
