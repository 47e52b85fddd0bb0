import { type FieldError, fieldForbidden, fieldInvalid, fieldNotSupported, fieldRequired } from '../../errors.ts';
import { labelSelector, objectMeta } from '../../scheme/meta-v1.ts';
import {
  bool,
  type Infer,
  int32,
  int64,
  intOrString,
  kind,
  list,
  message,
  shape,
  text,
  time,
} from '../../scheme/shapes.ts';
import { scaleOf } from '../autoscaling/scale.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { setPodTemplateDefaults } from '../core/pod-spec/defaults.ts';
import { podTemplateSpec } from '../core/pod-spec/pod-spec.ts';
import { containerColumns } from '../core/pod-spec/printing.ts';
import { defineKind, statusOf } from '../define-kind.ts';
import { goForm } from '../meta/go-form.ts';
import { selectorText } from '../meta/label-selector.ts';
import { atMostAll, countOrPercent, immutable, nonNegative, sizeOf } from '../meta/rules.ts';
import { deploymentScheduling } from '../scheduling/pod-groups.ts';
import {
  changedTemplateWarnings,
  podNameWarnings,
  validateReplicatedTemplate,
  validateWorkloadSelector,
} from './replicated-template.ts';
import { notDecremented, validateStatusCounts } from './status-counts.ts';

export const rollingUpdateDeployment = shape(
  'io.k8s.api.apps.v1.RollingUpdateDeployment',
  'Limits on how far the number of Pods may deviate from `replicas` during a rolling update.',
  {
    maxUnavailable: intOrString(
      1,
      'Maximum number of unavailable Pods during an update. ' +
        'A number or a percentage of `replicas`, rounded down; default 25%. Cannot be 0 if `maxSurge` is 0.',
      { optional: true },
    ),
    maxSurge: intOrString(
      2,
      'Maximum number of Pods above `replicas` during an update. A number or a percentage, rounded up; default 25%.',
      { optional: true },
    ),
  },
);
export type RollingUpdateDeployment = Infer<typeof rollingUpdateDeployment>;

export const deploymentStrategy = shape(
  'io.k8s.api.apps.v1.DeploymentStrategy',
  'Selects between rolling and all-at-once updates of a Deployment.',
  {
    type: text(
      1,
      'Update strategy: RollingUpdate replaces Pods gradually, Recreate deletes all old Pods first. ' +
        'Defaults to RollingUpdate.',
      { enum: ['Recreate', 'RollingUpdate'] },
    ),
    rollingUpdate: message(
      2,
      rollingUpdateDeployment,
      'Parameters of the rolling update. Applies only when `type` is RollingUpdate.',
      { optional: true },
    ),
  },
);
export type DeploymentStrategy = Infer<typeof deploymentStrategy>;

export const deploymentSpec = shape('io.k8s.api.apps.v1.DeploymentSpec', 'Desired state of a Deployment.', {
  replicas: int32(1, 'Desired number of Pods. Defaults to 1.', { optional: true }),
  selector: message(
    2,
    labelSelector,
    'Label selector for the Pods that the Deployment manages. Must match the labels of the Pod template. Immutable.',
    { required: true, optional: true },
  ),
  template: message(3, podTemplateSpec, 'Template of the Pods to create. Its `restartPolicy` must be Always.', {
    required: true,
  }),
  strategy: message(4, deploymentStrategy, 'Strategy for replacing Pods when the Pod template changes.', {
    retainKeys: true,
  }),
  minReadySeconds: int32(
    5,
    'Number of seconds a new Pod must stay ready before it counts as available. Defaults to 0.',
  ),
  revisionHistoryLimit: int32(6, 'Number of old ReplicaSets to keep for rollbacks. Defaults to 10.', {
    optional: true,
  }),
  paused: bool(7, 'Whether rollouts are paused. While true, changes to the Pod template are not rolled out.'),
  progressDeadlineSeconds: int32(
    9,
    'Number of seconds a rollout may go without progress before it is reported as failed. ' +
      'Must exceed `minReadySeconds`; defaults to 600.',
    { optional: true },
  ),
  scheduling: message(
    10,
    deploymentScheduling,
    'Scheduling of the Pods as a group. Alpha; dropped unless already in use.',
    { optional: true, since: '1.38', gate: 'WorkloadWithDeployment' },
  ),
});
export type DeploymentSpec = Infer<typeof deploymentSpec>;

export const deploymentCondition = shape(
  'io.k8s.api.apps.v1.DeploymentCondition',
  'Describes one aspect of the current state of a Deployment.',
  {
    type: text(1, 'Type of the condition: Available, Progressing or ReplicaFailure.', { required: true }),
    status: text(2, 'Status of the condition: True, False or Unknown.', { required: true }),
    lastUpdateTime: time(6, 'Time at which the condition was last updated.'),
    lastTransitionTime: time(7, "Time at which the condition's status last changed."),
    reason: text(4, 'Machine-readable reason for the last transition, in CamelCase.'),
    message: text(5, 'Human-readable details about the last transition.'),
  },
);
export type DeploymentCondition = Infer<typeof deploymentCondition>;

export const deploymentStatus = shape('io.k8s.api.apps.v1.DeploymentStatus', 'Observed state of a Deployment.', {
  observedGeneration: int64(1, 'Most recent `metadata.generation` that the controller has processed.'),
  replicas: int32(2, 'Number of Pods that the Deployment manages, excluding terminating Pods.'),
  updatedReplicas: int32(3, 'Number of Pods that run the current Pod template.'),
  readyReplicas: int32(7, 'Number of Pods whose Ready condition is true.'),
  availableReplicas: int32(4, 'Number of Pods that have been ready for at least `minReadySeconds`.'),
  unavailableReplicas: int32(
    5,
    'Number of additional Pods that must become available for the Deployment to reach full capacity.',
  ),
  terminatingReplicas: int32(
    9,
    'Number of Pods that are being deleted but have not yet reached the Succeeded or Failed phase.',
    { optional: true, gate: 'DeploymentReplicaSetTerminatingReplicas' },
  ),
  conditions: list(6, deploymentCondition, 'Current conditions of the Deployment, at most one of each type.', {
    listType: 'map',
    listMapKeys: ['type'],
    merge: 'type',
  }),
  collisionCount: int32(
    8,
    'Number of template hash collisions so far. The controller mixes it into the hash to get a unique name.',
    { optional: true },
  ),
});
export type DeploymentStatus = Infer<typeof deploymentStatus>;

export const deployment = kind(
  'io.k8s.api.apps.v1.Deployment',
  { group: 'apps', version: 'v1', kind: 'Deployment' },
  'Deployment keeps a set of identical Pods running and rolls out changes to their template through ReplicaSets.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.'),
    spec: message(2, deploymentSpec, 'Desired state of the Deployment.'),
    status: message(3, deploymentStatus, 'Last observed state of the Deployment. Read-only; set by the system.'),
  },
);
export type Deployment = Infer<typeof deployment>;

/** Deployment. Source: Kubernetes apps/v1, registry/apps/deployment. */
export const deployments = defineKind(deployment, {
  plural: 'deployments',
  shortNames: ['deploy'],
  categories: ['all'],
  scope: 'Namespaced',
  olderVersions: { v1beta2: {} },
  subresources: [
    scaleOf(deployment, {
      replicas: ({ spec }) => spec.replicas,
      setReplicas: ({ spec }, replicas) => {
        spec.replicas = replicas;
      },
      observed: ({ status }) => status.replicas,
      selector: ({ spec }) => selectorText(spec.selector),
    }),
    statusOf(deployment, { keepMetadata: ['labels'], validate: validateStatusUpdate }),
  ],
  // Annotations are copied to the ReplicaSets, so changing them increments the generation.
  generationOf: ({ spec, metadata }) => [spec, metadata.annotations ?? null],
  defaults: setDeploymentDefaults,
  validate: validateDeployment,
  validateUpdate: (next, old) => [
    ...validateDeployment(next),
    ...immutable(next.spec.selector, old.spec.selector, 'spec.selector', labelSelector),
  ],
  warnings: (next, old) => [
    ...(old === undefined ? podNameWarnings(next.metadata) : []),
    ...changedTemplateWarnings(next.spec, old?.spec),
  ],
  columns: [
    nameColumn,
    column('Ready', 'Number of ready Pods out of the desired number.', ({ spec, status }) => {
      return `${status.readyReplicas ?? 0}/${spec.replicas ?? 0}`;
    }),
    column(
      'Up-to-date',
      'Number of Pods that run the current Pod template.',
      ({ status }) => status.updatedReplicas ?? 0,
    ),
    column(
      'Available',
      'Number of Pods that have been ready for at least `minReadySeconds`.',
      ({ status }) => status.availableReplicas ?? 0,
    ),
    ageColumn,
    ...containerColumns(({ spec }: Deployment) => spec.template.spec),
    column(
      'Selector',
      'Label selector that identifies the managed Pods.',
      ({ spec }) => selectorText(spec.selector) || '<none>',
      { priority: 1 },
    ),
  ],
});

function setDeploymentDefaults({ spec }: Deployment): void {
  setPodTemplateDefaults(spec.template);
  spec.replicas ??= 1;
  spec.strategy.type ??= 'RollingUpdate';
  if (spec.strategy.type === 'RollingUpdate') {
    const rollingUpdate = (spec.strategy.rollingUpdate ??= {});
    rollingUpdate.maxUnavailable ??= '25%';
    rollingUpdate.maxSurge ??= '25%';
  }
  spec.revisionHistoryLimit ??= 10;
  spec.progressDeadlineSeconds ??= 600;
}

function validateDeployment({ spec }: Deployment): readonly FieldError[] {
  return [
    ...nonNegative(spec.replicas, 'spec.replicas'),
    ...validateWorkloadSelector(spec.selector, 'deployment'),
    ...validateReplicatedTemplate(spec.template, spec.selector),
    ...validateStrategy(spec.strategy, 'spec.strategy'),
    ...nonNegative(spec.minReadySeconds, 'spec.minReadySeconds'),
    ...nonNegative(spec.revisionHistoryLimit, 'spec.revisionHistoryLimit'),
    ...validateDeadline(spec),
  ];
}

function validateDeadline({ progressDeadlineSeconds, minReadySeconds = 0 }: DeploymentSpec): readonly FieldError[] {
  const field = 'spec.progressDeadlineSeconds';
  if (progressDeadlineSeconds === undefined) return [];
  const errors = [...nonNegative(progressDeadlineSeconds, field)];
  if (progressDeadlineSeconds <= minReadySeconds)
    errors.push(fieldInvalid(field, progressDeadlineSeconds, 'must be greater than minReadySeconds'));
  return errors;
}

function validateStrategy(strategy: DeploymentStrategy, field: string): readonly FieldError[] {
  const { type = '', rollingUpdate } = strategy;
  if (type === 'Recreate') {
    const why = "may not be specified when strategy `type` is 'Recreate'";
    return rollingUpdate === undefined ? [] : [fieldForbidden(`${field}.rollingUpdate`, why)];
  }
  if (type !== 'RollingUpdate') {
    const found = goForm({ type, rollingUpdate }, deploymentStrategy);
    return [fieldNotSupported(field, found, ['Recreate', 'RollingUpdate'])];
  }
  if (rollingUpdate === undefined)
    return [fieldRequired(`${field}.rollingUpdate`, 'this should be defaulted and never be nil')];
  return validateRollingUpdate(rollingUpdate, `${field}.rollingUpdate`);
}

function validateRollingUpdate(
  { maxUnavailable, maxSurge }: RollingUpdateDeployment,
  field: string,
): readonly FieldError[] {
  const unavailable = `${field}.maxUnavailable`;
  const errors = [...countOrPercent(maxUnavailable, unavailable), ...countOrPercent(maxSurge, `${field}.maxSurge`)];
  if (sizeOf(maxUnavailable) === 0 && sizeOf(maxSurge) === 0)
    errors.push(fieldInvalid(unavailable, maxUnavailable, 'may not be 0 when `maxSurge` is 0'));
  return [...errors, ...atMostAll(maxUnavailable, unavailable)];
}

function validateStatusUpdate({ status }: Deployment, old: Deployment): readonly FieldError[] {
  return [
    ...validateStatusCounts(
      status,
      [
        'observedGeneration',
        'replicas',
        'updatedReplicas',
        'readyReplicas',
        'availableReplicas',
        'unavailableReplicas',
        'terminatingReplicas',
        'collisionCount',
      ],
      ['updatedReplicas', 'readyReplicas', 'availableReplicas'],
    ),
    ...notDecremented(status.collisionCount, old.status.collisionCount),
  ];
}
