import { type FieldError, fieldInvalid, fieldRequired } from '../../errors.ts';
import { objectMeta } from '../../scheme/meta-v1.ts';
import { type Infer, int32, int64, kind, list, map, message, shape, text, time } from '../../scheme/shapes.ts';
import { podNameWarnings, validateRestarts } from '../apps/replicated-template.ts';
import { validateStatusCounts } from '../apps/status-counts.ts';
import { scaleOf } from '../autoscaling/scale.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind, statusOf } from '../define-kind.ts';
import { selectorText, selects } from '../meta/label-selector.ts';
import { nameWithAnyPrefix, nonNegative } from '../meta/rules.ts';
import { setPodTemplateDefaults } from './pod-spec/defaults.ts';
import { dropDisabledTemplateFields } from './pod-spec/disabled-fields.ts';
import { type PodTemplateSpec, podTemplateSpec } from './pod-spec/pod-spec.ts';
import { containerColumns } from './pod-spec/printing.ts';
import { validatePodTemplate } from './pod-spec/validation.ts';
import { podTemplateWarnings } from './pod-spec/warnings.ts';

export const replicationControllerSpec = shape(
  'io.k8s.api.core.v1.ReplicationControllerSpec',
  'How many Pods are wanted, and which.',
  {
    replicas: int32(1, 'Number of Pods; 1 by default.', { optional: true, default: 1 }),
    minReadySeconds: int32(4, 'Seconds that a Pod must be ready to count as available.', { default: 0 }),
    selector: map(2, 'string', 'Labels of the Pods that belong to it; those of the template by default.', {
      mapType: 'atomic',
    }),
    template: message(3, podTemplateSpec, 'The Pods that are made.', { optional: true }),
  },
);
export type ReplicationControllerSpec = Infer<typeof replicationControllerSpec>;

export const replicationControllerCondition = shape(
  'io.k8s.api.core.v1.ReplicationControllerCondition',
  'One observation about a ReplicationController.',
  {
    type: text(1, 'What it is about: ReplicaFailure.', { required: true }),
    status: text(2, 'True, False or Unknown.', { required: true }),
    lastTransitionTime: time(3, 'When its status last changed.'),
    reason: text(4, 'Short reason in one word.'),
    message: text(5, 'Explanation for people.'),
  },
);
export type ReplicationControllerCondition = Infer<typeof replicationControllerCondition>;

export const replicationControllerStatus = shape(
  'io.k8s.api.core.v1.ReplicationControllerStatus',
  'How many Pods there are.',
  {
    replicas: int32(1, 'Pods that there are.', { required: true }),
    fullyLabeledReplicas: int32(2, 'Pods with all labels of the template.'),
    readyReplicas: int32(4, 'Pods that are ready.'),
    availableReplicas: int32(5, 'Pods that have been ready for long enough.'),
    observedGeneration: int64(3, 'The `metadata.generation` that this is based on.'),
    conditions: list(6, replicationControllerCondition, 'Conditions that hold or do not.', {
      listType: 'map',
      listMapKeys: ['type'],
      merge: 'type',
    }),
  },
);
export type ReplicationControllerStatus = Infer<typeof replicationControllerStatus>;

export const replicationController = kind(
  'io.k8s.api.core.v1.ReplicationController',
  { group: '', version: 'v1', kind: 'ReplicationController' },
  'Keeps a number of equal Pods running. Deployments do more.',
  {
    metadata: message(1, objectMeta, 'Name, labels and other facts about the object.'),
    spec: message(2, replicationControllerSpec, 'What is wanted.'),
    status: message(3, replicationControllerStatus, 'What was last seen. The server and its controllers write it.'),
  },
);
export type ReplicationController = Infer<typeof replicationController>;

const textOf = ({ spec }: ReplicationController): string => selectorText({ matchLabels: spec.selector });

/** ReplicationController: a ReplicaSet of old. Source: Kubernetes core/v1, registry/core/replicationcontroller. */
export const replicationControllers = defineKind(replicationController, {
  plural: 'replicationcontrollers',
  shortNames: ['rc'],
  categories: ['all'],
  scope: 'Namespaced',
  definition: { storagePath: 'controllers' },
  strategy: { dependents: 'Orphan', validateName: nameWithAnyPrefix },
  subresources: [
    scaleOf(replicationController, {
      replicas: ({ spec }) => spec.replicas,
      setReplicas: ({ spec }, replicas) => {
        spec.replicas = replicas;
      },
      observed: ({ status }) => status.replicas,
      selector: textOf,
    }),
    statusOf(replicationController, {
      validate: ({ status }) =>
        validateStatusCounts(
          status,
          ['replicas', 'fullyLabeledReplicas', 'readyReplicas', 'availableReplicas', 'observedGeneration'],
          ['fullyLabeledReplicas', 'readyReplicas', 'availableReplicas'],
        ),
    }),
  ],
  generationOf: ({ spec }) => spec,
  fieldSelectors: { 'status.replicas': ({ status }) => String(status.replicas) },
  defaults: setDefaults,
  prepareForCreate: (object) => dropDisabledTemplateFields(object),
  prepareForUpdate: dropDisabledTemplateFields,
  validate: validateReplicationController,
  // On updates kube-apiserver warns of the old template, by mistake.
  warnings: ({ metadata, spec: { template } }, old) =>
    old !== undefined || template === undefined
      ? []
      : [...podNameWarnings(metadata), ...podTemplateWarnings(template, undefined, 'spec.template')],
  columns: [
    nameColumn,
    column('Desired', 'Pods that are wanted.', ({ spec }) => spec.replicas ?? 0, { type: 'integer' }),
    column('Current', 'Pods that there are.', ({ status }) => status.replicas, { type: 'integer' }),
    column('Ready', 'Pods that are ready.', ({ status }) => status.readyReplicas ?? 0, { type: 'integer' }),
    ageColumn,
    ...containerColumns(({ spec }: ReplicationController) => spec.template?.spec ?? { containers: [] }),
    column('Selector', 'The Pods that belong to it.', (object) => textOf(object) || '<none>', { priority: 1 }),
  ],
});

/** The labels and the selector of the controller default to the labels of its template. */
function setDefaults({ metadata, spec }: ReplicationController): void {
  if (spec.template !== undefined) setPodTemplateDefaults(spec.template);
  spec.replicas ??= 1;
  // The published default is what the encoder leaves out.
  if (spec.minReadySeconds === 0) delete spec.minReadySeconds;
  const labels = spec.template?.metadata.labels;
  if (labels === undefined) return;
  if (Object.keys(spec.selector ?? {}).length === 0) spec.selector = { ...labels };
  if (Object.keys(metadata.labels ?? {}).length === 0) metadata.labels = { ...labels };
}

function validateReplicationController({ spec }: ReplicationController): readonly FieldError[] {
  const { selector = {}, template } = spec;
  return [
    ...nonNegative(spec.minReadySeconds, 'spec.minReadySeconds'),
    ...(Object.keys(selector).length === 0 ? [fieldRequired('spec.selector', '')] : []),
    ...nonNegative(spec.replicas, 'spec.replicas'),
    ...(template === undefined ? [fieldRequired('spec.template', '')] : validateTemplate(template, selector)),
  ];
}

function validateTemplate(
  template: PodTemplateSpec,
  selector: Readonly<Record<string, string>>,
): readonly FieldError[] {
  const { labels } = template.metadata;
  const field = 'spec.template';
  const why = '`selector` does not match template `labels`';
  return [
    ...(selects({ matchLabels: selector }, labels)
      ? []
      : [fieldInvalid(`${field}.metadata.labels`, labels ?? null, why)]),
    ...validatePodTemplate(template, field),
    ...validateRestarts(template, 'ReplicationController'),
  ];
}
