import { badRequest, type FieldError, fieldInvalid, fieldNotSupported, fieldRequired } from '../../errors.ts';
import { labelSelector, objectMeta } from '../../scheme/meta-v1.ts';
import { type Infer, int32, int64, intOrString, kind, list, message, shape, text, time } from '../../scheme/shapes.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { setPodTemplateDefaults } from '../core/pod-spec/defaults.ts';
import { podTemplateSpec } from '../core/pod-spec/pod-spec.ts';
import { containerColumns } from '../core/pod-spec/printing.ts';
import { validatePodTemplate } from '../core/pod-spec/validation.ts';
import { defineKind, statusOf } from '../define-kind.ts';
import { goForm, inKeyOrder } from '../meta/go-form.ts';
import { selectorText, selects, validateLabelSelector } from '../meta/label-selector.ts';
import { atMostAll, countOrPercent, immutable, nonNegative, same, sizeOf } from '../meta/rules.ts';
import { changedTemplateWarnings, validateRestarts } from './replicated-template.ts';
import { notDecremented, validateStatusCounts } from './status-counts.ts';

export const rollingUpdateDaemonSet = shape(
  'io.k8s.api.apps.v1.RollingUpdateDaemonSet',
  'Limits on how fast a rolling update replaces the Pods of a DaemonSet.',
  {
    maxUnavailable: intOrString(
      1,
      'Maximum number of nodes without an available Pod during an update. A number or a percentage; default 1. ' +
        'Must be 0 if `maxSurge` is not.',
      { optional: true },
    ),
    maxSurge: intOrString(
      2,
      'Maximum number of nodes that run both an old and a new Pod during an update. ' +
        'A number or a percentage; default 0.',
      { optional: true },
    ),
  },
);

export const daemonSetUpdateStrategy = shape(
  'io.k8s.api.apps.v1.DaemonSetUpdateStrategy',
  'Selects between rolling and manual updates of a DaemonSet.',
  {
    type: text(
      1,
      'Update strategy: RollingUpdate replaces Pods automatically, OnDelete only after they are deleted. ' +
        'Defaults to RollingUpdate.',
      { enum: ['OnDelete', 'RollingUpdate'] },
    ),
    rollingUpdate: message(
      2,
      rollingUpdateDaemonSet,
      'Parameters of the rolling update. Applies only when `type` is RollingUpdate.',
      { optional: true },
    ),
  },
);
export type DaemonSetUpdateStrategy = Infer<typeof daemonSetUpdateStrategy>;

export const daemonSetSpec = shape('io.k8s.api.apps.v1.DaemonSetSpec', 'Desired state of a DaemonSet.', {
  selector: message(
    1,
    labelSelector,
    'Label selector for the Pods that the DaemonSet manages. Must match the labels of the Pod template. Immutable.',
    { required: true, optional: true },
  ),
  template: message(
    2,
    podTemplateSpec,
    'Template of the Pod to run on each eligible node. Its `restartPolicy` must be Always.',
    { required: true },
  ),
  updateStrategy: message(3, daemonSetUpdateStrategy, 'Strategy for replacing Pods when the Pod template changes.'),
  minReadySeconds: int32(
    4,
    'Number of seconds a new Pod must stay ready before it counts as available. Defaults to 0.',
  ),
  revisionHistoryLimit: int32(6, 'Number of old revisions to keep for rollbacks. Defaults to 10.', { optional: true }),
});

export const daemonSetCondition = shape(
  'io.k8s.api.apps.v1.DaemonSetCondition',
  'Describes one aspect of the current state of a DaemonSet.',
  {
    type: text(1, 'Type of the condition.', { required: true }),
    status: text(2, 'Status of the condition: True, False or Unknown.', { required: true }),
    lastTransitionTime: time(3, "Time at which the condition's status last changed."),
    reason: text(4, 'Machine-readable reason for the last transition, in CamelCase.'),
    message: text(5, 'Human-readable details about the last transition.'),
  },
);

export const daemonSetStatus = shape('io.k8s.api.apps.v1.DaemonSetStatus', 'Observed state of a DaemonSet.', {
  currentNumberScheduled: int32(1, 'Number of eligible nodes that run a daemon Pod.', { required: true }),
  numberMisscheduled: int32(2, 'Number of nodes that run a daemon Pod although they are not eligible.', {
    required: true,
  }),
  desiredNumberScheduled: int32(3, 'Number of nodes that should run a daemon Pod.', { required: true }),
  numberReady: int32(4, 'Number of eligible nodes whose daemon Pod is ready.', { required: true }),
  observedGeneration: int64(5, 'Most recent `metadata.generation` that the controller has processed.'),
  updatedNumberScheduled: int32(6, 'Number of nodes whose daemon Pod runs the current Pod template.'),
  numberAvailable: int32(7, 'Number of eligible nodes whose daemon Pod has been ready for at least `minReadySeconds`.'),
  numberUnavailable: int32(8, 'Number of eligible nodes that have no available daemon Pod.'),
  collisionCount: int32(
    9,
    'Number of template hash collisions so far. The controller mixes it into the hash to get a unique name.',
    { optional: true },
  ),
  conditions: list(10, daemonSetCondition, 'Current conditions of the DaemonSet, at most one of each type.', {
    listType: 'map',
    listMapKeys: ['type'],
    merge: 'type',
  }),
});
export type DaemonSetStatus = Infer<typeof daemonSetStatus>;

export const daemonSet = kind(
  'io.k8s.api.apps.v1.DaemonSet',
  { group: 'apps', version: 'v1', kind: 'DaemonSet' },
  'DaemonSet runs one Pod on every eligible node.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.'),
    spec: message(2, daemonSetSpec, 'Desired state of the DaemonSet.'),
    status: message(3, daemonSetStatus, 'Last observed state of the DaemonSet. Read-only; set by the system.'),
  },
);
export type DaemonSet = Infer<typeof daemonSet>;

/** Counts the changes of the template; clients of old versions read it. */
const TEMPLATE_GENERATION = 'deprecated.daemonset.template.generation';

/** DaemonSet. Source: Kubernetes apps/v1, registry/apps/daemonset. */
export const daemonSets = defineKind(daemonSet, {
  plural: 'daemonsets',
  shortNames: ['ds'],
  categories: ['all'],
  scope: 'Namespaced',
  olderVersions: { v1beta2: {} },
  subresources: [
    statusOf(daemonSet, {
      prepare: (next, old) => setTemplateGeneration(next, templateGenerationOf(old)),
      validate: ({ status }, old) => [
        ...validateStatusCounts(
          status,
          [
            'currentNumberScheduled',
            'numberMisscheduled',
            'desiredNumberScheduled',
            'numberReady',
            'observedGeneration',
            'updatedNumberScheduled',
            'numberAvailable',
            'numberUnavailable',
            'collisionCount',
          ],
          [],
        ),
        ...notDecremented(status.collisionCount, old.status.collisionCount),
      ],
    }),
  ],
  generationOf: ({ spec }) => spec,
  defaults: (set) => {
    setDaemonSetDefaults(set);
    // The annotation represents a field of Kubernetes' internal type, so every DaemonSet has it and its writer owns it.
    if (set.metadata.annotations?.[TEMPLATE_GENERATION] === undefined) setTemplateGeneration(set, 0);
  },
  definition: { internalAnnotations: [TEMPLATE_GENERATION] },
  prepareForCreate: (set) => {
    setTemplateGeneration(set, Math.max(templateGenerationOf(set), 1));
  },
  prepareForUpdate: (next, old) => {
    templateGenerationOf(next);
    setTemplateGeneration(next, templateGenerationOf(old) + (same(next.spec.template, old.spec.template) ? 0 : 1));
  },
  validate: validateDaemonSet,
  validateUpdate: (next, old) => [
    ...immutable(next.spec.selector, old.spec.selector, 'spec.selector', labelSelector),
    ...validateDaemonSet(next),
  ],
  warnings: (next, old) => changedTemplateWarnings(next.spec, old?.spec),
  columns: [
    nameColumn,
    column('Desired', 'Number of nodes that should run a daemon Pod.', ({ status }) => status.desiredNumberScheduled, {
      type: 'integer',
    }),
    column(
      'Current',
      'Number of eligible nodes that run a daemon Pod.',
      ({ status }) => status.currentNumberScheduled,
      { type: 'integer' },
    ),
    column('Ready', 'Number of eligible nodes whose daemon Pod is ready.', ({ status }) => status.numberReady, {
      type: 'integer',
    }),
    column(
      'Up-to-date',
      'Number of nodes whose daemon Pod runs the current Pod template.',
      ({ status }) => status.updatedNumberScheduled ?? 0,
      { type: 'integer' },
    ),
    column(
      'Available',
      'Number of eligible nodes whose daemon Pod has been ready for at least `minReadySeconds`.',
      ({ status }) => status.numberAvailable ?? 0,
      { type: 'integer' },
    ),
    column('Node Selector', 'Labels that a node must have to be eligible.', ({ spec }) =>
      labelsText(spec.template.spec.nodeSelector),
    ),
    ageColumn,
    ...containerColumns(({ spec }: DaemonSet) => spec.template.spec),
    column(
      'Selector',
      'Label selector that identifies the managed Pods.',
      ({ spec }) => selectorText(spec.selector) || '<none>',
      { priority: 1 },
    ),
  ],
});

const labelsText = (labels: { readonly [key: string]: string } | undefined): string =>
  selectorText({ matchLabels: { ...labels } }) || '<none>';

/** Errors: ApiError 400 for an annotation that is not a number. */
function templateGenerationOf({ metadata }: DaemonSet): number {
  const text = metadata.annotations?.[TEMPLATE_GENERATION] ?? '0';
  if (/^[-+]?\d{1,18}$/.test(text)) return Number(text);
  const why = `strconv.ParseInt: parsing ${JSON.stringify(text)}: invalid syntax`;
  throw badRequest(`DaemonSet in version "v1" cannot be handled as a DaemonSet: ${why}`);
}

function setTemplateGeneration({ metadata }: DaemonSet, generation: number): void {
  metadata.annotations = { ...metadata.annotations, [TEMPLATE_GENERATION]: String(generation) };
}

function setDaemonSetDefaults({ spec }: DaemonSet): void {
  setPodTemplateDefaults(spec.template);
  const { updateStrategy } = spec;
  updateStrategy.type ??= 'RollingUpdate';
  if (updateStrategy.type === 'RollingUpdate') {
    const rollingUpdate = (updateStrategy.rollingUpdate ??= {});
    rollingUpdate.maxUnavailable ??= 1;
  }
  if (updateStrategy.rollingUpdate !== undefined) {
    updateStrategy.rollingUpdate.maxUnavailable ??= 0;
    updateStrategy.rollingUpdate.maxSurge ??= 0;
  }
  spec.revisionHistoryLimit ??= 10;
}

function validateDaemonSet({ spec }: DaemonSet): readonly FieldError[] {
  const { selector, template } = spec;
  const errors = [...validateLabelSelector(selector, 'spec.selector')];
  const { labels } = template.metadata;
  const isEmpty =
    selector !== null &&
    Object.keys(selector.matchLabels ?? {}).length + (selector.matchExpressions ?? []).length === 0;
  if (errors.length === 0 && !selects(selector, labels)) {
    const why = '`selector` does not match template `labels`';
    errors.push(fieldInvalid('spec.template.metadata.labels', inKeyOrder(labels), why));
  }
  if (isEmpty)
    errors.push(
      fieldInvalid('spec.selector', goForm(selector, labelSelector), 'empty selector is invalid for daemonset'),
    );
  return [
    ...errors,
    ...validatePodTemplate(template, 'spec.template'),
    ...validateRestarts(template, 'DaemonSet'),
    ...nonNegative(spec.minReadySeconds, 'spec.minReadySeconds'),
    ...validateUpdateStrategy(spec.updateStrategy, 'spec.updateStrategy'),
    ...nonNegative(spec.revisionHistoryLimit, 'spec.revisionHistoryLimit'),
  ];
}

function validateUpdateStrategy(
  { type = '', rollingUpdate }: DaemonSetUpdateStrategy,
  field: string,
): readonly FieldError[] {
  if (type === 'OnDelete') return [];
  if (type !== 'RollingUpdate') {
    const found = goForm({ type, rollingUpdate }, daemonSetUpdateStrategy);
    return [fieldNotSupported(field, found, ['RollingUpdate', 'OnDelete'])];
  }
  if (rollingUpdate === undefined) return [fieldRequired(`${field}.rollingUpdate`, '')];
  const { maxUnavailable, maxSurge } = rollingUpdate;
  const unavailable = `${field}.rollingUpdate.maxUnavailable`;
  const surge = `${field}.rollingUpdate.maxSurge`;
  const errors = [
    ...countOrPercent(maxUnavailable, unavailable),
    ...countOrPercent(maxSurge, surge),
    ...atMostAll(maxUnavailable, unavailable),
    ...atMostAll(maxSurge, surge),
  ];
  const hasUnavailable = sizeOf(maxUnavailable) !== 0;
  const hasSurge = sizeOf(maxSurge) !== 0;
  if (hasUnavailable && hasSurge)
    errors.push(fieldInvalid(surge, maxSurge, 'may not be set when maxUnavailable is non-zero'));
  if (!hasUnavailable && !hasSurge) errors.push(fieldRequired(unavailable, 'cannot be 0 when maxSurge is 0'));
  return errors;
}
