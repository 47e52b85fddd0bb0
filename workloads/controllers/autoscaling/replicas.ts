import type { Pod } from '../../../apiserver/api/core/pod.ts';
import { parseQuantity } from '../../../apiserver/scheme/quantity.ts';
import { podCondition } from '../core/pod-state.ts';
import type { UsageOf } from './usage.ts';

/** How many replicas a load needs. Source: Kubernetes pkg/controller/podautoscaler/replica_calculator.go. */

/** The usage of one resource, and its target per Pod. */
export interface Measure {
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

/** Thrown when no replica count can be proposed. The message is kube-controller-manager's. */
export class MetricError extends Error {
  override readonly name = 'MetricError';
}

/** A Pod that started less than this long ago may still be initializing. */
const STARTING_MS = 5 * 60_000;
const FIRST_READY_MS = 30_000;

export function proposeReplicas(
  pods: readonly Pod[],
  current: number,
  measure: Measure,
  {
    usageOf,
    tolerances,
    nowMs,
  }: { readonly usageOf: UsageOf; readonly tolerances: Tolerances; readonly nowMs: number },
): Proposal {
  const usages = new Map<Pod, number>();
  for (const pod of pods) {
    const usage = usedBy(measure, usageOf(pod, pods));
    if (usage !== undefined) usages.set(pod, usage);
  }
  if (usages.size === 0)
    throw new MetricError(
      `unable to get metrics for resource ${measure.resource}: no metrics returned from resource metrics API`,
    );
  if (pods.length === 0) throw new MetricError('no pods returned by selector while calculating replica count');
  const groups = groupPods(pods, usages, measure.resource, nowMs);
  const counted = new Map([...usages].filter(([pod]) => groups.ready.has(pod)));
  if (counted.size === 0) throw new MetricError('did not receive metrics for targeted pods (pods might be unready)');
  const wants = wantedOf(pods, measure);
  const first = ratioOf(counted, wants, measure);
  const result = { averageValue: first.average, utilization: first.utilization };
  const isWithin = (ratio: number): boolean => 1 - tolerances.down <= ratio && ratio <= 1 + tolerances.up;
  const withUnready = groups.unready.size > 0 && first.ratio > 1;
  if (!withUnready && groups.missing.size === 0)
    return { ...result, replicas: isWithin(first.ratio) ? current : Math.ceil(first.ratio * groups.ready.size) };

  // Pods without metrics dampen the change: they count as idle on a scale-up, and as fully used on a scale-down.
  for (const pod of groups.missing) counted.set(pod, first.ratio < 1 ? fullUsage(wants.get(pod) ?? 0, measure) : 0);
  if (withUnready) for (const pod of groups.unready) counted.set(pod, 0);
  const { ratio } = ratioOf(counted, wants, measure);
  const replicas = Math.ceil(ratio * counted.size);
  const turnsRound = (first.ratio < 1 && ratio > 1) || (first.ratio > 1 && ratio < 1);
  const isWrongWay = (ratio < 1 && replicas > current) || (ratio > 1 && replicas < current);
  return { ...result, replicas: isWithin(ratio) || turnsRound || isWrongWay ? current : replicas };
}

function usedBy({ resource, container }: Measure, usage: ReturnType<UsageOf>): number | undefined {
  if (usage === undefined) return undefined;
  const parts = [...usage].filter(([name]) => container === undefined || name === container);
  return parts.length === 0 ? undefined : parts.reduce((sum, [, of]) => sum + (of[resource] ?? 0), 0);
}

interface Groups {
  readonly ready: ReadonlySet<Pod>;
  readonly unready: ReadonlySet<Pod>;
  /** Running Pods without metrics. */
  readonly missing: ReadonlySet<Pod>;
}

function groupPods(pods: readonly Pod[], usages: ReadonlyMap<Pod, number>, resource: string, nowMs: number): Groups {
  const groups = { ready: new Set<Pod>(), unready: new Set<Pod>(), missing: new Set<Pod>() };
  for (const pod of pods) {
    if (pod.metadata.deletionTimestamp || pod.status.phase === 'Failed') continue;
    if (pod.status.phase === 'Pending') groups.unready.add(pod);
    else if (!usages.has(pod)) groups.missing.add(pod);
    else groups[resource === 'cpu' && isStarting(pod, nowMs) ? 'unready' : 'ready'].add(pod);
  }
  return groups;
}

/** Reports whether a Pod is still starting, so that its CPU usage does not reflect its load. */
function isStarting(pod: Pod, nowMs: number): boolean {
  const condition = podCondition(pod, 'Ready');
  const startedMs = Date.parse(pod.status.startTime ?? '');
  if (condition === undefined || Number.isNaN(startedMs)) return true;
  if (condition.status !== 'False') return false;
  return startedMs + STARTING_MS > nowMs || startedMs + FIRST_READY_MS > Date.parse(condition.lastTransitionTime ?? '');
}

/** Returns each Pod's request in thousandths; empty if the target does not need it. Errors: MetricError. */
function wantedOf(pods: readonly Pod[], { resource, container, target }: Measure): ReadonlyMap<Pod, number> {
  if (!('utilization' in target)) return new Map();
  return new Map(pods.map((pod) => [pod, requestOf(pod, resource, container)]));
}

function requestOf(pod: Pod, resource: string, container: string | undefined): number {
  const { metadata, spec } = pod;
  const whole = container === undefined ? spec.resources?.requests?.[resource] : undefined;
  if (whole !== undefined) return milliOf(whole);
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

/** Thousandths of the unit. */
export const milliOf = (text: string): number => Number((parseQuantity(text)?.nanos ?? 0n) / 1_000_000n);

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
