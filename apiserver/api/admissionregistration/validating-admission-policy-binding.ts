import { type FieldError, fieldDuplicate, fieldInvalid, fieldRequired } from '../../errors.ts';
import { repeats } from '../../scheme/lists.ts';
import { objectMeta } from '../../scheme/meta-v1.ts';
import { type Infer, kind, list, message, shape, text } from '../../scheme/shapes.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind } from '../define-kind.ts';
import { matchResources, paramRef } from './match-resources.ts';
import { paramRefText, validateBindingSpec } from './policy-rules.ts';
import { defaultMatchResources, oneOf } from './rules.ts';

export const validatingAdmissionPolicyBindingSpec = shape(
  'io.k8s.api.admissionregistration.v1.ValidatingAdmissionPolicyBindingSpec',
  'Where a policy holds, and with what parameters.',
  {
    policyName: text(1, 'Name of the policy.', { required: true, omitted: true }),
    paramRef: message(2, paramRef, 'Which object holds the parameters.', { optional: true }),
    matchResources: message(3, matchResources, 'Narrows down which requests are looked at.', { optional: true }),
    validationActions: list(4, 'string', 'What happens to requests that fail: Deny, Warn, Audit.', {
      required: true,
      omitted: true,
      enum: ['Audit', 'Deny', 'Warn'],
      listType: 'set',
    }),
  },
);
export type ValidatingAdmissionPolicyBindingSpec = Infer<typeof validatingAdmissionPolicyBindingSpec>;

export const validatingAdmissionPolicyBinding = kind(
  'io.k8s.api.admissionregistration.v1.ValidatingAdmissionPolicyBinding',
  { group: 'admissionregistration.k8s.io', version: 'v1', kind: 'ValidatingAdmissionPolicyBinding' },
  'Puts a ValidatingAdmissionPolicy into force.',
  {
    metadata: message(1, objectMeta, 'Name, labels and the rest of what every object has.'),
    spec: message(2, validatingAdmissionPolicyBindingSpec, 'What is wanted.', { required: true }),
  },
);
export type ValidatingAdmissionPolicyBinding = Infer<typeof validatingAdmissionPolicyBinding>;

/**
 * ValidatingAdmissionPolicyBinding: where a policy is in force, and with which parameters. Source: Kubernetes
 * admissionregistration/v1.
 */
export const validatingAdmissionPolicyBindings = defineKind(validatingAdmissionPolicyBinding, {
  plural: 'validatingadmissionpolicybindings',
  categories: ['api-extensions'],
  scope: 'Cluster',
  generationOf: ({ spec }) => spec,
  defaults: ({ spec }) => defaultMatchResources(spec.matchResources),
  validate: ({ spec }) => [...validateBindingSpec(spec), ...validateActions(spec.validationActions ?? [])],
  strategy: { allowUnconditionalUpdate: false },
  columns: [
    nameColumn,
    column('PolicyName', 'The policy that is bound.', ({ spec }) => spec.policyName ?? ''),
    column('ParamRef', 'The objects that hold the parameters.', ({ spec }) => paramRefText(spec.paramRef)),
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
