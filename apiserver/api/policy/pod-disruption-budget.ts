import { type FieldError, fieldInvalid, fieldNotSupported } from '../../errors.ts';
import { condition, labelSelector, objectMeta } from '../../scheme/meta-v1.ts';
import { pathSegment } from '../../scheme/names.ts';
import { type Infer, int32, int64, intOrString, kind, list, map, message, shape, text } from '../../scheme/shapes.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { defineKind, statusOf } from '../define-kind.ts';
import { validateConditions } from '../meta/conditions.ts';
import { goForm } from '../meta/go-form.ts';
import { validateLabelSelector } from '../meta/label-selector.ts';
import { atMostAll, countOrPercent, nonNegative } from '../meta/rules.ts';

export const podDisruptionBudgetSpec = shape(
  'io.k8s.api.policy.v1.PodDisruptionBudgetSpec',
  'Specifies the Pods that a PodDisruptionBudget protects and how many of them must stay available.',
  {
    minAvailable: intOrString(
      1,
      'Minimum number of selected Pods that must stay available after an eviction. ' +
        'A number or a percentage; cannot be combined with `maxUnavailable`.',
      { optional: true },
    ),
    selector: message(
      2,
      labelSelector,
      'Label selector for the Pods to protect. If unset, it matches no Pods; if empty, all Pods in the namespace.',
      { optional: true, replaced: true },
    ),
    maxUnavailable: intOrString(
      3,
      'Maximum number of selected Pods that may be unavailable after an eviction. ' +
        'A number or a percentage; cannot be combined with `minAvailable`.',
      { optional: true },
    ),
    unhealthyPodEvictionPolicy: text(
      4,
      'When a running Pod that is not ready may be evicted: IfHealthyBudget only while the budget is met, or ' +
        'AlwaysAllow. IfHealthyBudget if unset.',
      { optional: true, enum: ['AlwaysAllow', 'IfHealthyBudget'] },
    ),
  },
);
export type PodDisruptionBudgetSpec = Infer<typeof podDisruptionBudgetSpec>;

export const podDisruptionBudgetStatus = shape(
  'io.k8s.api.policy.v1.PodDisruptionBudgetStatus',
  'Observed state of a PodDisruptionBudget.',
  {
    observedGeneration: int64(1, 'Most recent `metadata.generation` that the controller has processed.'),
    disruptedPods: map(
      2,
      'time',
      'Pods whose eviction was granted but not yet observed by the controller, with the time of each eviction.',
    ),
    disruptionsAllowed: int32(3, 'Number of Pod evictions that are currently allowed.', { written: true }),
    currentHealthy: int32(4, 'Current number of healthy Pods.', { written: true }),
    desiredHealthy: int32(5, 'Minimum number of healthy Pods that the budget requires.', { written: true }),
    expectedPods: int32(6, 'Total number of Pods that the budget expects.', { written: true }),
    conditions: list(7, condition, 'Current conditions of the PodDisruptionBudget, at most one of each type.', {
      listType: 'map',
      listMapKeys: ['type'],
      merge: 'type',
    }),
  },
);
export type PodDisruptionBudgetStatus = Infer<typeof podDisruptionBudgetStatus>;

export const podDisruptionBudget = kind(
  'io.k8s.api.policy.v1.PodDisruptionBudget',
  { group: 'policy', version: 'v1', kind: 'PodDisruptionBudget' },
  'PodDisruptionBudget limits how many of a set of Pods can be unavailable because of voluntary evictions.',
  {
    metadata: message(1, objectMeta, 'Standard object metadata, such as the name, labels and annotations.'),
    spec: message(2, podDisruptionBudgetSpec, 'Desired state of the PodDisruptionBudget.'),
    status: message(
      3,
      podDisruptionBudgetStatus,
      'Last observed state of the PodDisruptionBudget. Read-only; set by the system.',
    ),
  },
);
export type PodDisruptionBudget = Infer<typeof podDisruptionBudget>;

/** PodDisruptionBudget. Source: Kubernetes policy/v1, registry/policy/poddisruptionbudget. */
export const podDisruptionBudgets = defineKind(podDisruptionBudget, {
  plural: 'poddisruptionbudgets',
  shortNames: ['pdb'],
  scope: 'Namespaced',
  metadataChecks: { onCreate: false, onUpdate: [], onStatus: [], finalizersNeedDomain: false },
  undelete: { wave: 'last' },
  subresources: [statusOf(podDisruptionBudget, { validate: ({ status }) => validateStatus(status) })],
  strategy: { allowUnconditionalUpdate: false, validateName: pathSegment },
  generationOf: ({ spec }) => spec,
  validate: ({ spec }) => validateSpec(spec, false),
  // Selectors that were stored before their values were checked are accepted.
  validateUpdate: ({ spec }, old) =>
    validateSpec(spec, validateLabelSelector(old.spec.selector, 'spec.selector').length > 0),
  columns: [
    nameColumn,
    column('Min Available', 'Minimum number or percentage of Pods that must stay available.', ({ spec }) =>
      String(spec.minAvailable ?? 'N/A'),
    ),
    column('Max Unavailable', 'Maximum number or percentage of Pods that may be unavailable.', ({ spec }) =>
      String(spec.maxUnavailable ?? 'N/A'),
    ),
    column(
      'Allowed Disruptions',
      'Number of Pod evictions that are currently allowed.',
      ({ status }) => status.disruptionsAllowed,
      { type: 'integer' },
    ),
    ageColumn,
  ],
});

const POLICIES = ['AlwaysAllow', 'IfHealthyBudget'];

function validateSpec(spec: PodDisruptionBudgetSpec, lenient: boolean): readonly FieldError[] {
  const { minAvailable, maxUnavailable, unhealthyPodEvictionPolicy: policy } = spec;
  const errors: FieldError[] = [];
  if (minAvailable !== undefined && maxUnavailable !== undefined) {
    const why = 'minAvailable and maxUnavailable cannot be both set';
    errors.push(fieldInvalid('spec', goForm(spec, podDisruptionBudgetSpec), why));
  }
  for (const bound of ['minAvailable', 'maxUnavailable'] as const)
    errors.push(...countOrPercent(spec[bound], `spec.${bound}`), ...atMostAll(spec[bound], `spec.${bound}`));
  errors.push(...validateLabelSelector(spec.selector, 'spec.selector', { lenient }));
  if (policy !== undefined && !POLICIES.includes(policy))
    errors.push(fieldNotSupported('spec.unhealthyPodEvictionPolicy', policy, POLICIES));
  return errors;
}

const validateStatus = (status: PodDisruptionBudgetStatus): readonly FieldError[] => [
  ...validateConditions(status.conditions, 'status.conditions'),
  ...(['disruptionsAllowed', 'currentHealthy', 'desiredHealthy', 'expectedPods'] as const).flatMap((count) =>
    nonNegative(status[count], `status.${count}`),
  ),
];
