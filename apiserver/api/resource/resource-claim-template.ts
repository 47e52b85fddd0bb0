import type { FieldError } from '../../errors.ts';
import { objectMeta } from '../../scheme/meta-v1.ts';
import { validateTemplateMetadata } from '../../scheme/metadata.ts';
import { type Infer, kind, message, shape } from '../../scheme/shapes.ts';
import { ageColumn, nameColumn } from '../columns.ts';
import { defineKind } from '../define-kind.ts';
import { immutable } from '../meta/rules.ts';
import { defaultClaim, validateClaimSpec } from './claim-rules.ts';
import { resourceClaimSpec } from './resource-claim.ts';

export const resourceClaimTemplateSpec = shape(
  'io.k8s.api.resource.v1.ResourceClaimTemplateSpec',
  'The claims that are made.',
  {
    metadata: message(1, objectMeta, 'Name, labels and the rest of what every object has.'),
    spec: message(2, resourceClaimSpec, 'What is wanted.', { required: true }),
  },
);
export type ResourceClaimTemplateSpec = Infer<typeof resourceClaimTemplateSpec>;

export const resourceClaimTemplate = kind(
  'io.k8s.api.resource.v1.ResourceClaimTemplate',
  { group: 'resource.k8s.io', version: 'v1', kind: 'ResourceClaimTemplate' },
  'Claims on devices that are made for each Pod.',
  {
    metadata: message(1, objectMeta, 'Name, labels and the rest of what every object has.'),
    spec: message(2, resourceClaimTemplateSpec, 'What is wanted.', { required: true }),
  },
);
export type ResourceClaimTemplate = Infer<typeof resourceClaimTemplate>;

/**
 * ResourceClaimTemplate: claims that are made for each Pod. Source: Kubernetes resource/v1,
 * registry/resource/resourceclaimtemplate.
 */
export const resourceClaimTemplates = defineKind(resourceClaimTemplate, {
  plural: 'resourceclaimtemplates',
  scope: 'Namespaced',
  strategy: { returnsDeleted: true },
  defaults: ({ spec }) => defaultClaim(spec.spec),
  validate: validateTemplate,
  validateUpdate: (next, old) => [
    ...validateTemplate(next),
    ...immutable(next.spec, old.spec, 'spec', resourceClaimTemplateSpec),
  ],
  columns: [nameColumn, ageColumn],
});

function validateTemplate({ spec: { metadata, spec } }: ResourceClaimTemplate): readonly FieldError[] {
  return [...validateTemplateMetadata(metadata, 'spec.metadata'), ...validateClaimSpec(spec, 'spec.spec')];
}
