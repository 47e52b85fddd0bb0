import {
  horizontalPodAutoscaler as autoscalerShape,
  type HorizontalPodAutoscaler,
  type HorizontalPodAutoscalerStatus,
  type HPAScalingRules,
  type MetricSpec,
  type MetricStatus,
} from '../../../apiserver/api/autoscaling/horizontal-pod-autoscaler-v2.ts';
import type { Scale } from '../../../apiserver/api/autoscaling/scale.ts';
import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import type { Scales } from '../../../apiserver/client/api-client.ts';
import { timestamp } from '../../../apiserver/client/calls.ts';
import { type ControllerRecord, defineController, type Tools } from '../../../apiserver/client/record.ts';
import { each, keyText } from '../../../apiserver/client/watches.ts';
import { ApiError } from '../../../apiserver/errors.ts';
import { formatQuantity } from '../../../apiserver/scheme/quantity.ts';
import { parseLabelSelector } from '../../../apiserver/selectors/label-selector.ts';
import { Pacer } from '../../../io/pacer.ts';
import { messageOf } from '../core/pod-control.ts';
import { clampInt32 } from '../int32.ts';
import { ScalingHistory } from './history.ts';
import { MetricError, milliOf, type Proposal, proposeReplicas } from './replicas.ts';
import type { Usage, UsageOf } from './usage.ts';

/** The interval at which each autoscaler is evaluated. Source: --horizontal-pod-autoscaler-sync-period. */
const SYNC_MS = 15_000;
const TOLERANCE = 0.1;
const COMPONENT = 'horizontal-pod-autoscaler';

/**
 * Scales workloads with their load. Source: Kubernetes pkg/controller/podautoscaler. Only resource metrics are
 * supported; other types are reported as errors.
 */
export function autoscalingController(targets: Scales, usageOf: UsageOf): ControllerRecord {
  const histories = new Map<string, ScalingHistory>();
  /**
   * When each was last evaluated, and with which spec. Its own status update also wakes the controller, and must not
   * trigger another evaluation.
   */
  const looked = new Map<string, { readonly atMs: number; readonly spec: HorizontalPodAutoscaler['spec'] }>();
  return defineController({
    name: 'horizontalpodautoscaling',
    component: COMPONENT,
    watches: [each(autoscalerShape)],
    async reconcile(key, tools) {
      const autoscaler = tools.get(autoscalerShape, key.namespace, key.name);
      if (autoscaler === undefined) {
        histories.delete(keyText(key));
        looked.delete(keyText(key));
        return;
      }
      const last = looked.get(keyText(key));
      const waitMs = last === undefined ? 0 : last.atMs + SYNC_MS - tools.clock.wallMs();
      if (waitMs > 0 && same(last?.spec, autoscaler.spec)) {
        tools.again(waitMs);
        return;
      }
      looked.set(keyText(key), { atMs: tools.clock.wallMs(), spec: autoscaler.spec });
      const sync = new Sync(autoscaler, tools);
      const target = await readTarget(targets, sync);
      if (target !== undefined) {
        const current = target.spec.replicas ?? 0;
        const history = histories.get(keyText(key)) ?? new ScalingHistory(current, sync.nowMs);
        histories.set(keyText(key), history);
        await rescale(targets, sync, await decide(sync, target, history, usageOf), history);
      }
      await sync.save();
      tools.again(SYNC_MS);
    },
  });
}

/** One evaluation of an autoscaler, which collects its new status. */
class Sync {
  readonly autoscaler: HorizontalPodAutoscaler;
  readonly tools: Tools;
  readonly status: HorizontalPodAutoscalerStatus;
  readonly nowMs: number;

  constructor(autoscaler: HorizontalPodAutoscaler, tools: Tools) {
    this.autoscaler = autoscaler;
    this.tools = tools;
    this.status = structuredClone(autoscaler.status);
    this.nowMs = tools.clock.wallMs();
  }

  condition(type: ConditionType, isTrue: boolean, reason: string, message: string): void {
    const conditions = this.status.conditions ?? [];
    const before = conditions.find((condition) => condition.type === type);
    const status = isTrue ? 'True' : 'False';
    const lastTransitionTime = before?.status === status ? before.lastTransitionTime : timestamp(this.nowMs);
    const next = { type, status, lastTransitionTime, reason, message };
    this.status.conditions =
      before === undefined ? [...conditions, next] : conditions.map((each) => (each === before ? next : each));
  }

  event(type: 'Normal' | 'Warning', reason: string, message: string): void {
    this.tools.event(this.autoscaler, { type, reason, message });
  }

  async save(): Promise<void> {
    const { autoscaler, status, tools } = this;
    if (same(status, autoscaler.status)) return;
    const change = (draft: HorizontalPodAutoscaler): void => void (draft.status = status);
    await tools.update<HorizontalPodAutoscaler>(autoscalerShape, autoscaler, change, { subresource: 'status' });
  }
}

type ConditionType = 'AbleToScale' | 'ScalingActive' | 'ScalingLimited';

/** Returns undefined, and sets the conditions, if the target does not exist or cannot be scaled. */
async function readTarget(targets: Scales, sync: Sync): Promise<Scale | undefined> {
  const { metadata, spec } = sync.autoscaler;
  const message = "the HPA controller was able to get the target's current scale";
  try {
    const target = await targets.read(metadata.namespace ?? '', spec.scaleTargetRef);
    sync.condition('AbleToScale', true, 'SucceededGetScale', message);
    return target;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    sync.event('Warning', 'FailedGetScale', error.message);
    const problem = `the HPA controller was unable to get the target's current scale: ${error.message}`;
    sync.condition('AbleToScale', false, 'FailedGetScale', problem);
    return undefined;
  }
}

/** A scaling decision: the current and desired replica counts, and the reason. */
interface Decision {
  readonly from: number;
  readonly to: number;
  readonly reason: string;
}

async function decide(sync: Sync, target: Scale, history: ScalingHistory, usageOf: UsageOf): Promise<Decision> {
  const { spec } = sync.autoscaler;
  const { minReplicas = 1, maxReplicas } = spec;
  const from = target.spec.replicas ?? 0;
  if (from === 0) {
    const message = 'scaling is disabled since the replica count of the target is zero';
    sync.condition('ScalingActive', false, 'ScalingDisabled', message);
    return { from, to: from, reason: '' };
  }
  if (from > maxReplicas) return { from, to: maxReplicas, reason: 'Current number of replicas above Spec.MaxReplicas' };
  if (from < minReplicas) return { from, to: minReplicas, reason: 'Current number of replicas below Spec.MinReplicas' };
  const proposed = await propose(sync, target, usageOf);
  sync.status.currentMetrics = proposed.metrics;
  if (proposed.replicas === undefined) return { from, to: from, reason: '' };
  const stable = history.stabilize(proposed.replicas, from, spec.behavior, sync.nowMs);
  sync.condition('AbleToScale', true, stable.reason, stable.message);
  const limited = history.limit(stable.replicas, from, spec, sync.nowMs);
  sync.condition('ScalingLimited', limited.isLimited, limited.reason, limited.message);
  const reason = limited.replicas > from ? `${proposed.metric} above target` : 'All metrics below target';
  return { from, to: limited.replicas, reason };
}

async function rescale(
  targets: Scales,
  sync: Sync,
  { from, to, reason }: Decision,
  history: ScalingHistory,
): Promise<void> {
  const { status, nowMs } = sync;
  const { metadata, spec } = sync.autoscaler;
  status.currentReplicas = from;
  status.desiredReplicas = to;
  if (to === from) return;
  try {
    await targets.write(metadata.namespace ?? '', spec.scaleTargetRef, { replicas: to, component: COMPONENT });
  } catch (error) {
    const why = messageOf(error);
    sync.condition(
      'AbleToScale',
      false,
      'FailedUpdateScale',
      `the HPA controller was unable to update the target scale: ${why}`,
    );
    sync.event('Warning', 'FailedRescale', `New size: ${to}; reason: ${reason}; error: ${why}`);
    status.desiredReplicas = sync.autoscaler.status.desiredReplicas;
    return;
  }
  const message = `the HPA controller was able to update the target scale to ${to}`;
  sync.condition('AbleToScale', true, 'SucceededRescale', message);
  sync.event('Normal', 'SuccessfulRescale', `New size: ${to}; reason: ${reason}`);
  history.changed(from, to, nowMs);
  status.lastScaleTime = timestamp(nowMs);
}

interface Proposed {
  /** Undefined if no metric yields a count, or a failed metric might require more. */
  readonly replicas: number | undefined;
  readonly metric: string;
  readonly metrics: MetricStatus[];
}

/** Returns the highest replica count that any metric requires. */
async function propose(sync: Sync, target: Scale, usageOf: UsageOf): Promise<Proposed> {
  const { autoscaler, tools } = sync;
  const selector = parseLabelSelector(target.status.selector ?? '');
  const all = tools.list(podShape, autoscaler.metadata.namespace ?? '');
  const pods = selector.everything ? [] : all.filter(({ metadata }) => selector.matches(metadata.labels ?? {}));
  const usages = new Map(pods.map((pod) => [pod, usageOf(pod, all)]));
  const outcomes: (Outcome & { readonly metric: MetricSpec })[] = [];
  await new Pacer(tools.clock).each(autoscaler.spec.metrics ?? [], (metric) => {
    outcomes.push({ metric, ...proposalOf(sync, metric, target, usages) });
  });
  const proposals = outcomes.flatMap(({ metric, proposal }) => (proposal === undefined ? [] : [{ metric, proposal }]));
  const metrics = proposals.map(({ metric, proposal }) => statusOf(metric, proposal));
  const failure = outcomes.find(({ proposal }) => proposal === undefined);
  const [greatest] = proposals.toSorted((a, b) => b.proposal.replicas - a.proposal.replicas);
  if (greatest === undefined || (failure !== undefined && greatest.proposal.replicas < (target.spec.replicas ?? 0))) {
    const { reason = 'InvalidMetricSourceType', message = 'there are no metrics' } = failure ?? {};
    sync.condition('ScalingActive', false, reason, `the HPA was unable to compute the replica count: ${message}`);
    return { replicas: undefined, metric: '', metrics };
  }
  const metric = nameOf(greatest.metric);
  const message = `the HPA was able to successfully calculate a replica count from ${metric}`;
  sync.condition('ScalingActive', true, 'ValidMetricFound', message);
  return { replicas: greatest.proposal.replicas, metric, metrics };
}

interface Outcome {
  readonly proposal?: Proposal;
  /** The reason why there is no decision. */
  readonly reason?: string;
  readonly message?: string;
}

function proposalOf(
  sync: Sync,
  metric: MetricSpec,
  target: Scale,
  usages: ReadonlyMap<Pod, Usage | undefined>,
): Outcome {
  const { autoscaler, nowMs } = sync;
  const { behavior } = autoscaler.spec;
  const source = metric.resource ?? metric.containerResource;
  try {
    if (!source) throw new MetricError(`metrics of the type ${metric.type} need a metrics API that is not available`);
    const { averageUtilization, averageValue } = source.target;
    const measure = {
      resource: source.name,
      container: metric.containerResource?.container,
      target: averageValue ? { value: milliOf(averageValue) } : { utilization: averageUtilization ?? 0 },
    };
    const tolerances = { up: toleranceOf(behavior?.scaleUp), down: toleranceOf(behavior?.scaleDown) };
    const rules = { usageOf: (pod: Pod) => usages.get(pod), tolerances, nowMs };
    return { proposal: proposeReplicas([...usages.keys()], target.spec.replicas ?? 0, measure, rules) };
  } catch (error) {
    if (!(error instanceof MetricError)) throw error;
    const what = averageOf(metric) === undefined ? 'utilization' : 'usage';
    const message = source ? `failed to get ${source.name} ${what}: ${error.message}` : error.message;
    const reason = `FailedGet${metric.type}Metric`;
    sync.event('Warning', reason, message);
    return { reason, message };
  }
}

const toleranceOf = (rules: HPAScalingRules | null | undefined): number =>
  rules?.tolerance ? milliOf(rules.tolerance) / 1000 : TOLERANCE;

const averageOf = ({ resource, containerResource }: MetricSpec): string | undefined =>
  (resource ?? containerResource)?.target.averageValue;

function nameOf(metric: MetricSpec): string {
  const name = (metric.resource ?? metric.containerResource)?.name ?? '';
  if (averageOf(metric) !== undefined) return `${name} resource`;
  return `${name} ${metric.type === 'ContainerResource' ? 'container ' : ''}resource utilization (percentage of request)`;
}

function statusOf({ type, resource, containerResource }: MetricSpec, proposal: Proposal): MetricStatus {
  const name = (resource ?? containerResource)?.name ?? '';
  const format = name === 'memory' ? 'binary' : 'decimal';
  const averageValue = formatQuantity({ nanos: BigInt(proposal.averageValue) * 1_000_000n, format });
  const { utilization } = proposal;
  const value = { averageValue, ...(utilization === undefined ? {} : { averageUtilization: clampInt32(utilization) }) };
  return containerResource
    ? { type, containerResource: { name, container: containerResource.container, current: value } }
    : { type, resource: { name, current: value } };
}
