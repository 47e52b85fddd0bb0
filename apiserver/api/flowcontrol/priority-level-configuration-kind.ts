import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind, ONLY_STATUS, statusOf, USER_METADATA } from '../define-kind.ts';
import { goForm } from '../meta/go-form.ts';
import { priorityLevelV1beta2, priorityLevelV1beta3 } from '../stored-versions/flowcontrol.ts';
import { validateFlowStatus } from './flow-schema-rules.ts';
import { priorityLevelConfiguration, priorityLevelConfigurationSpec } from './priority-level-configuration.ts';
import { defaultPriorityLevel, validatePriorityLevel } from './priority-level-rules.ts';

/**
 * PriorityLevelConfiguration: the concurrency limit and queues of a priority level. Source: Kubernetes flowcontrol/v1.
 */
export const priorityLevelConfigurations = defineKind(priorityLevelConfiguration, {
  plural: 'prioritylevelconfigurations',
  scope: 'Cluster',
  metadataChecks: { onUpdate: ['create'], onStatus: [] },
  olderVersions: { v1beta1: priorityLevelV1beta2, v1beta2: priorityLevelV1beta2, v1beta3: priorityLevelV1beta3 },
  subresources: [
    statusOf(priorityLevelConfiguration, {
      ...ONLY_STATUS,
      keepMetadata: [...USER_METADATA, 'generateName', 'deletionGracePeriodSeconds', 'uid'],
      validate: ({ status }) => validateFlowStatus(status),
    }),
  ],
  generationOf: ({ spec }) => spec,
  defaults: ({ spec }) => defaultPriorityLevel(spec),
  validate: (level) => validatePriorityLevel(level, () => goForm(level.spec, priorityLevelConfigurationSpec)),
  columns: [
    nameColumn,
    column('Type', 'Type of the priority level: Limited or Exempt.', ({ spec }) => spec.type),
    column(
      'NominalConcurrencyShares',
      "Shares of the server's concurrency limit that the level receives.",
      ({ spec }) => {
        return spec.limited === undefined ? '<none>' : (spec.limited.nominalConcurrencyShares ?? 0);
      },
    ),
    column(
      'Queues',
      'Number of queues at the level.',
      ({ spec }) => spec.limited?.limitResponse.queuing?.queues ?? '<none>',
    ),
    column('HandSize', 'Number of queues that each flow is assigned.', ({ spec }) => {
      return spec.limited?.limitResponse.queuing?.handSize ?? '<none>';
    }),
    column('QueueLengthLimit', 'Maximum number of requests waiting in each queue.', ({ spec }) => {
      return spec.limited?.limitResponse.queuing?.queueLengthLimit ?? '<none>';
    }),
    ageColumn,
  ],
});
