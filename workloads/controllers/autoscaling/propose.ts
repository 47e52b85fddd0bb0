import type { HPAScalingRules } from '../../../apiserver/api/autoscaling/horizontal-pod-autoscaler-v2.ts';
import type { Scale } from '../../../apiserver/api/autoscaling/scale.ts';
import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { forEachBounded } from '../../../apiserver/controller-api/calls.ts';
import { keyOf } from '../../../apiserver/controller-api/watches.ts';
import {
  type LabelSelector,
  labelRequirements,
  parseLabelSelector,
} from '../../../apiserver/selectors/label-selector.ts';
import { messageOf } from '../../../base/error-message.ts';
import { Pacer } from '../../../io/pacer.ts';
import type { AutoscalingSettings } from '../../controller-settings.ts';
import { candidatesFor } from '../selection.ts';
import { type Measured, type Measurement, measure } from './metric-sources.ts';
import { type MetricsAccess, MetricsClient, type PodUsage } from './metrics-client.ts';
import { MetricError, milliOf } from './replicas.ts';
import type { TargetSelectors } from './selectors.ts';
import type { Sync } from './sync.ts';
import type { UsageOf } from './usage.ts';

/** The time in which all metrics of one autoscaler must be read. */
const EVALUATION_MS = 15_000;
/** The number of an autoscaler's metrics that are read concurrently, so that a slow one does not hide the others. */
const METRICS_AT_ONCE = 4;

/** The state that all evaluations share. */
export interface Sources {
  readonly client: MetricsAccess;
  readonly settings: AutoscalingSettings;
  readonly selectors: TargetSelectors;
  /** Set if the server simulates nodes. */
  readonly simulatedUsage: UsageOf | undefined;
}

/**
 * Returns the metric that requires the most replicas, and sets `currentMetrics` and the condition ScalingActive.
 * Returns undefined if no metric yields a count, or if a failed one might prevent a scale-down.
 */
export async function propose(sync: Sync, target: Scale, sources: Sources): Promise<Measurement | undefined> {
  const workload = await workloadOf(sync, target, sources);
  if (workload === undefined) return undefined;
  const outcomes = await measureAll(sync, workload);
  // Clients pair the entries with those of the spec by position.
  sync.status.currentMetrics = outcomes.map((one) => ('status' in one ? one.status : { type: '' }));
  const failures = outcomes.filter((one) => 'reason' in one);
  const [greatest] = outcomes.filter((one) => 'status' in one).sort((a, b) => b.replicas - a.replicas);
  if (greatest === undefined || (failures.length > 0 && greatest.replicas < workload.desired)) {
    const { reason = 'InvalidMetricSourceType', message = 'there are no metrics' } = failures[0] ?? {};
    sync.condition('ScalingActive', false, reason, `the HPA was unable to compute the replica count: ${message}`);
    const summary = `invalid metrics (${failures.length} invalid out of ${outcomes.length}), first error is: ${message}`;
    sync.event('Warning', 'FailedComputeMetricsReplicas', summary);
    return undefined;
  }
  const message = `the HPA was able to successfully calculate a replica count from ${greatest.name}`;
  sync.condition('ScalingActive', true, 'ValidMetricFound', message);
  return greatest;
}

/** Returns undefined, and sets the condition, unless the target's selector identifies Pods of this autoscaler alone. */
async function workloadOf(sync: Sync, target: Scale, sources: Sources): Promise<Measured | undefined> {
  const { autoscaler, tools } = sync;
  const { client, settings, selectors, simulatedUsage } = sources;
  const key = keyOf(autoscaler);
  const text = target.status.selector ?? '';
  const selector = parseSelector(text);
  if (typeof selector === 'string') return deactivate(sync, 'InvalidSelector', selector);
  if (selector.everything) {
    sync.condition('ScalingActive', false, 'InvalidSelector', "the HPA target's scale is missing a selector");
    return void sync.event('Warning', 'SelectorRequired', 'selector is required');
  }
  selectors.set(key, selector);
  const choices = labelRequirements(text).filter(({ operator }) => operator === 'in');
  const pods = candidatesFor(tools, podShape, key.namespace, choices).filter(({ metadata }) =>
    selector.matches(metadata.labels ?? {}),
  );
  const rival = await selectors.findRival(key, pods, new Pacer(tools.clock));
  if (rival !== undefined) {
    const message = `pods by selector ${text} are controlled by multiple HPAs: ${key.name}, ${rival}`;
    return deactivate(sync, 'AmbiguousSelector', message);
  }
  const simulated = simulatedUsage && (() => usagesOf(pods, (pod) => simulatedUsage(pod, pods)));
  const scope = { namespace: key.namespace, selector: text, untilMs: tools.clock.nowMs() + EVALUATION_MS, simulated };
  const { behavior } = autoscaler.spec;
  return {
    pods,
    desired: target.spec.replicas ?? 0,
    observed: target.status.replicas ?? 0,
    tolerances: { up: toleranceOf(behavior?.scaleUp, settings), down: toleranceOf(behavior?.scaleDown, settings) },
    startingMs: settings.startingMs,
    firstReadyMs: settings.firstReadyMs,
    ageMs: tools.ageMs,
    metrics: new MetricsClient(client, scope),
  };
}

function parseSelector(text: string): LabelSelector | string {
  try {
    return parseLabelSelector(text);
  } catch (error) {
    return `couldn't convert selector into a corresponding internal selector object: ${messageOf(error)}`;
  }
}

function deactivate(sync: Sync, reason: string, message: string): undefined {
  sync.condition('ScalingActive', false, reason, message);
  sync.event('Warning', reason, message);
}

const usagesOf = (pods: readonly Pod[], usageOf: (pod: Pod) => ReturnType<UsageOf>): readonly PodUsage[] =>
  pods.flatMap((pod) => {
    const usage = usageOf(pod);
    return usage === undefined ? [] : { name: pod.metadata.name ?? '', usage };
  });

const toleranceOf = (rules: HPAScalingRules | null | undefined, { tolerance }: AutoscalingSettings): number =>
  rules?.tolerance ? milliOf(rules.tolerance) / 1000 : tolerance;

type Outcome = Measurement | { readonly reason: string; readonly message: string };

async function measureAll(sync: Sync, workload: Measured): Promise<readonly Outcome[]> {
  const outcomes: Outcome[] = [];
  const pacer = new Pacer(sync.tools.clock);
  await forEachBounded([...(sync.autoscaler.spec.metrics ?? []).entries()], METRICS_AT_ONCE, async ([i, metric]) => {
    if (pacer.isDue()) await pacer.pause();
    outcomes[i] = await measure(metric, workload).catch((error: unknown) => {
      if (!(error instanceof MetricError)) throw error;
      const reason = `FailedGet${metric.type}Metric`;
      sync.event('Warning', reason, error.message);
      return { reason, message: error.message };
    });
  });
  return outcomes;
}
