import { type FieldError, fieldRequired } from '../../errors.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind } from '../define-kind.ts';
import { same } from '../meta/rules.ts';
import { type MutatingAdmissionPolicy, mutatingAdmissionPolicy } from './mutating-admission-policy.ts';
import { paramKindText, policyTypes, validateMutation, validatePolicySpec } from './policy-rules.ts';
import { defaultMatchResources, oneOf, REINVOCATION_POLICIES } from './rules.ts';
import { reservingStaticNames, staticNameWarnings } from './static-names.ts';

/** MutatingAdmissionPolicy: mutations written in CEL. Source: Kubernetes admissionregistration/v1. */
export const mutatingAdmissionPolicies = defineKind(mutatingAdmissionPolicy, {
  plural: 'mutatingadmissionpolicies',
  categories: ['api-extensions'],
  scope: 'Cluster',
  variants: reservingStaticNames(),
  warnings: staticNameWarnings,
  availability: { since: '1.36' },
  metadataChecks: { onUpdate: ['create'], onStatus: [], finalizersNeedDomain: false },
  olderVersions: { v1alpha1: {}, v1beta1: {} },
  generationOf: ({ spec }) => spec,
  defaults: ({ spec }) => {
    spec.failurePolicy ??= 'Fail';
    defaultMatchResources(spec.matchConstraints);
  },
  validate: (policy) => validatePolicy(policy),
  validateUpdate: validatePolicy,
  strategy: { allowUnconditionalUpdate: false },
  columns: [
    nameColumn,
    column('Mutations', 'Number of mutations in the policy.', ({ spec }) => spec.mutations?.length ?? 0, {
      type: 'integer',
    }),
    column('ParamKind', "API version and kind of the policy's parameters.", ({ spec }) =>
      paramKindText(spec.paramKind),
    ),
    ageColumn,
  ],
});

function validatePolicy({ spec }: MutatingAdmissionPolicy, old?: MutatingAdmissionPolicy): readonly FieldError[] {
  const { mutations = [], reinvocationPolicy = '' } = spec;
  const stored =
    old !== undefined &&
    same(spec.paramKind, old.spec.paramKind) &&
    same(spec.matchConditions, old.spec.matchConditions);
  const types = policyTypes(spec, { patches: true });
  return [
    ...validatePolicySpec(spec, { matchConditions: !stored, mutates: true }),
    ...(mutations.length === 0 ? [fieldRequired('spec.mutations', 'mutations must contain at least one item')] : []),
    ...mutations.flatMap((mutation, i) => validateMutation(mutation, `spec.mutations[${i}]`, types)),
    ...(reinvocationPolicy === ''
      ? [fieldRequired('spec.reinvocationPolicy', '')]
      : oneOf(reinvocationPolicy, REINVOCATION_POLICIES, 'spec.reinvocationPolicy')),
  ];
}
