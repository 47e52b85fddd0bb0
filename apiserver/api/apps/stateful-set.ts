import { type FieldError, fieldForbidden, fieldInvalid, fieldNotSupported, fieldRequired } from '../../errors.ts';
import { isAmong } from '../../scheme/lists.ts';
import { labelSelector, objectMeta } from '../../scheme/meta-v1.ts';
import { dns1123Label, labelName } from '../../scheme/names.ts';
import { type Infer, int32, int64, intOrString, kind, list, message, shape, text, time } from '../../scheme/shapes.ts';
import { scaleOf } from '../autoscaling/scale.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { persistentVolumeClaim } from '../core/persistent-volume-claim.ts';
import { setPodTemplateDefaults } from '../core/pod-spec/defaults.ts';
import { dropDisabledTemplateFields } from '../core/pod-spec/disabled-fields.ts';
import type { PodTemplateSpec } from '../core/pod-spec/pod-spec.ts';
import { podTemplateSpec } from '../core/pod-spec/pod-spec.ts';
import { containerColumns } from '../core/pod-spec/printing.ts';
import { validatePodTemplate } from '../core/pod-spec/validation.ts';
import { setClaimDefaults, validateClaimSpec } from '../core/volume-claim-rules.ts';
import { defineKind, statusOf } from '../define-kind.ts';
import { goForm, inKeyOrder } from '../meta/go-form.ts';
import { selectorText, selects, validateLabelSelector } from '../meta/label-selector.ts';
import { atMostAll, countOrPercent, nonNegative, same, sizeOf } from '../meta/rules.ts';
import { changedTemplateWarnings, validateRestarts, validateWorkloadSelector } from './replicated-template.ts';
import { notDecremented, validateStatusCounts } from './status-counts.ts';

export const rollingUpdateStatefulSetStrategy = shape(
  'io.k8s.api.apps.v1.RollingUpdateStatefulSetStrategy',
  'Which Pods are replaced, and how many at a time.',
  {
    partition: int32(1, 'Only Pods from this ordinal on are updated.', { optional: true }),
    maxUnavailable: intOrString(2, 'Pods that may be missing meanwhile.', { optional: true }),
  },
);
export type RollingUpdateStatefulSetStrategy = Infer<typeof rollingUpdateStatefulSetStrategy>;

export const statefulSetUpdateStrategy = shape(
  'io.k8s.api.apps.v1.StatefulSetUpdateStrategy',
  'How Pods are replaced.',
  {
    type: text(1, 'Which of the known types it is.', { enum: ['OnDelete', 'RollingUpdate'] }),
    rollingUpdate: message(2, rollingUpdateStatefulSetStrategy, 'Which ones, with RollingUpdate.', { optional: true }),
  },
);
export type StatefulSetUpdateStrategy = Infer<typeof statefulSetUpdateStrategy>;

export const statefulSetPersistentVolumeClaimRetentionPolicy = shape(
  'io.k8s.api.apps.v1.StatefulSetPersistentVolumeClaimRetentionPolicy',
  'What becomes of the claims of Pods that are not wanted any more.',
  {
    whenDeleted: text(1, 'When the StatefulSet is deleted: Retain or Delete.'),
    whenScaled: text(2, 'When there are to be fewer Pods: Retain or Delete.'),
  },
);
export type StatefulSetPersistentVolumeClaimRetentionPolicy = Infer<
  typeof statefulSetPersistentVolumeClaimRetentionPolicy
>;

export const statefulSetOrdinals = shape('io.k8s.api.apps.v1.StatefulSetOrdinals', 'How the Pods are numbered.', {
  start: int32(1, 'Number of the first Pod; 0 by default.', { written: true }),
});
export type StatefulSetOrdinals = Infer<typeof statefulSetOrdinals>;

export const statefulSetSpec = shape(
  'io.k8s.api.apps.v1.StatefulSetSpec',
  'The Pods that are wanted, with their names and claims.',
  {
    replicas: int32(1, 'Number of Pods.', { optional: true }),
    selector: message(2, labelSelector, 'Chooses the objects that are meant, by their labels.', {
      required: true,
      optional: true,
    }),
    template: message(3, podTemplateSpec, 'What is created from it.', { required: true }),
    volumeClaimTemplates: list(4, persistentVolumeClaim, 'Claims that each Pod gets.', { listType: 'atomic' }),
    serviceName: text(5, 'Headless Service that gives the Pods their names.', { written: true }),
    podManagementPolicy: text(6, 'OrderedReady or Parallel.', { enum: ['OrderedReady', 'Parallel'] }),
    updateStrategy: message(7, statefulSetUpdateStrategy, 'How Pods are replaced by new ones.'),
    revisionHistoryLimit: int32(8, 'Former revisions that are kept to go back to.', { optional: true }),
    minReadySeconds: int32(9, 'Seconds that a new Pod must be ready before it counts as available.'),
    persistentVolumeClaimRetentionPolicy: message(
      10,
      statefulSetPersistentVolumeClaimRetentionPolicy,
      'What becomes of the claims.',
      {
        optional: true,
      },
    ),
    ordinals: message(11, statefulSetOrdinals, 'Which numbers the Pods have.', { optional: true }),
  },
);
export type StatefulSetSpec = Infer<typeof statefulSetSpec>;

export const statefulSetCondition = shape(
  'io.k8s.api.apps.v1.StatefulSetCondition',
  'One observation about the StatefulSet.',
  {
    type: text(1, 'What is observed.', { required: true }),
    status: text(2, 'True, False or Unknown.', { required: true }),
    lastTransitionTime: time(3, 'When status last changed.'),
    reason: text(4, 'Machine-readable reason.'),
    message: text(5, 'The same for people.'),
  },
);
export type StatefulSetCondition = Infer<typeof statefulSetCondition>;

export const statefulSetStatus = shape(
  'io.k8s.api.apps.v1.StatefulSetStatus',
  'How many Pods there are, and of which revision.',
  {
    observedGeneration: int64(1, 'The generation of the object that was last looked at.'),
    replicas: int32(2, 'Number of Pods.', { required: true }),
    readyReplicas: int32(3, 'Pods that are ready.'),
    currentReplicas: int32(4, 'Pods of the current revision.'),
    updatedReplicas: int32(5, 'Pods of the newest template.'),
    currentRevision: text(6, 'Revision of the Pods that were not replaced yet.'),
    updateRevision: text(7, 'Revision that Pods get now.'),
    collisionCount: int32(9, 'Counts collisions of hashes, so that new names are found.', { optional: true }),
    conditions: list(10, statefulSetCondition, 'Observations about the state, one of each type.', {
      listType: 'map',
      listMapKeys: ['type'],
      merge: 'type',
    }),
    availableReplicas: int32(11, 'Pods that have been ready for minReadySeconds.', { written: true }),
  },
);
export type StatefulSetStatus = Infer<typeof statefulSetStatus>;

export const statefulSet = kind(
  'io.k8s.api.apps.v1.StatefulSet',
  { group: 'apps', version: 'v1', kind: 'StatefulSet' },
  'Runs Pods with a fixed name and storage of their own.',
  {
    metadata: message(1, objectMeta, 'Name, labels and the rest of what every object has.'),
    spec: message(2, statefulSetSpec, 'What is wanted.'),
    status: message(3, statefulSetStatus, 'What is observed.'),
  },
);
export type StatefulSet = Infer<typeof statefulSet>;

/** StatefulSet. Source: Kubernetes apps/v1, registry/apps/statefulset. */
export const statefulSets = defineKind(statefulSet, {
  plural: 'statefulsets',
  shortNames: ['sts'],
  categories: ['all'],
  scope: 'Namespaced',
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
  // The feature gate MaxUnavailableStatefulSet is off by default: only stored values of the field stay.
  prepareForCreate: (set) => {
    dropDisabledTemplateFields(set);
    delete set.spec.updateStrategy.rollingUpdate?.maxUnavailable;
  },
  prepareForUpdate: (set, old) => {
    dropDisabledTemplateFields(set, old);
    if (old.spec.updateStrategy.rollingUpdate?.maxUnavailable === undefined)
      delete set.spec.updateStrategy.rollingUpdate?.maxUnavailable;
  },
  validate: (set) => validateStatefulSet(set, true),
  validateUpdate: (next, old) => [...validateStatefulSet(next, false), ...validateChange(next.spec, old.spec)],
  warnings: ({ spec }, old) => [
    ...changedTemplateWarnings(spec, old?.spec),
    ...((spec.revisionHistoryLimit ?? 0) < 0
      ? ['spec.revisionHistoryLimit: a negative value retains all historical revisions; a value >= 0 is recommended']
      : []),
  ],
  columns: [
    nameColumn,
    column('Ready', 'Pods that are ready, of those that are wanted.', ({ spec, status }) => {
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
    errors.push(...validatePodTemplate(withClaims(spec), 'spec.template'));
  }
  return [...errors, ...validateRestarts(spec.template, 'StatefulSet')];
}

/** The template as its Pods will be: host name and subdomain are the controller's, and each claim is a volume. */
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
  if (type === 'OnDelete') {
    const why = "only allowed for updateStrategy 'RollingUpdate'";
    if (rollingUpdate === undefined) return [];
    return [fieldInvalid(inside, goForm(rollingUpdate, rollingUpdateStatefulSetStrategy), why)];
  }
  if (type !== 'RollingUpdate') {
    const found = goForm(strategy, statefulSetUpdateStrategy);
    return [fieldInvalid(field, found, "must be 'RollingUpdate' or 'OnDelete'")];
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

/** The other fields of the spec cannot change. */
const MUTABLE = [
  'replicas',
  'template',
  'updateStrategy',
  'minReadySeconds',
  'ordinals',
  'revisionHistoryLimit',
  'persistentVolumeClaimRetentionPolicy',
] as const;

function validateChange(next: StatefulSetSpec, old: StatefulSetSpec): readonly FieldError[] {
  const fixed = (spec: StatefulSetSpec): unknown =>
    Object.fromEntries(Object.entries(spec).filter(([name]) => !(MUTABLE as readonly string[]).includes(name)));
  if (same(fixed(next), fixed(old))) return [];
  const why =
    "updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', 'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden";
  return [fieldForbidden('spec', why)];
}
