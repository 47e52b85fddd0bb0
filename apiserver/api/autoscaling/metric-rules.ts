import { type FieldError, fieldForbidden, fieldInvalid, fieldNotSupported, fieldRequired } from '../../errors.ts';
import { dns1123Label, pathSegment } from '../../scheme/names.ts';
import { parseQuantity } from '../../scheme/quantity.ts';
import type {
  ContainerResourceMetricSource,
  CrossVersionObjectReference,
  ExternalMetricSource,
  MetricIdentifier,
  MetricSpec,
  MetricTarget,
  ObjectMetricSource,
  PodsMetricSource,
  ResourceMetricSource,
} from './horizontal-pod-autoscaler-v2.ts';

/** Validation of the metrics of a HorizontalPodAutoscaler. Source: Kubernetes apis/autoscaling/validation. */

/** The apiVersions that a reference may have. */
export type ApiVersionRule = 'any' | 'valid' | 'with-group';

const TYPES = ['ContainerResource', 'External', 'Object', 'Pods', 'Resource'];
/** The field that describes a metric of each type; the first one that is set is validated. */
const SOURCES = ['object', 'external', 'pods', 'resource', 'containerResource'] as const;
type Source = (typeof SOURCES)[number];

export function validateMetric(metric: MetricSpec, field: string, rule: ApiVersionRule): readonly FieldError[] {
  const { type } = metric;
  const errors: FieldError[] = [];
  if (type === '') errors.push(fieldRequired(`${field}.type`, 'must specify a metric source type'));
  const isKnown = TYPES.includes(type);
  if (!isKnown) errors.push(fieldNotSupported(`${field}.type`, type, TYPES));
  const given = SOURCES.filter((source) => metric[source] !== undefined);
  const first = given[0];
  if (first !== undefined) errors.push(...validateSource(metric, first, `${field}.${first}`, rule));
  const expected = type.charAt(0).toLowerCase() + type.slice(1);
  if (!isKnown) errors.push(fieldNotSupported(`${field}.type`, type, TYPES));
  else if (metric[expected as Source] === undefined)
    errors.push(fieldRequired(`${field}.${expected}`, 'must populate information for the given metric source'));
  if (given.length === 1) return errors;
  const others = given.filter((source) => source !== expected);
  return [
    ...errors,
    ...others.map((source) => fieldForbidden(`${field}.${source}`, 'must populate the given metric source only')),
  ];
}

function validateSource(
  metric: MetricSpec,
  source: Source,
  field: string,
  rule: ApiVersionRule,
): readonly FieldError[] {
  const { object, external, pods, resource, containerResource } = metric;
  if (source === 'object' && object !== undefined) return validateObject(object, field, rule);
  if (source === 'external' && external !== undefined) return validateExternal(external, field);
  if (source === 'pods' && pods !== undefined) return validatePods(pods, field);
  if (source === 'resource' && resource !== undefined) return validateResource(resource, field);
  return containerResource === undefined ? [] : validateContainerResource(containerResource, field);
}

function validateObject(
  { describedObject, metric, target }: ObjectMetricSource,
  field: string,
  rule: ApiVersionRule,
): readonly FieldError[] {
  const errors = [
    ...validateReference(describedObject, `${field}.describedObject`, rule),
    ...validateIdentifier(metric, `${field}.metric`),
    ...validateTarget(target, `${field}.target`),
  ];
  if (target.value === undefined && target.averageValue === undefined)
    errors.push(fieldRequired(`${field}.target.averageValue`, 'must set either a target value or averageValue'));
  return errors;
}

function validateExternal({ metric, target }: ExternalMetricSource, field: string): readonly FieldError[] {
  const errors = [...validateIdentifier(metric, `${field}.metric`), ...validateTarget(target, `${field}.target`)];
  const given = Number(target.value !== undefined) + Number(target.averageValue !== undefined);
  const neither = 'must set either a target value for metric or a per-pod target';
  const both = 'may not set both a target value for metric and a per-pod target';
  if (given === 0) errors.push(fieldRequired(`${field}.target.averageValue`, neither));
  if (given === 2) errors.push(fieldForbidden(`${field}.target.value`, both));
  return errors;
}

function validatePods({ metric, target }: PodsMetricSource, field: string): readonly FieldError[] {
  const errors = [...validateIdentifier(metric, `${field}.metric`), ...validateTarget(target, `${field}.target`)];
  if (target.averageValue === undefined)
    errors.push(fieldRequired(`${field}.target.averageValue`, 'must specify a positive target averageValue'));
  return errors;
}

function validateResource({ name, target }: ResourceMetricSource, field: string): readonly FieldError[] {
  const errors = name === '' ? [fieldRequired(`${field}.name`, 'must specify a resource name')] : [];
  return [...errors, ...validateUsage(target, `${field}.target`)];
}

function validateContainerResource(source: ContainerResourceMetricSource, field: string): readonly FieldError[] {
  const { name, container, target } = source;
  const errors: FieldError[] = [];
  if (name === '') errors.push(fieldRequired(`${field}.name`, 'must specify a resource name'));
  else if (!name.includes('/') && !isContainerResource(name)) {
    for (const why of [
      'must be a standard resource type or fully qualified',
      'must be a standard resource for containers',
    ])
      errors.push(fieldInvalid(`${field}.name`, name, why));
  }
  if (container === '') errors.push(fieldRequired(`${field}.container`, 'must specify a container'));
  else for (const text of dns1123Label(container)) errors.push(fieldInvalid(`${field}.container`, container, text));
  return [...errors, ...validateUsage(target, `${field}.target`)];
}

const isContainerResource = (name: string): boolean =>
  ['cpu', 'memory', 'ephemeral-storage'].includes(name) || name.startsWith('hugepages-');

/** The target for a resource: an amount, or a percentage of the requests. */
function validateUsage(target: MetricTarget, field: string): readonly FieldError[] {
  const errors = [...validateTarget(target, field)];
  const given = Number(target.averageUtilization !== undefined) + Number(target.averageValue !== undefined);
  const neither = 'must set either a target raw value or a target utilization';
  const both = 'may not set both a target raw value and a target utilization';
  if (given === 0) errors.push(fieldRequired(`${field}.averageUtilization`, neither));
  if (given === 2) errors.push(fieldForbidden(`${field}.averageValue`, both));
  return errors;
}

function validateTarget(target: MetricTarget, field: string): readonly FieldError[] {
  const { type, averageUtilization } = target;
  const errors: FieldError[] = [];
  if (type === '') errors.push(fieldRequired(`${field}.type`, 'must specify a metric target type'));
  if (!['Utilization', 'Value', 'AverageValue'].includes(type))
    errors.push(fieldInvalid(`${field}.type`, type, 'must be either Utilization, Value, or AverageValue'));
  for (const amount of ['value', 'averageValue'] as const) {
    const text = target[amount];
    if (text !== undefined && (parseQuantity(text)?.nanos ?? 0n) <= 0n)
      errors.push(fieldInvalid(`${field}.${amount}`, text, 'must be positive'));
  }
  if (averageUtilization !== undefined && averageUtilization < 1)
    errors.push(fieldInvalid(`${field}.averageUtilization`, averageUtilization, 'must be greater than 0'));
  return errors;
}

function validateIdentifier({ name }: MetricIdentifier, field: string): readonly FieldError[] {
  if (name === '') return [fieldRequired(`${field}.name`, 'must specify a metric name')];
  return pathSegment(name, false).map((text) => fieldInvalid(`${field}.name`, name, text));
}

export function validateReference(
  reference: CrossVersionObjectReference,
  field: string,
  rule: ApiVersionRule,
): readonly FieldError[] {
  const errors: FieldError[] = [];
  for (const part of ['kind', 'name'] as const) {
    const text = reference[part];
    if (text === '') errors.push(fieldRequired(`${field}.${part}`, ''));
    else for (const why of pathSegment(text, false)) errors.push(fieldInvalid(`${field}.${part}`, text, why));
  }
  const { apiVersion = '' } = reference;
  const problem = apiVersionProblem(apiVersion, rule);
  return problem === undefined ? errors : [...errors, fieldInvalid(`${field}.apiVersion`, apiVersion, problem)];
}

export function apiVersionProblem(apiVersion: string, rule: ApiVersionRule): string | undefined {
  if (rule === 'any') return undefined;
  const slashes = apiVersion.split('/').length - 1;
  if (slashes > 1) return `unexpected GroupVersion string: ${apiVersion}`;
  const hasGroup = slashes === 1 && !apiVersion.startsWith('/');
  return rule === 'with-group' && !hasGroup ? 'apiVersion must specify API group' : undefined;
}
