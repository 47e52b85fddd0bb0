import { type FieldError, fieldRequired } from '../../errors.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind, ONLY_STATUS, statusOf } from '../define-kind.ts';
import { validateConditions } from '../meta/conditions.ts';
import { same } from '../meta/rules.ts';
import {
  paramKindText,
  policyTypes,
  validateAuditAnnotations,
  validatePolicySpec,
  validateValidation,
} from './policy-rules.ts';
import { defaultMatchResources } from './rules.ts';
import { reservingStaticNames, staticNameWarnings } from './static-names.ts';
import { type ValidatingAdmissionPolicy, validatingAdmissionPolicy } from './validating-admission-policy.ts';

/** ValidatingAdmissionPolicy: validations written in CEL. Source: Kubernetes admissionregistration/v1. */
export const validatingAdmissionPolicies = defineKind(validatingAdmissionPolicy, {
  plural: 'validatingadmissionpolicies',
  categories: ['api-extensions'],
  scope: 'Cluster',
  variants: reservingStaticNames(),
  warnings: staticNameWarnings,
  metadataChecks: { onUpdate: ['create'], onStatus: [], finalizersNeedDomain: false },
  olderVersions: { v1alpha1: {}, v1beta1: {} },
  subresources: [
    statusOf(validatingAdmissionPolicy, {
      ...ONLY_STATUS,
      validate: validateStatus,
    }),
  ],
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
    column('Validations', 'Number of validations in the policy.', ({ spec }) => spec.validations?.length ?? 0, {
      type: 'integer',
    }),
    column('ParamKind', "API version and kind of the policy's parameters.", ({ spec }) =>
      paramKindText(spec.paramKind),
    ),
    ageColumn,
  ],
});

function validatePolicy(
  { metadata, spec }: ValidatingAdmissionPolicy,
  old?: ValidatingAdmissionPolicy,
): readonly FieldError[] {
  const { validations = [], auditAnnotations = [] } = spec;
  const stored =
    old !== undefined &&
    same(spec.paramKind, old.spec.paramKind) &&
    same(spec.matchConditions, old.spec.matchConditions);
  const types = policyTypes(spec);
  const errors = [...validatePolicySpec(spec, { matchConditions: !stored, mutates: false })];
  if (validations.length === 0 && auditAnnotations.length === 0) {
    const why = 'validations or auditAnnotations must contain at least one item';
    return [...errors, fieldRequired('spec.validations', why), fieldRequired('spec.auditAnnotations', why)];
  }
  return [
    ...errors,
    ...validations.flatMap((validation, i) => validateValidation(validation, `spec.validations[${i}]`, types)),
    ...validateAuditAnnotations(auditAnnotations, metadata.name ?? '', types),
  ];
}

function validateStatus({ status }: ValidatingAdmissionPolicy): readonly FieldError[] {
  const warnings = status.typeChecking?.expressionWarnings ?? [];
  const field = 'status.typeChecking.expressionWarnings';
  return [
    ...warnings.flatMap(({ warning, fieldRef }, i) => [
      ...(warning === '' ? [fieldRequired(`${field}[${i}].warning`, '')] : []),
      ...(fieldRef.trim() === '' ? [fieldRequired(`${field}[${i}].fieldRef`, '')] : []),
    ]),
    ...validateConditions(status.conditions, 'status.conditions'),
  ];
}
