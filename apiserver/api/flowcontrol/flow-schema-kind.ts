import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind, ONLY_STATUS, statusOf, USER_METADATA } from '../define-kind.ts';
import { goForm } from '../meta/go-form.ts';
import { flowSchema, flowSchemaSpec } from './flow-schema.ts';
import { validateFlowSchema, validateFlowStatus } from './flow-schema-rules.ts';

/**
 * FlowSchema: assigns requests to a priority level. Source: Kubernetes flowcontrol/v1, registry/flowcontrol/flowschema.
 */
export const flowSchemas = defineKind(flowSchema, {
  plural: 'flowschemas',
  scope: 'Cluster',
  metadataChecks: { onUpdate: ['create'], onStatus: [] },
  olderVersions: { v1beta1: {}, v1beta2: {}, v1beta3: {} },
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
    column(
      'PriorityLevel',
      'Priority level to which matching requests are assigned.',
      ({ spec }) => spec.priorityLevelConfiguration.name,
    ),
    column(
      'MatchingPrecedence',
      'Precedence among matching FlowSchemas; the lowest value wins.',
      ({ spec }) => spec.matchingPrecedence,
    ),
    column(
      'DistinguisherMethod',
      'Attribute by which requests are divided into flows.',
      ({ spec }) => spec.distinguisherMethod?.type ?? '<none>',
    ),
    ageColumn,
    column('MissingPL', 'Whether the referenced priority level does not exist.', ({ status }) => {
      return status.conditions?.find(({ type }) => type === 'Dangling')?.status ?? '?';
    }),
  ],
});
