import { objectMeta } from '../../scheme/meta-v1.ts';
import { type Infer, kind, message, shape, text } from '../../scheme/shapes.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind } from '../define-kind.ts';
import { matchResources, paramRef } from './match-resources.ts';
import { mutableOperations, paramRefText, validateBindingSpec } from './policy-rules.ts';
import { defaultMatchResources } from './rules.ts';
import { reservingStaticNames, staticNameWarnings } from './static-names.ts';

export const mutatingAdmissionPolicyBindingSpec = shape(
  'io.k8s.api.admissionregistration.v1.MutatingAdmissionPolicyBindingSpec',
  'Specifies the policy to bind, its parameters and the requests that it applies to.',
  {
    policyName: text(
      1,
      'Name of the MutatingAdmissionPolicy to bind. The binding has no effect while the policy does not exist.',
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
  },
);

export const mutatingAdmissionPolicyBinding = kind(
  'io.k8s.api.admissionregistration.v1.MutatingAdmissionPolicyBinding',
  { group: 'admissionregistration.k8s.io', version: 'v1', kind: 'MutatingAdmissionPolicyBinding' },
  'MutatingAdmissionPolicyBinding activates a MutatingAdmissionPolicy for a set of requests and ' +
    'supplies its parameters.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.'),
    spec: message(2, mutatingAdmissionPolicyBindingSpec, 'Desired state of the MutatingAdmissionPolicyBinding.'),
  },
);
export type MutatingAdmissionPolicyBinding = Infer<typeof mutatingAdmissionPolicyBinding>;

/**
 * MutatingAdmissionPolicyBinding: the scope and the parameters of a policy. Source: Kubernetes
 * admissionregistration/v1.
 */
export const mutatingAdmissionPolicyBindings = defineKind(mutatingAdmissionPolicyBinding, {
  plural: 'mutatingadmissionpolicybindings',
  categories: ['api-extensions'],
  scope: 'Cluster',
  variants: reservingStaticNames(),
  warnings: staticNameWarnings,
  availability: { since: '1.36' },
  metadataChecks: { onUpdate: ['create'], onStatus: [], finalizersNeedDomain: false },
  olderVersions: { v1alpha1: {}, v1beta1: {} },
  generationOf: ({ spec }) => spec,
  defaults: ({ spec }) => defaultMatchResources(spec.matchResources),
  validate: ({ spec }) => [
    ...validateBindingSpec(spec),
    ...mutableOperations(spec.matchResources, 'spec.matchResources'),
  ],
  strategy: { allowUnconditionalUpdate: false },
  columns: [
    nameColumn,
    column('PolicyName', 'Name of the bound policy.', ({ spec }) => spec.policyName ?? ''),
    column('ParamRef', 'Reference to the parameter objects.', ({ spec }) => paramRefText(spec.paramRef)),
    ageColumn,
  ],
});
