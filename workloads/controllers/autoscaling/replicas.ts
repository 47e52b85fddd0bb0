import type { Pod } from '../../../apiserver/api/core/pod.ts';
import type { AgeOf } from '../../../apiserver/controller-api/record.ts';
import { parseQuantity, roundUpToMilli } from '../../../apiserver/scheme/quantity.ts';
import type { AutoscalingSettings } from '../../controller-settings.ts';
import { requestsOf } from '../../scheduler/requests.ts';
import { podCondition } from '../core/pod-state.ts';

/** How many replicas a load needs. Source: Kubernetes pkg/controller/podautoscaler/replica_calculator.go. */

/** The usage of one resource, and its target per Pod. */
export interface Measure {
  /** Empty for a custom metric. */
  readonly resource: string;
  /** The only container to count. If undefined, all containers count. */
  readonly container: string | undefined;
  /** The target, in percent of the request or in thousandths of the unit. */
  readonly target: { readonly utilization: number } | { readonly value: number };
}

/** Deviations within these fractions of the target are ignored. */
export interface Tolerances {
  readonly up: number;
  readonly down: number;
}

export interface Proposal {
  readonly replicas: number;
  /** The average per Pod, in thousandths of the unit. */
  readonly averageValue: number;
  /** Percent of the request. */
  readonly utilization: number | undefined;
}

/** Thrown when no replica count can be proposed. */
export class MetricError extends Error {
  override readonly name = 'MetricError';
}

const NO_PODS = 'no pods returned by selector while calculating replica count';

/** The target of an autoscaler at one moment. */
export interface Workload extends Pick<AutoscalingSettings, 'startingMs' | 'firstReadyMs'> {
  readonly pods: readonly Pod[];
  /** The replicas in the spec and in the status of its scale. */
  readonly desired: number;
  readonly observed: number;
  readonly tolerances: Tolerances;
  readonly ageMs: AgeOf;
}

/** One Pod's value of a metric, in thousandths. */
export interface Sample {
  readonly value: number;
  /** When the measurement began, if it covers a period. */
  readonly sinceMs?: number | undefined;
}

/** Samples by the name of their Pod. */
export type Samples = ReadonlyMap<string, Sample>;

/** Returns the replica count for a metric of the whole workload that is at `ratio` times its target. */
export function proposeForTotal({ pods, desired, tolerances }: Workload, ratio: number): number {
  if (desired === 0) return Math.ceil(ratio);
  if (isWithin(tolerances, ratio)) return desired;
  if (pods.length === 0) throw new MetricError(`unable to calculate ready pods: ${NO_PODS}`);
  const ready = pods.filter((pod) => pod.status.phase === 'Running' && podCondition(pod, 'Ready')?.status === 'True');
  return Math.ceil(ratio * ready.length);
}

/** Returns the replica count for a metric of the whole workload that is at `ratio` times the target for one Pod. */
export const proposeForAverage = ({ observed, tolerances }: Workload, ratio: number): number =>
  isWithin(tolerances, ratio / observed) ? observed : Math.ceil(ratio);

/** Returns the replica count for a metric that each Pod reports. Errors: MetricError. */
export function proposeReplicas(workload: Workload, samples: Samples, measure: Measure): Proposal {
  const { pods, desired: current, tolerances } = workload;
  if (pods.length === 0) throw new MetricError(NO_PODS);
  const groups = groupPods(workload, samples, measure.resource);
  const counted = new Map(groups.ready);
  if (counted.size === 0) throw new MetricError('did not receive metrics for targeted pods (pods might be unready)');
  const wants = wantedOf(pods, measure);
  const first = ratioOf(counted, wants, measure);
  const result = { averageValue: first.average, utilization: first.utilization };
  const withUnready = groups.unready.size > 0 && first.ratio > 1;
  if (first.ratio === 1 || (!withUnready && groups.missing.size === 0))
    return {
      ...result,
      replicas: isWithin(tolerances, first.ratio) ? current : Math.ceil(first.ratio * groups.ready.size),
    };

  // Pods without metrics dampen the change: they count as idle on a scale-up, and as fully used on a scale-down.
  for (const pod of groups.missing) counted.set(pod, first.ratio < 1 ? fullUsage(wants.get(pod) ?? 0, measure) : 0);
  if (withUnready) for (const pod of groups.unready) counted.set(pod, 0);
  const { ratio } = ratioOf(counted, wants, measure);
  const replicas = Math.ceil(ratio * counted.size);
  const turnsRound = (first.ratio < 1 && ratio > 1) || (first.ratio > 1 && ratio < 1);
  const isWrongWay = (ratio < 1 && replicas > current) || (ratio > 1 && replicas < current);
  return { ...result, replicas: isWithin(tolerances, ratio) || turnsRound || isWrongWay ? current : replicas };
}

const isWithin = ({ up, down }: Tolerances, ratio: number): boolean => 1 - down <= ratio && ratio <= 1 + up;

interface Groups {
  readonly ready: ReadonlyMap<Pod, number>;
  readonly unready: ReadonlySet<Pod>;
  /** Running Pods without metrics. */
  readonly missing: ReadonlySet<Pod>;
}

function groupPods(workload: Workload, samples: Samples, resource: string): Groups {
  const groups = { ready: new Map<Pod, number>(), unready: new Set<Pod>(), missing: new Set<Pod>() };
  for (const pod of workload.pods) {
    const sample = samples.get(pod.metadata.name ?? '');
    if (pod.metadata.deletionTimestamp || pod.status.phase === 'Failed') continue;
    if (pod.status.phase === 'Pending') groups.unready.add(pod);
    else if (sample === undefined) groups.missing.add(pod);
    else if (resource === 'cpu' && isStarting(pod, sample, workload)) groups.unready.add(pod);
    else groups.ready.set(pod, sample.value);
  }
  return groups;
}

/** Reports whether a Pod is still starting, so that its CPU usage does not reflect its load. */
function isStarting(pod: Pod, { sinceMs }: Sample, { ageMs, startingMs, firstReadyMs }: Workload): boolean {
  const condition = podCondition(pod, 'Ready');
  const startedMs = Date.parse(pod.status.startTime ?? '');
  if (condition === undefined || Number.isNaN(startedMs)) return true;
  const changedMs = Date.parse(condition.lastTransitionTime ?? '') || 0;
  const isUnready = condition.status === 'False';
  if (ageMs(pod, startedMs) < startingMs) return isUnready || (sinceMs !== undefined && sinceMs < changedMs);
  return isUnready && startedMs + firstReadyMs > changedMs;
}

/** Returns each Pod's request in thousandths; empty if the target does not need it. Errors: MetricError. */
function wantedOf(pods: readonly Pod[], { resource, container, target }: Measure): ReadonlyMap<Pod, number> {
  if (!('utilization' in target)) return new Map();
  return new Map(pods.map((pod) => [pod, requestOf(pod, resource, container)]));
}

function requestOf(pod: Pod, resource: string, container: string | undefined): number {
  const { metadata, spec } = pod;
  const whole =
    container === undefined && spec.resources?.requests
      ? requestsOf({ ...spec, overhead: undefined }).get(resource)
      : undefined;
  if (whole !== undefined) return whole;
  const sidecars = (spec.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always');
  const counted = [...(spec.containers ?? []), ...sidecars].filter(
    ({ name }) => container === undefined || name === container,
  );
  if (counted.length === 0) throw new MetricError(`container ${container} not found in Pod ${metadata.name}`);
  return counted.reduce((sum, { name, resources }) => {
    const request = resources.requests?.[resource];
    if (request === undefined)
      throw new MetricError(`missing request for ${resource} in container ${name} of Pod ${metadata.name}`);
    return sum + milliOf(request);
  }, 0);
}

const MAX_MILLI = 2 ** 63;

/** Returns a quantity in thousandths of its unit, rounded up and limited to the range of an int64. */
export function milliOf(text: string): number {
  const quantity = parseQuantity(text);
  const milli = quantity === undefined ? 0 : Number(roundUpToMilli(quantity).nanos / 1_000_000n);
  return Math.max(-MAX_MILLI, Math.min(milli, MAX_MILLI));
}

/** Returns the usage of a fully loaded Pod. */
const fullUsage = (request: number, { target }: Measure): number =>
  'value' in target ? target.value : (request * Math.max(100, target.utilization)) / 100;

function ratioOf(
  usages: ReadonlyMap<Pod, number>,
  wants: ReadonlyMap<Pod, number>,
  { target }: Measure,
): { readonly ratio: number; readonly average: number; readonly utilization: number | undefined } {
  const used = [...usages.values()].reduce((sum, value) => sum + value, 0);
  const average = Math.trunc(used / usages.size);
  if ('value' in target) return { ratio: average / target.value, average, utilization: undefined };
  const wanted = [...usages.keys()].reduce((sum, pod) => sum + (wants.get(pod) ?? 0), 0);
  if (wanted === 0) throw new MetricError('no metrics returned matched known pods');
  const utilization = Math.trunc((used * 100) / wanted);
  return { ratio: utilization / target.utilization, average, utilization };
}
