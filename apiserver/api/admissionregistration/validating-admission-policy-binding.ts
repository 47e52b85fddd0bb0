import { type FieldError, fieldDuplicate, fieldInvalid, fieldRequired } from '../../errors.ts';
import { repeats } from '../../scheme/lists.ts';
import { objectMeta } from '../../scheme/meta-v1.ts';
import { type Infer, kind, list, message, shape, text } from '../../scheme/shapes.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind } from '../define-kind.ts';
import { matchResources, paramRef } from './match-resources.ts';
import { paramRefText, validateBindingSpec } from './policy-rules.ts';
import { defaultMatchResources, oneOf } from './rules.ts';
import { reservingStaticNames, staticNameWarnings } from './static-names.ts';

export const validatingAdmissionPolicyBindingSpec = shape(
  'io.k8s.api.admissionregistration.v1.ValidatingAdmissionPolicyBindingSpec',
  'Specifies the policy to bind, its parameters and the requests that it applies to.',
  {
    policyName: text(
      1,
      'Name of the ValidatingAdmissionPolicy to bind. The binding has no effect while the policy does not exist.',
      { required: true, omitted: true },
    ),
    paramRef: message(
      2,
      paramRef,
      'Objects to pass to the policy as `params`. Ignored if the policy has no `paramKind`.',
      { optional: true },
    ),
    matchResources: message(
      3,
      matchResources,
      "Further restricts the requests that the policy's `matchConstraints` select. " +
        'If unset, the binding applies to all of them.',
      { optional: true },
    ),
    validationActions: list(
      4,
      'string',
      'Actions for a failed validation: Deny rejects the request, Warn returns a warning, Audit annotates the ' +
        'audit event. Deny and Warn cannot be combined.',
      { required: true, omitted: true, enum: ['Audit', 'Deny', 'Warn'], listType: 'set' },
    ),
  },
);

export const validatingAdmissionPolicyBinding = kind(
  'io.k8s.api.admissionregistration.v1.ValidatingAdmissionPolicyBinding',
  { group: 'admissionregistration.k8s.io', version: 'v1', kind: 'ValidatingAdmissionPolicyBinding' },
  'ValidatingAdmissionPolicyBinding activates a ValidatingAdmissionPolicy for a set of requests and ' +
    'supplies its parameters.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.'),
    spec: message(2, validatingAdmissionPolicyBindingSpec, 'Desired state of the ValidatingAdmissionPolicyBinding.', {
      required: true,
    }),
  },
);
export type ValidatingAdmissionPolicyBinding = Infer<typeof validatingAdmissionPolicyBinding>;

/**
 * ValidatingAdmissionPolicyBinding: the scope and the parameters of a policy. Source: Kubernetes
 * admissionregistration/v1.
 */
export const validatingAdmissionPolicyBindings = defineKind(validatingAdmissionPolicyBinding, {
  plural: 'validatingadmissionpolicybindings',
  categories: ['api-extensions'],
  scope: 'Cluster',
  variants: reservingStaticNames(),
  warnings: staticNameWarnings,
  metadataChecks: { onUpdate: ['create'], onStatus: [], finalizersNeedDomain: false },
  olderVersions: { v1alpha1: {}, v1beta1: {} },
  undelete: { wave: 'last' },
  generationOf: ({ spec }) => spec,
  defaults: ({ spec }) => defaultMatchResources(spec.matchResources),
  validate: ({ spec }) => [...validateBindingSpec(spec), ...validateActions(spec.validationActions ?? [])],
  strategy: { allowUnconditionalUpdate: false },
  columns: [
    nameColumn,
    column('PolicyName', 'Name of the bound policy.', ({ spec }) => spec.policyName ?? ''),
    column('ParamRef', 'Reference to the parameter objects.', ({ spec }) => paramRefText(spec.paramRef)),
    ageColumn,
  ],
});

const ACTIONS = ['Audit', 'Deny', 'Warn'];

function validateActions(actions: readonly string[]): readonly FieldError[] {
  const field = 'spec.validationActions';
  const isRepeated = repeats(actions);
  const errors = actions.flatMap((action, i) => [
    ...oneOf(action, ACTIONS, `${field}[${i}]`),
    ...(isRepeated[i] ? [fieldDuplicate(`${field}[${i}]`, action)] : []),
  ]);
  if (actions.includes('Deny') && actions.includes('Warn')) {
    const why =
      'must not contain both Deny and Warn (repeating the same validation failure information in the API response and headers serves no purpose)';
    errors.push(fieldInvalid(field, actions, why));
  }
  if (actions.length === 0) errors.push(fieldRequired(field, 'at least one validation action is required'));
  return errors;
}
