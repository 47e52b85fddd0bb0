import { badRequest, type FieldError, fieldInvalid, fieldNotSupported, fieldRequired } from '../../errors.ts';
import { labelSelector, objectMeta } from '../../scheme/meta-v1.ts';
import { type Infer, int32, int64, intOrString, kind, list, message, shape, text, time } from '../../scheme/shapes.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { setPodTemplateDefaults } from '../core/pod-spec/defaults.ts';
import { dropDisabledTemplateFields } from '../core/pod-spec/disabled-fields.ts';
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
  'How many Pods are replaced at a time.',
  {
    maxUnavailable: intOrString(1, 'Nodes that may be without their Pod meanwhile.', { optional: true }),
    maxSurge: intOrString(2, 'Nodes that may have two Pods meanwhile.', { optional: true }),
  },
);
export type RollingUpdateDaemonSet = Infer<typeof rollingUpdateDaemonSet>;

export const daemonSetUpdateStrategy = shape('io.k8s.api.apps.v1.DaemonSetUpdateStrategy', 'How Pods are replaced.', {
  type: text(1, 'Which of the known types it is.', { enum: ['OnDelete', 'RollingUpdate'] }),
  rollingUpdate: message(2, rollingUpdateDaemonSet, 'How many at a time, with RollingUpdate.', { optional: true }),
});
export type DaemonSetUpdateStrategy = Infer<typeof daemonSetUpdateStrategy>;

export const daemonSetSpec = shape('io.k8s.api.apps.v1.DaemonSetSpec', 'What runs, and on which nodes.', {
  selector: message(1, labelSelector, 'Chooses the objects that are meant, by their labels.', {
    required: true,
    optional: true,
  }),
  template: message(2, podTemplateSpec, 'What is created from it.', { required: true }),
  updateStrategy: message(3, daemonSetUpdateStrategy, 'How Pods are replaced when the template changes.'),
  minReadySeconds: int32(4, 'Seconds that a new Pod must be ready before it counts as available.'),
  revisionHistoryLimit: int32(6, 'Former revisions that are kept to go back to.', { optional: true }),
});
export type DaemonSetSpec = Infer<typeof daemonSetSpec>;

export const daemonSetCondition = shape(
  'io.k8s.api.apps.v1.DaemonSetCondition',
  'One observation about the DaemonSet.',
  {
    type: text(1, 'What is observed.', { required: true }),
    status: text(2, 'True, False or Unknown.', { required: true }),
    lastTransitionTime: time(3, 'When status last changed.'),
    reason: text(4, 'Machine-readable reason.'),
    message: text(5, 'The same for people.'),
  },
);
export type DaemonSetCondition = Infer<typeof daemonSetCondition>;

export const daemonSetStatus = shape('io.k8s.api.apps.v1.DaemonSetStatus', 'How many nodes have their Pod.', {
  currentNumberScheduled: int32(1, 'Nodes that have a Pod and should.', { required: true }),
  numberMisscheduled: int32(2, 'Nodes that have a Pod and should not.', { required: true }),
  desiredNumberScheduled: int32(3, 'Nodes that should have a Pod.', { required: true }),
  numberReady: int32(4, 'Nodes whose Pod is ready.', { required: true }),
  observedGeneration: int64(5, 'The generation of the object that was last looked at.'),
  updatedNumberScheduled: int32(6, 'Nodes whose Pod has the newest template.'),
  numberAvailable: int32(7, 'Nodes whose Pod is ready for minReadySeconds.'),
  numberUnavailable: int32(8, 'Nodes that should have a Pod and have none that is available.'),
  collisionCount: int32(9, 'Counts collisions of hashes, so that new names are found.', { optional: true }),
  conditions: list(10, daemonSetCondition, 'Observations about the state, one of each type.', {
    listType: 'map',
    listMapKeys: ['type'],
    merge: 'type',
  }),
});
export type DaemonSetStatus = Infer<typeof daemonSetStatus>;

export const daemonSet = kind(
  'io.k8s.api.apps.v1.DaemonSet',
  { group: 'apps', version: 'v1', kind: 'DaemonSet' },
  'A Pod on every node, or on those that are chosen.',
  {
    metadata: message(1, objectMeta, 'Name, labels and the rest of what every object has.'),
    spec: message(2, daemonSetSpec, 'What is wanted.'),
    status: message(3, daemonSetStatus, 'What is observed.'),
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
    // The annotation stands for a field of Kubernetes' internal type, so every DaemonSet has it and its writer owns it.
    if (set.metadata.annotations?.[TEMPLATE_GENERATION] === undefined) setTemplateGeneration(set, 0);
  },
  definition: { internalAnnotations: [TEMPLATE_GENERATION] },
  prepareForCreate: (set) => {
    dropDisabledTemplateFields(set);
    setTemplateGeneration(set, Math.max(templateGenerationOf(set), 1));
  },
  prepareForUpdate: (next, old) => {
    dropDisabledTemplateFields(next, old);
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
    column('Desired', 'Nodes that should run a Pod.', ({ status }) => status.desiredNumberScheduled, {
      type: 'integer',
    }),
    column('Current', 'Nodes that run one.', ({ status }) => status.currentNumberScheduled, { type: 'integer' }),
    column('Ready', 'Nodes whose Pod is ready.', ({ status }) => status.numberReady, { type: 'integer' }),
    column(
      'Up-to-date',
      'Nodes with a Pod of the newest template.',
      ({ status }) => status.updatedNumberScheduled ?? 0,
      {
        type: 'integer',
      },
    ),
    column(
      'Available',
      'Nodes whose Pod has been ready for long enough.',
      ({ status }) => status.numberAvailable ?? 0,
      {
        type: 'integer',
      },
    ),
    column('Node Selector', 'Labels of the nodes that are meant.', ({ spec }) =>
      labelsText(spec.template.spec.nodeSelector),
    ),
    ageColumn,
    ...containerColumns(({ spec }: DaemonSet) => spec.template.spec),
    column('Selector', 'The Pods that belong to it.', ({ spec }) => selectorText(spec.selector) || '<none>', {
      priority: 1,
    }),
  ],
});

const labelsText = (labels: { readonly [key: string]: string } | undefined): string =>
  selectorText({ matchLabels: { ...labels } }) || '<none>';

/** Errors: ApiError 400 for an annotation that is no number. */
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
  const [unavailable, surge] = [`${field}.rollingUpdate.maxUnavailable`, `${field}.rollingUpdate.maxSurge`];
  const errors = [
    ...countOrPercent(maxUnavailable, unavailable),
    ...countOrPercent(maxSurge, surge),
    ...atMostAll(maxUnavailable, unavailable),
    ...atMostAll(maxSurge, surge),
  ];
  const [hasUnavailable, hasSurge] = [sizeOf(maxUnavailable) !== 0, sizeOf(maxSurge) !== 0];
  if (hasUnavailable && hasSurge)
    errors.push(fieldInvalid(surge, maxSurge, 'may not be set when maxUnavailable is non-zero'));
  if (!hasUnavailable && !hasSurge) errors.push(fieldRequired(unavailable, 'cannot be 0 when maxSurge is 0'));
  return errors;
}
