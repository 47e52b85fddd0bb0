import type { Node, Taint } from '../../apiserver/api/core/node.ts';
import type { PodSpec } from '../../apiserver/api/core/pod-spec/pod-spec.ts';
import type { Toleration } from '../../apiserver/api/core/pod-spec/scheduling.ts';
import type { NodeSelector, NodeSelectorRequirement, NodeSelectorTerm } from '../../apiserver/api/core/selectors.ts';
import { hasLabels } from '../../apiserver/api/meta/label-selector.ts';
import { groupBy, isAmong } from '../../apiserver/scheme/lists.ts';
import { memoize, SHORT_LIST } from '../lookups.ts';

/** Matches Pods against node selectors, affinities and taints. Source: component-helpers scheduling/corev1. */

/** Reports whether a node matches the node selector and the required node affinity. */
export function wantsNode({ nodeSelector, affinity }: PodSpec, node: Node): boolean {
  if (!hasLabels(node.metadata.labels, nodeSelector)) return false;
  const required = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  return fitsSelector(required, node);
}

/** Returns the node to which a required affinity confines a Pod by name, as for the Pods of a DaemonSet. */
export function onlyNodeOf({ affinity }: PodSpec): string | undefined {
  const [term, other] = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [];
  const field = term?.matchFields?.find(({ key, operator }) => key === 'metadata.name' && operator === 'In');
  return other === undefined && field?.values?.length === 1 ? field.values[0] : undefined;
}

/** Reports whether a node matches a selector. Without a selector, every node does. */
export const fitsSelector = (selector: NodeSelector | undefined, node: Node): boolean =>
  selector === undefined || (selector.nodeSelectorTerms ?? []).some((term) => fitsTerm(term, node));

/** A term without conditions fits no node. */
export function fitsTerm({ matchExpressions = [], matchFields = [] }: NodeSelectorTerm, { metadata }: Node): boolean {
  if (matchExpressions.length + matchFields.length === 0) return false;
  return (
    matchExpressions.every((condition) => holds(condition, metadata.labels?.[condition.key])) &&
    matchFields.every((condition) => holds(condition, condition.key === 'metadata.name' ? metadata.name : undefined))
  );
}

function holds({ operator, values = [] }: NodeSelectorRequirement, value: string | undefined): boolean {
  switch (operator) {
    case 'In':
      return value !== undefined && isAmong(values, value);
    case 'NotIn':
      return value === undefined || !isAmong(values, value);
    case 'Exists':
      return value !== undefined;
    case 'DoesNotExist':
      return value === undefined;
    case 'Gt':
      return integerOf(value) > integerOf(values[0]);
    case 'Lt':
      return integerOf(value) < integerOf(values[0]);
    default:
      return false;
  }
}

const integerOf = (text = ''): number => (/^[+-]?\d+$/.test(text) ? Number(text) : Number.NaN);

export const tolerates = (tolerations: readonly Toleration[] | undefined, taint: Taint): boolean =>
  findToleration(tolerations ?? [], taint) !== undefined;

/** Returns the first toleration that matches a taint. */
export function findToleration(tolerations: readonly Toleration[], taint: Taint): Toleration | undefined {
  const matches = ({ key = '', operator = 'Equal', value = '', effect = '' }: Toleration): boolean => {
    if (effect !== '' && effect !== taint.effect) return false;
    if (key !== '' && key !== taint.key) return false;
    return operator === 'Exists' || value === (taint.value ?? '');
  };
  if (tolerations.length <= SHORT_LIST) return tolerations.find(matches);
  const firstWith = (key: string): number =>
    entriesByKey(tolerations)
      .get(key)
      ?.find(([, one]) => matches(one))?.[0] ?? tolerations.length;
  return tolerations[Math.min(firstWith(''), firstWith(taint.key))];
}

const entriesByKey = memoize((all: readonly Toleration[]) => groupBy([...all.entries()], ([, { key = '' }]) => key));

/** Returns the first taint with one of the effects that the Pod does not tolerate. */
export const untolerated = ({ tolerations }: PodSpec, { spec }: Node, effects: readonly string[]): Taint | undefined =>
  spec.taints?.find((taint) => effects.includes(taint.effect) && !tolerates(tolerations, taint));
