import {
  horizontalPodAutoscaler as autoscalerShape,
  type HorizontalPodAutoscaler,
} from '../../../apiserver/api/autoscaling/horizontal-pod-autoscaler-v2.ts';
import type { Scale } from '../../../apiserver/api/autoscaling/scale.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import type { ApiClient, Scales } from '../../../apiserver/controller-api/api-client.ts';
import { timestamp } from '../../../apiserver/controller-api/calls.ts';
import { type ControllerRecord, defineController } from '../../../apiserver/controller-api/record.ts';
import { each, keyText } from '../../../apiserver/controller-api/watches.ts';
import { ApiError } from '../../../apiserver/errors.ts';
import { isAvailable } from '../../../apiserver/scheme/features.ts';
import { messageOf } from '../../../base/error-message.ts';
import type { AutoscalingSettings } from '../../controller-settings.ts';
import { ScalingHistory } from './history.ts';
import { COMPONENT } from './metrics-client.ts';
import { propose, type Sources } from './propose.ts';
import { TargetSelectors } from './selectors.ts';
import { Sync } from './sync.ts';
import type { UsageOf } from './usage.ts';

/**
 * Scales workloads with their metrics. `simulatedUsage` stands in for a missing resource metrics API. Source:
 * Kubernetes pkg/controller/podautoscaler.
 */
export function autoscalingController(
  client: ApiClient,
  settings: AutoscalingSettings,
  simulatedUsage?: UsageOf,
): ControllerRecord {
  const sources = { client, settings, simulatedUsage, selectors: new TargetSelectors() };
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
    // Another leader may have scaled meanwhile, so each window of stabilization begins again.
    begin: () => {
      for (const state of [sources.selectors, histories, looked]) state.clear();
    },
    async reconcile(key, tools) {
      const autoscaler = tools.get(autoscalerShape, key.namespace, key.name);
      if (autoscaler === undefined) {
        histories.delete(keyText(key));
        looked.delete(keyText(key));
        sources.selectors.delete(key);
        return;
      }
      const last = looked.get(keyText(key));
      const waitMs = last === undefined ? 0 : last.atMs + settings.syncMs - tools.clock.nowMs();
      if (waitMs > 0 && same(last?.spec, autoscaler.spec)) {
        tools.again(waitMs);
        return;
      }
      looked.set(keyText(key), { atMs: tools.clock.nowMs(), spec: autoscaler.spec });
      const sync = new Sync(autoscaler, tools);
      const target = await readTarget(client.scales, sync);
      // A target without replicas is not measured, so nothing would replace the selector of an earlier one.
      if (!target?.spec.replicas || !target.status.selector) sources.selectors.delete(key);
      if (target !== undefined) {
        const current = target.spec.replicas ?? 0;
        const history = histories.get(keyText(key)) ?? new ScalingHistory(current, sync.nowMs, settings.stableMs);
        histories.set(keyText(key), history);
        sync.status.currentReplicas = current;
        sync.status.currentMetrics = null;
        if (isAvailable(tools.features, { gate: 'HPAGeneration' }))
          sync.status.observedGeneration = autoscaler.metadata.generation ?? 0;
        const decision = await decide(sync, target, history, sources);
        if (decision !== undefined) await rescale(client.scales, sync, decision, history);
      }
      await sync.save();
      tools.again(settings.syncMs);
    },
  });
}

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

async function decide(
  sync: Sync,
  target: Scale,
  history: ScalingHistory,
  sources: Sources,
): Promise<Decision | undefined> {
  const { spec } = sync.autoscaler;
  const { minReplicas = 1, maxReplicas } = spec;
  const from = target.spec.replicas ?? 0;
  const isAsleep = from === 0 && isScaledToZero(sync);
  if (from === 0 && !(isAsleep && (minReplicas > 0 || hasOutsideMetric(spec)))) {
    if (!scalesToZero(sync)) sync.removeCondition('ScaledToZero');
    const message = 'scaling is disabled since the replica count of the target is zero';
    sync.condition('ScalingActive', false, 'ScalingDisabled', message);
    return { from, to: from, reason: '' };
  }
  if (from > maxReplicas) return { from, to: maxReplicas, reason: 'Current number of replicas above Spec.MaxReplicas' };
  if (from < minReplicas && !isAsleep) return { from, to: minReplicas, reason: BELOW_MINIMUM };
  const proposed = await propose(sync, target, sources);
  if (proposed === undefined) return undefined;
  const stable = history.stabilize(proposed.replicas, from, spec.behavior, sync.nowMs);
  sync.condition('AbleToScale', true, stable.reason, stable.message);
  const limited = history.limit(stable.replicas, from, spec, sync.nowMs);
  sync.condition('ScalingLimited', limited.isLimited, limited.reason, limited.message);
  const reason = isAsleep || limited.replicas > from ? `${proposed.name} above target` : 'All metrics below target';
  // The limits on the rate of scaling may keep a target at zero.
  const to = isAsleep ? Math.max(limited.replicas, minReplicas) : limited.replicas;
  return { from, to, reason: isAsleep && proposed.replicas === 0 ? BELOW_MINIMUM : reason };
}

const BELOW_MINIMUM = 'Current number of replicas below Spec.MinReplicas';

const scalesToZero = ({ tools }: Sync): boolean => isAvailable(tools.features, { gate: 'HPAScaleToZero' });

/** Reports whether the autoscaler itself removed the last replica. If a user did, autoscaling is paused. */
const isScaledToZero = (sync: Sync): boolean =>
  scalesToZero(sync) && sync.status.conditions?.find(({ type }) => type === 'ScaledToZero')?.status === 'True';

/** Reports whether a metric can be read without Pods. */
const hasOutsideMetric = ({ metrics = [] }: HorizontalPodAutoscaler['spec']): boolean =>
  metrics.some(({ type }) => type === 'Object' || type === 'External');

function noteZero(sync: Sync, replicas: number): void {
  if (!scalesToZero(sync)) sync.removeCondition('ScaledToZero');
  else if (replicas === 0 && hasOutsideMetric(sync.autoscaler.spec))
    sync.condition('ScaledToZero', true, 'ScaledToZero', 'the HPA controller scaled the workload to zero');
  else
    sync.condition('ScaledToZero', false, 'NotScaledToZero', 'the HPA controller did not scale the workload to zero');
}

async function rescale(
  targets: Scales,
  sync: Sync,
  { from, to, reason }: Decision,
  history: ScalingHistory,
): Promise<void> {
  const { status, nowMs } = sync;
  const { metadata, spec } = sync.autoscaler;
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
  noteZero(sync, to);
  history.changed(from, to, nowMs);
  status.lastScaleTime = timestamp(sync.tools.clock.wallMs());
}
