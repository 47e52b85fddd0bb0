import { fieldInvalid } from '../../errors.ts';
import { goForm } from '../meta/go-form.ts';
import { same } from '../meta/rules.ts';
import type { PodSpec } from './pod-spec/pod-spec.ts';
import type { NodeAffinity } from './pod-spec/scheduling.ts';
import type { Errors } from './pod-spec/text-rules.ts';
import { type NodeSelectorTerm, nodeSelectorTerm } from './selectors.ts';

/**
 * While a Pod has scheduling gates, its node selection may be narrowed. Copies the old selection into `next`, so that
 * any other change can be detected. Source: Kubernetes ValidatePodUpdate.
 */
export function validateGatedChange(next: PodSpec, old: PodSpec): Errors {
  const errors = [...validateNodeSelector(next, old), ...validateNodeAffinity(next.affinity?.nodeAffinity, old)];
  if (old.nodeSelector === undefined) delete next.nodeSelector;
  else next.nodeSelector = old.nodeSelector;
  const { nodeAffinity: _, ...others } = next.affinity ?? {};
  const before = old.affinity?.nodeAffinity;
  if (before !== undefined) next.affinity = { ...others, nodeAffinity: before };
  else if (next.affinity !== undefined) next.affinity = others;
  if (old.affinity === undefined && Object.keys(others).length === 0) delete next.affinity;
  return errors;
}

function validateNodeSelector({ nodeSelector: next = {} }: PodSpec, { nodeSelector: old = {} }: PodSpec): Errors {
  const why = 'only additions to spec.nodeSelector are allowed (no mutations or deletions)';
  return Object.entries(old).every(([key, value]) => next[key] === value)
    ? []
    : [fieldInvalid('spec.nodeSelector', next, why)];
}

function validateNodeAffinity(next: NodeAffinity | undefined, old: PodSpec): Errors {
  const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution';
  const field = `spec.affinity.nodeAffinity.${REQUIRED}.nodeSelectorTerms`;
  const before = old.affinity?.nodeAffinity?.[REQUIRED]?.nodeSelectorTerms ?? [];
  const after = next?.[REQUIRED]?.nodeSelectorTerms ?? [];
  const shown = (term: NodeSelectorTerm) => goForm(term, nodeSelectorTerm);
  if (before.length > 0 && before.length !== after.length)
    return [
      fieldInvalid(
        field,
        after.length === 0 ? null : after.map(shown),
        'no additions/deletions to non-empty NodeSelectorTerms list are allowed',
      ),
    ];
  return before.flatMap((term, i) => {
    const now = after[i] ?? {};
    const why = 'only additions are allowed (no mutations or deletions)';
    return hasOnlyAdditions(now, term) ? [] : [fieldInvalid(`${field}[${i}]`, shown(now), why)];
  });
}

function hasOnlyAdditions(next: NodeSelectorTerm, old: NodeSelectorTerm): boolean {
  const parts = ['matchExpressions', 'matchFields'] as const;
  const isEmpty = (term: NodeSelectorTerm): boolean => parts.every((part) => (term[part] ?? []).length === 0);
  if (isEmpty(old)) return isEmpty(next);
  return parts.every((part) => {
    const before = old[part] ?? [];
    return same((next[part] ?? []).slice(0, before.length), before);
  });
}
