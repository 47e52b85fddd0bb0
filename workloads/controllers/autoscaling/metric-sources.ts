import type {
  ExternalMetricSource,
  MetricSpec,
  MetricStatus,
  MetricTarget,
  ObjectMetricSource,
  PodsMetricSource,
  ResourceMetricSource,
} from '../../../apiserver/api/autoscaling/horizontal-pod-autoscaler-v2.ts';
import { selectorText } from '../../../apiserver/api/meta/label-selector.ts';
import { formatQuantity } from '../../../apiserver/scheme/quantity.ts';
import { clampInt32 } from '../int32.ts';
import type { MetricsClient } from './metrics-client.ts';
import {
  MetricError,
  milliOf,
  proposeForAverage,
  proposeForTotal,
  proposeReplicas,
  type Workload,
} from './replicas.ts';

/** The replica count that one metric requires. */
export interface Measurement {
  readonly replicas: number;
  /** The metric's name in conditions and events. */
  readonly name: string;
  readonly status: MetricStatus;
}

/** A workload, and the client that reads its metrics. */
export interface Measured extends Workload {
  readonly metrics: MetricsClient;
}

/** Reads one metric of an autoscaler, and compares it with its target. Errors: MetricError. */
export async function measure(spec: MetricSpec, workload: Measured): Promise<Measurement> {
  const { type, pods, object, external } = spec;
  if (pods) return measurePods(pods, workload);
  if (object) return measureObject(object, workload);
  if (external) return measureExternal(external, workload);
  const source = spec.resource ?? spec.containerResource;
  if (!source) throw new MetricError(`unknown metric source type "${type}"`);
  const what = source.target.averageValue ? 'usage' : 'utilization';
  return explained(`failed to get ${source.name} ${what}`, measureResource(source, workload));
}

async function measureResource(
  { name, container, target: { averageValue, averageUtilization = 0 } }: ResourceMetricSource & { container?: string },
  workload: Measured,
): Promise<Measurement> {
  const samples = await explained(
    `unable to get metrics for resource ${name}`,
    workload.metrics.ofResource(name, container),
  );
  const target = averageValue ? { value: milliOf(averageValue) } : { utilization: averageUtilization };
  const proposal = proposeReplicas(workload, samples, { resource: name, container, target });
  const current = {
    averageValue: quantityOf(proposal.averageValue, name === 'memory' ? 'binary' : 'decimal'),
    ...(proposal.utilization !== undefined && { averageUtilization: clampInt32(proposal.utilization) }),
  };
  const utilization = `${container === undefined ? '' : 'container '}resource utilization (percentage of request)`;
  return {
    replicas: proposal.replicas,
    name: `${name} ${averageValue ? 'resource' : utilization}`,
    status:
      container === undefined
        ? { type: 'Resource', resource: { name, current } }
        : { type: 'ContainerResource', containerResource: { name, container, current } },
  };
}

async function measurePods({ metric, target }: PodsMetricSource, workload: Measured): Promise<Measurement> {
  const samples = await explained(`unable to get metric ${metric.name}`, workload.metrics.ofPods(metric));
  const wanted = { resource: '', container: undefined, target: { value: targetOf(target.averageValue) } };
  const { replicas, averageValue } = proposeReplicas(workload, samples, wanted);
  const current = { averageValue: quantityOf(averageValue) };
  return { replicas, name: `pods metric ${metric.name}`, status: { type: 'Pods', pods: { metric, current } } };
}

async function measureObject(source: ObjectMetricSource, workload: Measured): Promise<Measurement> {
  const { metric, describedObject, target } = source;
  const { kind, name } = describedObject;
  const total = await explained(
    `unable to get metric ${metric.name} of ${kind} ${name}`,
    workload.metrics.ofObject(source),
  );
  const { replicas, current } = compareTotal(workload, total, target);
  const status = { type: 'Object', object: { metric, describedObject, current } };
  return { replicas, name: `${kind} metric ${metric.name}`, status };
}

async function measureExternal({ metric, target }: ExternalMetricSource, workload: Measured): Promise<Measurement> {
  const name = `external metric ${metric.name}(${selectorText(metric.selector) || 'nil'})`;
  const total = await explained(`unable to get ${name}`, workload.metrics.ofExternal(metric));
  // Unlike for an object, Kubernetes goes by the field that is set.
  const type = target.averageValue ? 'AverageValue' : 'Value';
  const { replicas, current } = compareTotal(workload, total, { ...target, type });
  return { replicas, name, status: { type: 'External', external: { metric, current } } };
}

function compareTotal(workload: Workload, total: number, { type, value, averageValue }: MetricTarget) {
  if (type === 'Value')
    return { replicas: proposeForTotal(workload, total / targetOf(value)), current: { value: quantityOf(total) } };
  const current = { averageValue: quantityOf(Math.ceil(total / Math.max(1, workload.observed))) };
  return { replicas: proposeForAverage(workload, total / targetOf(averageValue)), current };
}

function targetOf(quantity: string | undefined): number {
  const target = milliOf(quantity ?? '0');
  if (target <= 0) throw new MetricError('the target has no value for its type');
  return target;
}

const quantityOf = (milli: number, format: 'binary' | 'decimal' = 'decimal'): string =>
  formatQuantity({ nanos: BigInt(milli) * 1_000_000n, format });

/** Puts `context` before the message of a MetricError. */
const explained = <T>(context: string, work: Promise<T>): Promise<T> =>
  work.catch((error: unknown) => {
    throw error instanceof MetricError ? new MetricError(`${context}: ${error.message}`) : error;
  });
