import { pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { selects } from '../../../apiserver/api/meta/label-selector.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import {
  podDisruptionBudget as budgetShape,
  type PodDisruptionBudget,
  type PodDisruptionBudgetStatus,
} from '../../../apiserver/api/policy/pod-disruption-budget.ts';
import type { ApiClient } from '../../../apiserver/controller-api/api-client.ts';
import { timestamp } from '../../../apiserver/controller-api/calls.ts';
import { type ControllerRecord, defineController } from '../../../apiserver/controller-api/record.ts';
import { changesOf, each, keyOf } from '../../../apiserver/controller-api/watches.ts';
import { ApiError } from '../../../apiserver/errors.ts';
import { scaled } from '../apps/deployment-sizes.ts';
import { isReady } from '../core/pod-state.ts';
import { selectedBy } from '../selection.ts';
import { expectedPods } from './expected-pods.ts';

/**
 * An eviction that was allowed must be observed within this time, or it is no longer counted. Source:
 * pkg/controller/disruption DeletionTimeout.
 */
const EVICTION_MS = 120_000;

/** Counts how many Pods of a PodDisruptionBudget may be evicted. Source: pkg/controller/disruption. */
export const disruptionController = (client: Pick<ApiClient, 'discovery' | 'scales'>): ControllerRecord =>
  defineController({
    name: 'disruption',
    component: 'controllermanager',
    watches: [
      each(budgetShape),
      changesOf(podShape, ({ metadata }, caches) =>
        (caches.of(budgetShape)?.list(metadata.namespace ?? '') ?? [])
          .filter(({ spec }) => selects(spec.selector, metadata.labels))
          .map(keyOf),
      ),
    ],
    async reconcile({ namespace, name }, tools) {
      const budget = tools.get(budgetShape, namespace, name);
      if (budget === undefined) return;
      const pods = selectedBy(tools, podShape, namespace, budget.spec.selector);
      if (pods.length === 0)
        tools.event(budget, { type: 'Normal', reason: 'NoPods', message: 'No matching pods found' });
      const nowMs = tools.clock.wallMs();
      const staying = new Set(pods.flatMap(({ metadata }) => (metadata.deletionTimestamp ? [] : metadata.name)));
      const evicted = Object.entries(budget.status.disruptedPods ?? {}).filter(
        ([pod, since]) => staying.has(pod) && tools.ageMs(budget, since) < EVICTION_MS,
      );
      for (const [pod, since] of evicted) {
        staying.delete(pod);
        tools.again(EVICTION_MS - tools.ageMs(budget, since));
      }
      const healthy = pods.filter((pod) => isReady(pod) && staying.has(pod.metadata.name)).length;
      const { minAvailable, maxUnavailable } = budget.spec;
      const isCount = maxUnavailable === undefined && typeof minAvailable === 'number';
      if (!isCount && pods.some(({ metadata }) => !metadata.ownerReferences?.some(({ controller }) => controller))) {
        const message = 'Some selected Pods have no controller and are not counted. Set minAvailable to an integer.';
        tools.event(budget, { type: 'Warning', reason: 'UnmanagedPods', message });
      }
      let status: PodDisruptionBudgetStatus;
      try {
        const expected = isCount ? pods.length : await expectedPods(client, tools, pods);
        status = statusOf(budget, { expected, healthy, nowMs });
        if (evicted.length > 0) status.disruptedPods = Object.fromEntries(evicted);
      } catch (error) {
        if (!(error instanceof ApiError) || error.code !== 404) throw error;
        const message = `Failed to calculate the number of expected pods: ${error.message}`;
        tools.event(budget, { type: 'Warning', reason: 'CalculateExpectedPodCountFailed', message });
        status = unknownStatus(budget, error.message, nowMs);
      }
      const write = (draft: PodDisruptionBudget): void => {
        // If an eviction was allowed in the meantime, leave the status to the next call, which that eviction triggers.
        if (draft.metadata.resourceVersion === budget.metadata.resourceVersion) draft.status = status;
      };
      if (!same(status, budget.status))
        await tools.update<PodDisruptionBudget>(budgetShape, budget, write, { subresource: 'status' });
    },
  });

/** While the expected number of Pods is unknown, no evictions are allowed. */
const unknownStatus = ({ status }: PodDisruptionBudget, message: string, nowMs: number): PodDisruptionBudgetStatus => ({
  ...status,
  disruptionsAllowed: 0,
  conditions: withCondition(
    status,
    { isAllowed: false, reason: 'SyncFailed', message, observed: status.observedGeneration },
    nowMs,
  ),
});

function statusOf(
  { metadata, spec, status }: PodDisruptionBudget,
  { expected, healthy, nowMs }: { readonly expected: number; readonly healthy: number; readonly nowMs: number },
): PodDisruptionBudgetStatus {
  const { minAvailable, maxUnavailable } = spec;
  const desired =
    maxUnavailable === undefined
      ? scaled(minAvailable, expected, Math.ceil)
      : Math.max(0, expected - scaled(maxUnavailable, expected, Math.ceil));
  const allowed = expected === 0 ? 0 : Math.max(0, healthy - desired);
  const reason = allowed > 0 ? 'SufficientPods' : 'InsufficientPods';
  const { generation } = metadata;
  return {
    ...(generation === undefined ? {} : { observedGeneration: generation }),
    disruptionsAllowed: allowed,
    currentHealthy: healthy,
    desiredHealthy: desired,
    expectedPods: expected,
    conditions: withCondition(status, { isAllowed: allowed > 0, reason, message: '', observed: generation }, nowMs),
  };
}

type Condition = NonNullable<PodDisruptionBudgetStatus['conditions']>[number];

function withCondition(
  { conditions = [] }: PodDisruptionBudgetStatus,
  {
    isAllowed,
    reason,
    message,
    observed,
  }: {
    readonly isAllowed: boolean;
    readonly reason: string;
    readonly message: string;
    readonly observed: Condition['observedGeneration'];
  },
  nowMs: number,
): Condition[] {
  const type = 'DisruptionAllowed';
  const status = isAllowed ? 'True' : 'False';
  const before = conditions.find((one) => one.type === type);
  const lastTransitionTime = before?.status === status ? before.lastTransitionTime : timestamp(nowMs);
  const observedGeneration = observed === undefined ? {} : { observedGeneration: observed };
  const condition = { type, status, ...observedGeneration, lastTransitionTime, reason, message };
  return [...conditions.filter((one) => one.type !== type), condition];
}
