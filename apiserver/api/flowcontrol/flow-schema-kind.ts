import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind, ONLY_STATUS, statusOf, USER_METADATA } from '../define-kind.ts';
import { goForm } from '../meta/go-form.ts';
import { flowSchema, flowSchemaSpec } from './flow-schema.ts';
import { validateFlowSchema, validateFlowStatus } from './flow-schema-rules.ts';

/**
 * FlowSchema: which requests share a priority level. Source: Kubernetes flowcontrol/v1,
 * registry/flowcontrol/flowschema.
 */
export const flowSchemas = defineKind(flowSchema, {
  plural: 'flowschemas',
  scope: 'Cluster',
  subresources: [
    statusOf(flowSchema, {
      ...ONLY_STATUS,
      keepMetadata: [...USER_METADATA, 'generateName', 'deletionGracePeriodSeconds', 'uid'],
      validate: ({ status }) => validateFlowStatus(status),
    }),
  ],
  generationOf: ({ spec }) => spec,
  defaults: ({ spec }) => {
    if (spec.matchingPrecedence === 0) spec.matchingPrecedence = 1000;
  },
  validate: (schema) => validateFlowSchema(schema, () => goForm(schema.spec, flowSchemaSpec)),
  columns: [
    nameColumn,
    column('PriorityLevel', 'The level its requests have.', ({ spec }) => spec.priorityLevelConfiguration.name),
    column('MatchingPrecedence', 'The smallest one that matches is taken.', ({ spec }) => spec.matchingPrecedence),
    column('DistinguisherMethod', 'What makes a flow.', ({ spec }) => spec.distinguisherMethod?.type ?? '<none>'),
    ageColumn,
    column('MissingPL', 'Whether its priority level is missing.', ({ status }) => {
      return status.conditions?.find(({ type }) => type === 'Dangling')?.status ?? '?';
    }),
  ],
});
