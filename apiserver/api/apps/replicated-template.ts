import { type FieldError, fieldForbidden, fieldInvalid, fieldNotSupported, fieldRequired } from '../../errors.ts';
import { type LabelSelector, labelSelector, type ObjectMeta } from '../../scheme/meta-v1.ts';
import { dns1123Label } from '../../scheme/names.ts';
import type { PodTemplateSpec } from '../core/pod-spec/pod-spec.ts';
import { validatePodTemplate } from '../core/pod-spec/validation.ts';
import { podTemplateWarnings } from '../core/pod-spec/warnings.ts';
import { goForm, inKeyOrder } from '../meta/go-form.ts';
import { selects, validateLabelSelector } from '../meta/label-selector.ts';
import { same } from '../meta/rules.ts';

/** Rules that Deployments, ReplicaSets, DaemonSets and StatefulSets share. Source: Kubernetes apis/apps/validation. */

const isEmpty = ({ matchLabels = {}, matchExpressions = [] }: LabelSelector): boolean =>
  Object.keys(matchLabels).length + matchExpressions.length === 0;

/** Validates that `spec.selector` is set, valid and not empty. `kind`: the name of the kind in the message. */
export function validateWorkloadSelector(selector: LabelSelector | null, kind: string): readonly FieldError[] {
  if (selector === null) return [fieldRequired('spec.selector', '')];
  const errors = [...validateLabelSelector(selector, 'spec.selector')];
  if (isEmpty(selector))
    errors.push(
      fieldInvalid('spec.selector', goForm(selector, labelSelector), `empty selector is invalid for ${kind}`),
    );
  return errors;
}

/** Validates the template of a replicated workload: it matches the selector, always restarts and has no deadline. */
export function validateReplicatedTemplate(
  template: PodTemplateSpec,
  selector: LabelSelector | null,
): readonly FieldError[] {
  if (validateLabelSelector(selector, '').length > 0)
    return [fieldInvalid('spec.selector', goForm(selector, labelSelector), 'invalid label selector')];
  const errors: FieldError[] = [];
  const { labels } = template.metadata;
  // An absent selector matches nothing, and an empty one everything.
  if (selector === null || (!isEmpty(selector) && !selects(selector, labels)))
    errors.push(
      fieldInvalid('spec.template.metadata.labels', inKeyOrder(labels), '`selector` does not match template `labels`'),
    );
  return [...errors, ...validatePodTemplate(template, 'spec.template'), ...validateRestarts(template, 'ReplicaSet')];
}

/** Validates that replicated Pods always restart and have no deadline. `kind`: the name of the kind in the message. */
export function validateRestarts(template: PodTemplateSpec, kind: string): readonly FieldError[] {
  const errors: FieldError[] = [];
  const { restartPolicy, activeDeadlineSeconds } = template.spec;
  if (restartPolicy !== 'Always')
    errors.push(fieldNotSupported('spec.template.spec.restartPolicy', restartPolicy ?? '', ['Always']));
  if (activeDeadlineSeconds !== undefined) {
    const why = `activeDeadlineSeconds in ${kind} is not Supported`;
    errors.push(fieldForbidden('spec.template.spec.activeDeadlineSeconds', why));
  }
  return errors;
}

/** The name is used for Pods and their host names. */
export function podNameWarnings({ name = '' }: ObjectMeta): readonly string[] {
  const problems = dns1123Label(name);
  if (problems.length === 0) return [];
  return [
    `metadata.name: this is used in Pod names and hostnames, which can result in surprising behavior; a DNS label is recommended: [${problems.join(' ')}]`,
  ];
}

/** Returns the warnings for a template if the spec has changed. */
export const changedTemplateWarnings = <S extends { readonly template: PodTemplateSpec }>(
  next: S,
  old: S | undefined,
): readonly string[] =>
  old !== undefined && same(next, old) ? [] : podTemplateWarnings(next.template, old?.template, 'spec.template');
