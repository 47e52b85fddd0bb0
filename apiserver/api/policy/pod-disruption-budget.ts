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
  'How many Pods must stay.',
  {
    minAvailable: intOrString(1, 'Pods that must stay available, as a number or percentage.', { optional: true }),
    selector: message(2, labelSelector, 'Chooses the objects that are meant, by their labels.', {
      optional: true,
      replaced: true,
    }),
    maxUnavailable: intOrString(3, 'Pods that may be missing.', { optional: true }),
    unhealthyPodEvictionPolicy: text(4, 'Whether Pods that are not ready may always be evicted.', {
      optional: true,
      enum: ['AlwaysAllow', 'IfHealthyBudget'],
    }),
  },
);
export type PodDisruptionBudgetSpec = Infer<typeof podDisruptionBudgetSpec>;

export const podDisruptionBudgetStatus = shape(
  'io.k8s.api.policy.v1.PodDisruptionBudgetStatus',
  'How many Pods may go now.',
  {
    observedGeneration: int64(1, 'The generation of the object that was last looked at.'),
    disruptedPods: map(2, 'time', 'Pods whose eviction was allowed and is under way.'),
    disruptionsAllowed: int32(3, 'Pods that may be evicted now.', { written: true }),
    currentHealthy: int32(4, 'Healthy Pods.', { written: true }),
    desiredHealthy: int32(5, 'Pods that must be healthy.', { written: true }),
    expectedPods: int32(6, 'Pods that the budget counts.', { written: true }),
    conditions: list(7, condition, 'Observations about the state, one of each type.', {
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
  'How many Pods may be missing because of evictions.',
  {
    metadata: message(1, objectMeta, 'Name, labels and the rest of what every object has.'),
    spec: message(2, podDisruptionBudgetSpec, 'What is wanted.'),
    status: message(3, podDisruptionBudgetStatus, 'What is observed.'),
  },
);
export type PodDisruptionBudget = Infer<typeof podDisruptionBudget>;

/** PodDisruptionBudget. Source: Kubernetes policy/v1, registry/policy/poddisruptionbudget. */
export const podDisruptionBudgets = defineKind(podDisruptionBudget, {
  plural: 'poddisruptionbudgets',
  shortNames: ['pdb'],
  scope: 'Namespaced',
  subresources: [statusOf(podDisruptionBudget, { validate: ({ status }) => validateStatus(status) })],
  strategy: { allowUnconditionalUpdate: false, validateName: pathSegment },
  generationOf: ({ spec }) => spec,
  validate: ({ spec }) => validateSpec(spec, false),
  // Selectors that were stored before their values were checked are accepted.
  validateUpdate: ({ spec }, old) =>
    validateSpec(spec, validateLabelSelector(old.spec.selector, 'spec.selector').length > 0),
  columns: [
    nameColumn,
    column('Min Available', 'Pods that have to stay available.', ({ spec }) => String(spec.minAvailable ?? 'N/A')),
    column('Max Unavailable', 'Pods that may be unavailable.', ({ spec }) => String(spec.maxUnavailable ?? 'N/A')),
    column('Allowed Disruptions', 'Pods that can be evicted at once.', ({ status }) => status.disruptionsAllowed, {
      type: 'integer',
    }),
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
