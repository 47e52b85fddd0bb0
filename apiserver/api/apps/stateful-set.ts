import { type FieldError, fieldForbidden, fieldInvalid, fieldNotSupported, fieldRequired } from '../../errors.ts';
import { isAmong } from '../../scheme/lists.ts';
import { labelSelector, objectMeta } from '../../scheme/meta-v1.ts';
import { dns1123Label, labelName } from '../../scheme/names.ts';
import { type Infer, int32, int64, intOrString, kind, list, message, shape, text, time } from '../../scheme/shapes.ts';
import { scaleOf } from '../autoscaling/scale.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { persistentVolumeClaim } from '../core/persistent-volume-claim.ts';
import { setPodTemplateDefaults } from '../core/pod-spec/defaults.ts';
import type { PodTemplateSpec } from '../core/pod-spec/pod-spec.ts';
import { podTemplateSpec } from '../core/pod-spec/pod-spec.ts';
import { containerColumns } from '../core/pod-spec/printing.ts';
import { validatePodTemplate, validateTemplateMetadata } from '../core/pod-spec/validation.ts';
import { claimWarnings, setClaimDefaults, validateClaimSpec } from '../core/volume-claim-rules.ts';
import { defineKind, statusOf } from '../define-kind.ts';
import { serves } from '../gates/serving.ts';
import { goForm, inKeyOrder } from '../meta/go-form.ts';
import { selectorText, selects, validateLabelSelector } from '../meta/label-selector.ts';
import { atMostAll, countOrPercent, immutable, nonNegative, sizeOf } from '../meta/rules.ts';
import { changedTemplateWarnings, validateRestarts, validateWorkloadSelector } from './replicated-template.ts';
import { notDecremented, validateStatusCounts } from './status-counts.ts';

export const rollingUpdateStatefulSetStrategy = shape(
  'io.k8s.api.apps.v1.RollingUpdateStatefulSetStrategy',
  "Parameters of a StatefulSet's rolling update.",
  {
    partition: int32(1, 'Lowest ordinal to update; Pods with a lower ordinal keep their revision. Defaults to 0.', {
      optional: true,
    }),
    maxUnavailable: intOrString(
      2,
      'Maximum number or percentage of unavailable Pods during an update. A percentage is rounded down, to at least 1. Defaults to 1.',
      { optional: true, gate: 'MaxUnavailableStatefulSet' },
    ),
  },
);

export const statefulSetUpdateStrategy = shape(
  'io.k8s.api.apps.v1.StatefulSetUpdateStrategy',
  'Selects between rolling and manual updates of a StatefulSet.',
  {
    type: text(
      1,
      'Update strategy: RollingUpdate replaces Pods automatically, OnDelete only after they are deleted. ' +
        'From Kubernetes 1.38, Recreate deletes all old Pods first. Defaults to RollingUpdate.',
      {
        enum: ['OnDelete', 'RollingUpdate'],
        later: { since: '1.37', enum: ['OnDelete', 'Recreate', 'RollingUpdate'] },
      },
    ),
    rollingUpdate: message(
      2,
      rollingUpdateStatefulSetStrategy,
      'Parameters of the rolling update. Applies only when `type` is RollingUpdate.',
      { optional: true },
    ),
  },
);
export type StatefulSetUpdateStrategy = Infer<typeof statefulSetUpdateStrategy>;

export const statefulSetPersistentVolumeClaimRetentionPolicy = shape(
  'io.k8s.api.apps.v1.StatefulSetPersistentVolumeClaimRetentionPolicy',
  'Determines separately for deletion and for scale-down whether claims are kept.',
  {
    whenDeleted: text(1, 'Action on the claims when the StatefulSet is deleted: Retain or Delete. Defaults to Retain.'),
    whenScaled: text(
      2,
      'Action on the claims of the Pods that a scale-down removes: Retain or Delete. Defaults to Retain.',
    ),
  },
);
export type StatefulSetPersistentVolumeClaimRetentionPolicy = Infer<
  typeof statefulSetPersistentVolumeClaimRetentionPolicy
>;

export const statefulSetOrdinals = shape(
  'io.k8s.api.apps.v1.StatefulSetOrdinals',
  'Sets the ordinal at which Pod names start.',
  {
    start: int32(1, 'Ordinal of the first Pod. Defaults to 0.', { written: true }),
  },
);

export const statefulSetSpec = shape('io.k8s.api.apps.v1.StatefulSetSpec', 'Desired state of a StatefulSet.', {
  replicas: int32(1, 'Desired number of Pods. Defaults to 1.', { optional: true }),
  selector: message(
    2,
    labelSelector,
    'Label selector for the Pods that the StatefulSet manages. Must match the labels of the Pod template. ' +
      'Immutable.',
    { required: true, optional: true },
  ),
  template: message(3, podTemplateSpec, 'Template of the Pods to create. Its `restartPolicy` must be Always.', {
    required: true,
  }),
  volumeClaimTemplates: list(
    4,
    persistentVolumeClaim,
    'Templates of the PersistentVolumeClaims to create for each Pod. Containers mount them by template name. ' +
      'Immutable.',
    { listType: 'atomic' },
  ),
  serviceName: text(5, "Name of the headless Service that provides the Pods' DNS names. Immutable.", { written: true }),
  podManagementPolicy: text(
    6,
    'Order of scaling: OrderedReady creates and deletes Pods one at a time, Parallel all at once. ' +
      'Defaults to OrderedReady. Immutable.',
    { enum: ['OrderedReady', 'Parallel'] },
  ),
  updateStrategy: message(7, statefulSetUpdateStrategy, 'Strategy for replacing Pods when the Pod template changes.'),
  revisionHistoryLimit: int32(8, 'Number of old revisions to keep for rollbacks. Defaults to 10.', { optional: true }),
  minReadySeconds: int32(
    9,
    'Number of seconds a new Pod must stay ready before it counts as available. Defaults to 0.',
  ),
  persistentVolumeClaimRetentionPolicy: message(
    10,
    statefulSetPersistentVolumeClaimRetentionPolicy,
    'Policy for deleting the PersistentVolumeClaims created from `volumeClaimTemplates`. ' +
      'By default they are retained.',
    { optional: true },
  ),
  ordinals: message(11, statefulSetOrdinals, "Numbering of the StatefulSet's Pods.", { optional: true }),
});
export type StatefulSetSpec = Infer<typeof statefulSetSpec>;

export const statefulSetCondition = shape(
  'io.k8s.api.apps.v1.StatefulSetCondition',
  'Describes one aspect of the current state of a StatefulSet.',
  {
    type: text(1, 'Type of the condition.', { required: true }),
    status: text(2, 'Status of the condition: True, False or Unknown.', { required: true }),
    lastTransitionTime: time(3, "Time at which the condition's status last changed."),
    reason: text(4, 'Machine-readable reason for the last transition, in CamelCase.'),
    message: text(5, 'Human-readable details about the last transition.'),
  },
);

export const statefulSetStatus = shape('io.k8s.api.apps.v1.StatefulSetStatus', 'Observed state of a StatefulSet.', {
  observedGeneration: int64(1, 'Most recent `metadata.generation` that the controller has processed.'),
  replicas: int32(2, 'Number of Pods that the StatefulSet has created.', { required: true }),
  readyReplicas: int32(3, 'Number of Pods whose Ready condition is true.'),
  currentReplicas: int32(4, 'Number of Pods at `currentRevision`.'),
  updatedReplicas: int32(5, 'Number of Pods at `updateRevision`.'),
  currentRevision: text(6, 'Name of the ControllerRevision of the Pods that have not been updated yet.'),
  updateRevision: text(7, 'Name of the ControllerRevision that Pods are being updated to.'),
  collisionCount: int32(
    9,
    'Number of template hash collisions so far. The controller mixes it into the hash to get a unique name.',
    { optional: true },
  ),
  conditions: list(10, statefulSetCondition, 'Current conditions of the StatefulSet, at most one of each type.', {
    listType: 'map',
    listMapKeys: ['type'],
    merge: 'type',
  }),
  availableReplicas: int32(11, 'Number of Pods that have been ready for at least `minReadySeconds`.', {
    written: true,
  }),
});
export type StatefulSetStatus = Infer<typeof statefulSetStatus>;

export const statefulSet = kind(
  'io.k8s.api.apps.v1.StatefulSet',
  { group: 'apps', version: 'v1', kind: 'StatefulSet' },
  'StatefulSet runs Pods that each keep a stable name, network identity and storage.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.'),
    spec: message(2, statefulSetSpec, 'Desired state of the StatefulSet.'),
    status: message(3, statefulSetStatus, 'Last observed state of the StatefulSet. Read-only; set by the system.'),
  },
);
export type StatefulSet = Infer<typeof statefulSet>;

/** StatefulSet. Source: Kubernetes apps/v1, registry/apps/statefulset. */
export const statefulSets = defineKind(statefulSet, {
  plural: 'statefulsets',
  shortNames: ['sts'],
  categories: ['all'],
  scope: 'Namespaced',
  olderVersions: { v1beta1: {}, v1beta2: {} },
  subresources: [
    scaleOf(statefulSet, {
      replicas: ({ spec }) => spec.replicas,
      setReplicas: ({ spec }, replicas) => {
        spec.replicas = replicas;
      },
      observed: ({ status }) => status.replicas,
      selector: ({ spec }) => selectorText(spec.selector),
    }),
    statusOf(statefulSet, {
      validate: ({ status }, old) => [
        ...validateStatusCounts(
          status,
          [
            'replicas',
            'readyReplicas',
            'currentReplicas',
            'updatedReplicas',
            'availableReplicas',
            'observedGeneration',
            'collisionCount',
          ],
          ['readyReplicas', 'currentReplicas', 'updatedReplicas', 'availableReplicas'],
          'status.readyReplicas',
        ),
        ...notDecremented(status.collisionCount, old.status.collisionCount),
      ],
    }),
  ],
  strategy: { validateName: labelName },
  generationOf: ({ spec }) => spec,
  defaults: setStatefulSetDefaults,
  variants: [
    [
      { gate: 'MaxUnavailableStatefulSet' },
      {
        strategy: { validateName: labelName, hasNewDefaults: true },
        defaults: (set) => {
          setStatefulSetDefaults(set);
          const { type, rollingUpdate } = set.spec.updateStrategy;
          if (type === 'RollingUpdate' && rollingUpdate !== undefined) rollingUpdate.maxUnavailable ??= 1;
        },
      },
    ],
  ],
  validate: (set) => validateStatefulSet(set, true),
  validateUpdate: (next, old) => [...validateStatefulSet(next, false), ...validateChange(next.spec, old.spec)],
  warnings: ({ spec }, old) => [
    ...changedTemplateWarnings(spec, old?.spec),
    // kube-apiserver names the field differently on create and on update.
    ...(spec.volumeClaimTemplates ?? []).flatMap((claim, i) =>
      claimWarnings(claim.spec, `spec.volumeClaimTemplates[${i}]${old === undefined ? '' : '.Spec'}`),
    ),
    ...((spec.revisionHistoryLimit ?? 0) < 0
      ? ['spec.revisionHistoryLimit: a negative value retains all historical revisions; a value >= 0 is recommended']
      : []),
  ],
  columns: [
    nameColumn,
    column('Ready', 'Number of ready Pods out of the desired number.', ({ spec, status }) => {
      return `${status.readyReplicas ?? 0}/${spec.replicas ?? 0}`;
    }),
    ageColumn,
    ...containerColumns(({ spec }: StatefulSet) => spec.template.spec),
  ],
});

function setStatefulSetDefaults({ spec }: StatefulSet): void {
  setPodTemplateDefaults(spec.template);
  spec.podManagementPolicy ??= 'OrderedReady';
  const { updateStrategy } = spec;
  if (updateStrategy.type === undefined) {
    updateStrategy.type = 'RollingUpdate';
    updateStrategy.rollingUpdate ??= {};
  }
  if (updateStrategy.type === 'RollingUpdate' && updateStrategy.rollingUpdate !== undefined) {
    updateStrategy.rollingUpdate.partition ??= 0;
  }
  const retention = (spec.persistentVolumeClaimRetentionPolicy ??= {});
  retention.whenDeleted ??= 'Retain';
  retention.whenScaled ??= 'Retain';
  spec.replicas ??= 1;
  spec.revisionHistoryLimit ??= 10;
  for (const claim of spec.volumeClaimTemplates ?? []) {
    Object.assign(claim, { apiVersion: 'v1', kind: 'PersistentVolumeClaim' });
    setClaimDefaults(claim.spec);
    claim.status.phase ??= 'Pending';
  }
}

/** `isNew`: names and claims are only validated at creation, since they cannot change later. */
function validateStatefulSet({ spec }: StatefulSet, isNew: boolean): readonly FieldError[] {
  const errors = [
    ...validatePodManagement(spec.podManagementPolicy),
    ...validateUpdateStrategy(spec.updateStrategy, 'spec.updateStrategy'),
    ...validateRetention(spec.persistentVolumeClaimRetentionPolicy),
    ...(isNew ? (spec.volumeClaimTemplates ?? []) : []).flatMap((claim, i) =>
      validateClaimSpec(claim.spec, `spec.volumeClaimTemplates[${i}].spec`),
    ),
    ...nonNegative(spec.replicas, 'spec.replicas'),
    ...nonNegative(spec.minReadySeconds, 'spec.minReadySeconds'),
    ...nonNegative(spec.ordinals?.start, 'spec.ordinals.start'),
  ];
  if (isNew && spec.serviceName !== '')
    for (const text of dns1123Label(spec.serviceName))
      errors.push(fieldInvalid('spec.serviceName', spec.serviceName, text));
  errors.push(...validateWorkloadSelector(spec.selector, 'statefulset'));
  if (validateLabelSelector(spec.selector, '').length > 0)
    errors.push(fieldInvalid('spec.selector', goForm(spec.selector, labelSelector), ''));
  else {
    const { labels } = spec.template.metadata;
    const why = '`selector` does not match template `labels`';
    if (!selects(spec.selector, labels))
      errors.push(fieldInvalid('spec.template.metadata.labels', inKeyOrder(labels), why));
    const template = withClaims(spec);
    // kube-apiserver validates the template's metadata twice, and reports each cause twice.
    errors.push(
      ...validatePodTemplate(template, 'spec.template'),
      ...validateTemplateMetadata(template, 'spec.template'),
    );
  }
  return [...errors, ...validateRestarts(spec.template, 'StatefulSet')];
}

/**
 * Returns the template as the controller completes it: it sets the hostname and subdomain, and adds a volume for each
 * claim.
 */
function withClaims({ template, volumeClaimTemplates }: StatefulSetSpec): PodTemplateSpec {
  const { hostname: _, subdomain: __, ...spec } = template.spec;
  const names = (volumeClaimTemplates ?? []).map(({ metadata }) => metadata.name ?? '');
  if (names.length === 0) return { ...template, spec };
  const claims = [...new Set(names)].map((name) => ({ name, persistentVolumeClaim: { claimName: name } }));
  const others = (spec.volumes ?? []).filter(({ name }) => !isAmong(names, name));
  return { ...template, spec: { ...spec, volumes: [...claims, ...others] } };
}

function validatePodManagement(policy: string | undefined): readonly FieldError[] {
  const field = 'spec.podManagementPolicy';
  if (policy === undefined) return [fieldRequired(field, '')];
  if (policy === 'OrderedReady' || policy === 'Parallel') return [];
  return [fieldInvalid(field, policy, "must be 'OrderedReady' or 'Parallel'")];
}

function validateUpdateStrategy(strategy: StatefulSetUpdateStrategy, field: string): readonly FieldError[] {
  const { type, rollingUpdate } = strategy;
  if (type === undefined) return [fieldRequired(field, '')];
  const inside = `${field}.rollingUpdate`;
  const hasRecreate = serves({ gate: 'StatefulSetRecreateStrategy' });
  // The gate's rule reports this, unless the stored object has it too.
  if (type === 'Recreate' && !hasRecreate) return [];
  if (type === 'OnDelete' || type === 'Recreate') {
    const why = "only allowed for updateStrategy 'RollingUpdate'";
    if (rollingUpdate === undefined) return [];
    return [fieldInvalid(inside, goForm(rollingUpdate, rollingUpdateStatefulSetStrategy), why)];
  }
  if (type !== 'RollingUpdate') {
    const found = goForm(strategy, statefulSetUpdateStrategy);
    const known = hasRecreate ? "'RollingUpdate', 'OnDelete', or 'Recreate'" : "'RollingUpdate' or 'OnDelete'";
    return [fieldInvalid(field, found, `must be ${known}`)];
  }
  if (rollingUpdate === undefined) return [];
  const errors = [...nonNegative(rollingUpdate.partition, `${inside}.partition`)];
  const { maxUnavailable } = rollingUpdate;
  if (maxUnavailable === undefined) return errors;
  errors.push(...countOrPercent(maxUnavailable, `${inside}.maxUnavailable`));
  if (sizeOf(maxUnavailable) === 0)
    errors.push(fieldInvalid(`${inside}.maxUnavailable`, maxUnavailable, 'cannot be 0'));
  return [...errors, ...atMostAll(maxUnavailable, `${inside}.maxUnavailable`)];
}

function validateRetention(policy: StatefulSetPersistentVolumeClaimRetentionPolicy | undefined): readonly FieldError[] {
  const field = 'spec.persistentVolumeClaimRetentionPolicy';
  return (['whenDeleted', 'whenScaled'] as const).flatMap((when) => {
    const value = policy?.[when] ?? '';
    return value === 'Retain' || value === 'Delete'
      ? []
      : [fieldNotSupported(`${field}.${when}`, value, ['Retain', 'Delete'])];
  });
}

const IMMUTABLE = ['selector', 'volumeClaimTemplates', 'serviceName', 'podManagementPolicy'] as const;

function validateChange(next: StatefulSetSpec, old: StatefulSetSpec): readonly FieldError[] {
  const errors = IMMUTABLE.flatMap((name) =>
    immutable(next[name], old[name], `spec.${name}`, statefulSetSpec.properties?.[name]),
  );
  if (errors.length === 0 || serves({ since: '1.37' })) return errors;
  const why =
    "updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', 'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden";
  return [fieldForbidden('spec', why)];
}
