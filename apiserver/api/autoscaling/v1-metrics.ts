import type { LabelSelector } from '../../scheme/meta-v1.ts';
import type {
  CrossVersionObjectReference,
  MetricSpec,
  MetricStatus,
  MetricTarget,
} from './horizontal-pod-autoscaler-v2.ts';

/**
 * Metrics in the form of the autoscaling/v1 annotations, which have their own field names. Fields are in Go's order, so
 * that both servers write the same text. Source: Kubernetes apis/autoscaling/v1/conversion.go.
 */
interface V1Source {
  target?: CrossVersionObjectReference;
  metricName?: string;
  metricSelector?: LabelSelector;
  name?: string;
  targetValue?: string;
  targetAverageUtilization?: number;
  targetAverageValue?: string;
  container?: string;
  selector?: LabelSelector;
  averageValue?: string;
  currentValue?: string;
  currentAverageUtilization?: number;
  currentAverageValue?: string;
}
export interface V1Metric {
  type: string;
  object?: V1Source;
  pods?: V1Source;
  resource?: V1Source;
  containerResource?: V1Source;
  external?: V1Source;
}

const given = <T extends object>(object: T): T =>
  Object.fromEntries(Object.entries(object).filter(([, value]) => value !== undefined)) as T;
const referenceOf = ({ kind, name, apiVersion }: CrossVersionObjectReference): CrossVersionObjectReference =>
  given({ kind, name, apiVersion });

export function toV1Metric({ type, object, pods, resource, containerResource, external }: MetricSpec): V1Metric {
  return given({
    type,
    object: object && {
      target: referenceOf(object.describedObject),
      metricName: object.metric.name,
      targetValue: object.target.value ?? '0',
      ...given({ selector: object.metric.selector, averageValue: object.target.averageValue }),
    },
    pods: pods && {
      metricName: pods.metric.name,
      targetAverageValue: pods.target.averageValue ?? '0',
      ...given({ selector: pods.metric.selector }),
    },
    resource: resource && given({ name: resource.name, ...usageOf(resource.target) }),
    containerResource:
      containerResource &&
      given({
        name: containerResource.name,
        ...usageOf(containerResource.target),
        container: containerResource.container,
      }),
    external:
      external &&
      given({
        metricName: external.metric.name,
        metricSelector: external.metric.selector,
        targetValue: external.target.value,
        targetAverageValue: external.target.averageValue,
      }),
  } as V1Metric);
}

const usageOf = ({ averageUtilization, averageValue }: MetricTarget): V1Source =>
  ({ targetAverageUtilization: averageUtilization, targetAverageValue: averageValue }) as V1Source;

export function fromV1Metric({ type, object, pods, resource, containerResource, external }: V1Metric): MetricSpec {
  return given({
    type,
    object: object && {
      describedObject: referenceOf(object.target ?? { kind: '', name: '' }),
      target: objectTarget(object),
      metric: given({ name: object.metricName ?? '', selector: object.selector }),
    },
    pods: pods && {
      metric: given({ name: pods.metricName ?? '', selector: pods.selector }),
      target: { type: 'AverageValue', averageValue: pods.targetAverageValue ?? '0' },
    },
    resource: resource && { name: resource.name ?? '', target: usageTarget(resource) },
    containerResource: containerResource && {
      name: containerResource.name ?? '',
      target: usageTarget(containerResource),
      container: containerResource.container ?? '',
    },
    external: external && {
      metric: given({ name: external.metricName ?? '', selector: external.metricSelector }),
      target: given({
        type: external.targetValue === undefined ? 'AverageValue' : 'Value',
        value: external.targetValue,
        averageValue: external.targetAverageValue,
      }),
    },
  } as MetricSpec);
}

function objectTarget({ targetValue = '0', averageValue }: V1Source): MetricTarget {
  if (averageValue === undefined) return { type: 'Value', value: targetValue };
  return { type: 'AverageValue', ...(targetValue === '0' ? {} : { value: targetValue }), averageValue };
}

const usageTarget = ({ targetAverageUtilization, targetAverageValue }: V1Source): MetricTarget =>
  given({
    type: targetAverageUtilization === undefined ? 'AverageValue' : 'Utilization',
    averageValue: targetAverageValue,
    averageUtilization: targetAverageUtilization,
  });

export function toV1Status({ type, object, pods, resource, containerResource, external }: MetricStatus): V1Metric {
  return given({
    type,
    object: object && {
      target: referenceOf(object.describedObject),
      metricName: object.metric.name,
      currentValue: object.current.value ?? '0',
      ...given({ selector: object.metric.selector, averageValue: object.current.averageValue }),
    },
    pods: pods && {
      metricName: pods.metric.name,
      currentAverageValue: pods.current.averageValue ?? '0',
      ...given({ selector: pods.metric.selector }),
    },
    resource: resource && { name: resource.name, ...currentOf(resource.current) },
    containerResource: containerResource && {
      name: containerResource.name,
      ...currentOf(containerResource.current),
      container: containerResource.container,
    },
    external: external && {
      metricName: external.metric.name,
      ...given({ metricSelector: external.metric.selector }),
      currentValue: external.current.value ?? '0',
      ...given({ currentAverageValue: external.current.averageValue }),
    },
  } as V1Metric);
}

type Current = NonNullable<MetricStatus['resource']>['current'];

const currentOf = ({ averageUtilization, averageValue = '0' }: Current): V1Source => ({
  ...(averageUtilization === undefined ? {} : { currentAverageUtilization: averageUtilization }),
  currentAverageValue: averageValue,
});

export function fromV1Status({ type, object, pods, resource, containerResource, external }: V1Metric): MetricStatus {
  return given({
    type,
    object: object && {
      metric: given({ name: object.metricName ?? '', selector: object.selector }),
      current: given({ value: object.currentValue ?? '0', averageValue: object.averageValue }),
      describedObject: referenceOf(object.target ?? { kind: '', name: '' }),
    },
    pods: pods && {
      metric: given({ name: pods.metricName ?? '', selector: pods.selector }),
      current: { averageValue: pods.currentAverageValue ?? '0' },
    },
    resource: resource && { name: resource.name ?? '', current: currentUsage(resource) },
    containerResource: containerResource && {
      name: containerResource.name ?? '',
      current: currentUsage(containerResource),
      container: containerResource.container ?? '',
    },
    external: external && {
      metric: given({ name: external.metricName ?? '', selector: external.metricSelector }),
      current: given({ value: external.currentValue ?? '0', averageValue: external.currentAverageValue }),
    },
  } as MetricStatus);
}

const currentUsage = ({ currentAverageValue = '0', currentAverageUtilization }: V1Source): Current =>
  given({ averageValue: currentAverageValue, averageUtilization: currentAverageUtilization });
