import { type FieldError, fieldForbidden, fieldInvalid, fieldNotSupported, fieldRequired } from '../../errors.ts';
import { emptyAt } from '../../scheme/empty-lists.ts';
import { parseQuantity } from '../../scheme/quantity.ts';
import { ageColumn, type ColumnOf, column, nameColumn } from '../columns.ts';
import { defineKind, type KindFacts, statusOf } from '../define-kind.ts';
import { serves } from '../gates/serving.ts';
import { nonNegative } from '../meta/rules.ts';
import { withoutConversion } from './conversion-annotations.ts';
import {
  type HorizontalPodAutoscaler,
  type HorizontalPodAutoscalerSpec,
  type HPAScalingPolicy,
  type HPAScalingRules,
  horizontalPodAutoscaler,
  type MetricSpec,
  type MetricStatus,
} from './horizontal-pod-autoscaler-v2.ts';
import { type ApiVersionRule, apiVersionProblem, validateMetric, validateReference } from './metric-rules.ts';

export const autoscalerColumns: readonly ColumnOf<HorizontalPodAutoscaler>[] = [
  nameColumn,
  column(
    'Reference',
    'Kind and name of the scaled object.',
    ({ spec }) => `${spec.scaleTargetRef.kind}/${spec.scaleTargetRef.name}`,
  ),
  column('Targets', 'Current and target value of each metric.', metricsText),
  column('MinPods', 'Minimum number of replicas.', ({ spec }) => String(spec.minReplicas ?? '<unset>')),
  column('MaxPods', 'Maximum number of replicas.', ({ spec }) => spec.maxReplicas),
  column('Replicas', 'Current number of Pods.', ({ status }) => status.currentReplicas ?? 0),
  ageColumn,
];

/** HorizontalPodAutoscaler. Source: Kubernetes autoscaling/v2, registry/autoscaling/horizontalpodautoscaler. */
export const horizontalPodAutoscalers = defineKind(horizontalPodAutoscaler, {
  plural: 'horizontalpodautoscalers',
  shortNames: ['hpa'],
  categories: ['all'],
  scope: 'Namespaced',
  olderVersions: { v2beta2: {} },
  undelete: { wave: 'last' },
  subresources: [statusOf(horizontalPodAutoscaler, { validate: ({ status }) => validateAutoscalerStatus(status) })],
  defaults: (autoscaler) => {
    autoscaler.metadata = withoutConversion(autoscaler).metadata;
    setAutoscalerDefaults(autoscaler);
  },
  validate: (autoscaler) => validateAutoscaler(autoscaler, undefined),
  validateUpdate: validateAutoscaler,
  variants: autoscalerVariants((autoscaler) => autoscaler),
  columns: autoscalerColumns,
});

/** Returns the effects of the gates on a version of the kind. */
export function autoscalerVariants<T>(
  toV2: (object: T) => HorizontalPodAutoscaler,
): NonNullable<KindFacts<T>['variants']> {
  const validate = (next: T, old?: T): readonly FieldError[] =>
    validateAutoscaler(toV2(next), old === undefined ? undefined : toV2(old), 0);
  return [
    [{ gate: 'HPAGeneration' }, { generationOf: (object) => toV2(object).spec }],
    [{ gate: 'HPAScaleToZero' }, { validate, validateUpdate: validate }],
  ];
}

export const DEFAULT_CPU_PERCENT = 80;
/** The period of the default policies, in seconds. */
const PERIOD = 15;

export function setAutoscalerDefaults({ spec }: HorizontalPodAutoscaler): void {
  spec.minReplicas ??= 1;
  if ((spec.metrics ?? []).length === 0) spec.metrics = [cpuMetric(DEFAULT_CPU_PERCENT)];
  const { behavior } = spec;
  if (behavior === undefined) return;
  behavior.scaleUp = {
    stabilizationWindowSeconds: 0,
    selectPolicy: 'Max',
    ...policiesOf(behavior.scaleUp, [policy('Pods', 4), policy('Percent', 100)]),
    ...behavior.scaleUp,
  };
  behavior.scaleDown = {
    selectPolicy: 'Max',
    ...policiesOf(behavior.scaleDown, [policy('Percent', 100)]),
    ...behavior.scaleDown,
  };
}

/** Returns the default policies for rules that omit them. An empty list is rejected instead. */
const policiesOf = (rules: HPAScalingRules | undefined, usual: HPAScalingPolicy[]) => ({
  policies: rules !== undefined && emptyAt(rules, 'policies') !== undefined ? [] : usual,
});

const policy = (type: string, value: number): HPAScalingPolicy => ({ type, value, periodSeconds: PERIOD });

/** Returns a metric for CPU usage as a percentage of the Pods' requests. */
export const cpuMetric = (averageUtilization: number): MetricSpec => ({
  type: 'Resource',
  resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization } },
});

export const validateAutoscalerStatus = (status: HorizontalPodAutoscaler['status']): readonly FieldError[] => [
  ...(status.conditions ?? []).flatMap(({ observedGeneration }, i) =>
    nonNegative(observedGeneration, `status.conditions[${i}].observedGeneration`),
  ),
  ...nonNegative(status.currentReplicas, 'status.currentReplicas'),
  ...nonNegative(status.desiredReplicas, 'status.desiredReplicas'),
];

/** Values that were stored before a rule existed stay valid. `least` is the lowest valid `minReplicas`. */
export function validateAutoscaler(
  { spec }: HorizontalPodAutoscaler,
  old: HorizontalPodAutoscaler | undefined,
  least = old?.spec.minReplicas === 0 ? 0 : 1,
): readonly FieldError[] {
  const { minReplicas = 1, maxReplicas, scaleTargetRef, metrics = [], behavior } = spec;
  const errors: FieldError[] = [];
  if (minReplicas < least)
    errors.push(fieldInvalid('spec.minReplicas', minReplicas, `must be greater than or equal to ${least}`));
  const field = 'spec.maxReplicas';
  if (maxReplicas < 1 && serves({ until: '1.35' }))
    errors.push(fieldInvalid(field, maxReplicas, 'must be greater than 0'));
  else if (maxReplicas === 0) errors.push(fieldRequired(field, 'must be set and greater than 0'));
  else if (maxReplicas < 0) errors.push(fieldInvalid(field, maxReplicas, 'must be greater than or equal to 1'));
  if (maxReplicas < minReplicas)
    errors.push(fieldInvalid(field, maxReplicas, 'must be greater than or equal to `minReplicas`'));
  errors.push(...validateReference(scaleTargetRef, 'spec.scaleTargetRef', targetRule(spec, old?.spec)));
  const rule = metricRule(old?.spec);
  for (const [i, metric] of metrics.entries()) errors.push(...validateMetric(metric, `spec.metrics[${i}]`, rule));
  if (minReplicas === 0 && !metrics.some(({ type }) => type === 'Object' || type === 'External')) {
    const why = 'must specify at least one Object or External metric to support scaling to zero replicas';
    errors.push(fieldForbidden('spec.metrics', why));
  }
  return [
    ...errors,
    ...validateScaling(behavior?.scaleUp, 'spec.behavior.scaleUp'),
    ...validateScaling(behavior?.scaleDown, 'spec.behavior.scaleDown'),
  ];
}

/** ReplicationControllers are the only kind without a group that can be scaled. */
function targetRule(
  { scaleTargetRef: { apiVersion, kind } }: HorizontalPodAutoscalerSpec,
  old: HorizontalPodAutoscalerSpec | undefined,
): ApiVersionRule {
  if (old?.scaleTargetRef.apiVersion === apiVersion && old?.scaleTargetRef.kind === kind) return 'any';
  return kind === 'ReplicationController' ? 'valid' : 'with-group';
}

const metricRule = (old: HorizontalPodAutoscalerSpec | undefined): ApiVersionRule =>
  (old?.metrics ?? []).some(
    ({ object }) => object !== undefined && apiVersionProblem(object.describedObject.apiVersion ?? '', 'valid'),
  )
    ? 'any'
    : 'valid';

const LONGEST = { windowSeconds: 3600, periodSeconds: 1800 } as const;
const SELECT_POLICIES = ['Disabled', 'Max', 'Min'];

function validateScaling(rules: HPAScalingRules | undefined, field: string): readonly FieldError[] {
  if (rules === undefined) return [];
  const { stabilizationWindowSeconds: window, selectPolicy, policies = [], tolerance } = rules;
  const errors: FieldError[] = [];
  const place = `${field}.stabilizationWindowSeconds`;
  if (window !== undefined && window < 0)
    errors.push(fieldInvalid(place, window, 'must be greater than or equal to zero'));
  if (window !== undefined && window > LONGEST.windowSeconds)
    errors.push(fieldInvalid(place, window, `must be less than or equal to ${LONGEST.windowSeconds}`));
  if (selectPolicy !== undefined && !SELECT_POLICIES.includes(selectPolicy))
    errors.push(fieldNotSupported(`${field}.selectPolicy`, selectPolicy, SELECT_POLICIES));
  if (policies.length === 0) errors.push(fieldRequired(`${field}.policies`, 'must specify at least one Policy'));
  for (const [i, one] of policies.entries()) errors.push(...validatePolicy(one, `${field}.policies[${i}]`));
  if (tolerance !== undefined && (parseQuantity(tolerance)?.nanos ?? 0n) < 0n)
    errors.push(fieldInvalid(`${field}.tolerance`, tolerance, 'must be greater than or equal to 0'));
  return errors;
}

function validatePolicy({ type, value, periodSeconds }: HPAScalingPolicy, field: string): readonly FieldError[] {
  const errors: FieldError[] = [];
  if (type !== 'Pods' && type !== 'Percent') errors.push(fieldNotSupported(`${field}.type`, type, ['Percent', 'Pods']));
  if (value <= 0) errors.push(fieldInvalid(`${field}.value`, value, 'must be greater than zero'));
  const place = `${field}.periodSeconds`;
  if (periodSeconds <= 0) errors.push(fieldInvalid(place, periodSeconds, 'must be greater than zero'));
  if (periodSeconds > LONGEST.periodSeconds)
    errors.push(fieldInvalid(place, periodSeconds, `must be less than or equal to ${LONGEST.periodSeconds}`));
  return errors;
}

const SHOWN_METRICS = 2;

function metricsText({ spec: { metrics = [] }, status }: HorizontalPodAutoscaler): string {
  if (metrics.length === 0) return '<none>';
  const texts = metrics.slice(0, SHOWN_METRICS).map((metric, i) => metricText(metric, status.currentMetrics?.[i]));
  const more = metrics.length - SHOWN_METRICS;
  return texts.join(', ') + (more > 0 ? ` + ${more} more...` : '');
}

/** Returns the current and the target value: `10/20`, `cpu: 50%/80%`. */
function metricText(metric: MetricSpec, now: MetricStatus | undefined): string {
  const unknown = '<unknown>';
  const usage = metric.resource ?? metric.containerResource;
  if (usage !== undefined) {
    const current = (now?.resource ?? now?.containerResource)?.current;
    const { averageValue, averageUtilization: percent } = usage.target;
    if (averageValue !== undefined) return `${usage.name}: ${current?.averageValue ?? unknown}/${averageValue}`;
    const share = current?.averageUtilization;
    return `${usage.name}: ${share === undefined ? unknown : `${share}%`}/${percent === undefined ? '<auto>' : `${percent}%`}`;
  }
  if (metric.pods !== undefined)
    return `${now?.pods?.current.averageValue ?? unknown}/${metric.pods.target.averageValue ?? ''}`;
  const target = (metric.external ?? metric.object)?.target;
  const current = (now?.external ?? now?.object)?.current;
  if (target === undefined) return '<unknown type>';
  return target.averageValue === undefined
    ? `${current?.value ?? unknown}/${target.value ?? ''}`
    : `${current?.averageValue ?? unknown}/${target.averageValue} (avg)`;
}
