import type { Node, Taint } from '../../apiserver/api/core/node.ts';
import type { PodSpec } from '../../apiserver/api/core/pod-spec/pod-spec.ts';
import type { Toleration } from '../../apiserver/api/core/pod-spec/scheduling.ts';
import type { NodeSelector, NodeSelectorRequirement, NodeSelectorTerm } from '../../apiserver/api/core/selectors.ts';

/** Matches Pods against node selectors, affinities and taints. Source: component-helpers scheduling/corev1. */

/** Reports whether a node matches the node selector and the required node affinity. */
export function wantsNode({ nodeSelector = {}, affinity }: PodSpec, node: Node): boolean {
  const labels = node.metadata.labels ?? {};
  if (!Object.entries(nodeSelector).every(([key, value]) => labels[key] === value)) return false;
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
      return value !== undefined && values.includes(value);
    case 'NotIn':
      return value === undefined || !values.includes(value);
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
  (tolerations ?? []).some((toleration) => {
    const { key = '', operator = 'Equal', value = '', effect = '' } = toleration;
    if (effect !== '' && effect !== taint.effect) return false;
    if (key !== '' && key !== taint.key) return false;
    return operator === 'Exists' || (key !== '' && value === (taint.value ?? ''));
  });

/** Returns the first taint with one of the effects that the Pod does not tolerate. */
export const untolerated = ({ tolerations }: PodSpec, { spec }: Node, effects: readonly string[]): Taint | undefined =>
  spec.taints?.find((taint) => effects.includes(taint.effect) && !tolerates(tolerations, taint));
