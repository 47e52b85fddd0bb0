import type { ReplicaSetCondition, ReplicaSetStatus } from '../../../apiserver/api/apps/replica-set.ts';
import { type Pod, pod } from '../../../apiserver/api/core/pod.ts';
import type { PodTemplateSpec } from '../../../apiserver/api/core/pod-spec/pod-spec.ts';
import { selects } from '../../../apiserver/api/meta/label-selector.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import {
  forEachBounded,
  isLeavingNamespace,
  isNotFound,
  timestamp,
  unless,
} from '../../../apiserver/controller-api/calls.ts';
import type { Stored } from '../../../apiserver/controller-api/informer.ts';
import { type ControllerRecord, defineController, type Tools } from '../../../apiserver/controller-api/record.ts';
import { each, ownedBy } from '../../../apiserver/controller-api/watches.ts';
import { isAvailable as hasFeature } from '../../../apiserver/scheme/features.ts';
import type { LabelSelector } from '../../../apiserver/scheme/meta-v1.ts';
import type { Shape } from '../../../apiserver/scheme/shapes.ts';
import { messageOf } from '../../../base/error-message.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import { claim } from '../claim.ts';
import { podsToDelete } from '../core/deletion-order.ts';
import { createPod, deletePod, podOf, slowStart, wakeWhenAvailable } from '../core/pod-control.ts';
import { pacePods } from '../core/pod-pace.ts';
import { isActive, isAvailable, isReady, isTerminating } from '../core/pod-state.ts';

/** The fields that ReplicaSets and ReplicationControllers have in common. */
export interface Replicated extends Stored {
  readonly spec: {
    readonly replicas?: number | undefined;
    readonly minReadySeconds?: number | undefined;
    readonly template?: PodTemplateSpec | undefined;
  };
  status: ReplicaSetStatus;
}

/** The differences between the two kinds. */
export interface ReplicasFacts<T extends Replicated> {
  readonly name: string;
  readonly component: string;
  readonly shape: Shape<T>;
  readonly selectorOf: (set: T) => LabelSelector | undefined | null;
  /** Whether the status counts the Pods that are being deleted. */
  readonly countsTerminating: boolean;
}

/** Keeps as many Pods as an object wants. Source: pkg/controller/replicaset. */
export function replicasController<T extends Replicated>(facts: ReplicasFacts<T>): ControllerRecord {
  const { name: controller, component, shape, selectorOf, countsTerminating } = facts;
  return defineController({
    name: controller,
    component,
    watches: [each(shape), ownedBy(shape, pod, selectorOf)],
    async reconcile({ namespace, name }, tools) {
      const set = tools.get(shape, namespace, name);
      if (set === undefined) return;
      const pods = await claim(tools, shape, set, { shape: pod, selector: selectorOf(set), mayChangeOwner: isActive });
      const active = pods.filter(isActive);
      const failure = set.metadata.deletionTimestamp ? undefined : await manage(tools, shape, set, { pods, active });
      const isCounted =
        countsTerminating && hasFeature(tools.features, { gate: 'DeploymentReplicaSetTerminatingReplicas' });
      const terminating = isCounted ? pods.filter(isTerminating).length : undefined;
      const status = statusOf(set, { active, terminating, failure }, tools);
      if (!same(status, set.status))
        await unless(
          tools.update<T>(shape, set, (draft) => void (draft.status = status), { subresource: 'status' }),
          isNotFound,
        );
      if (failure !== undefined && !isLeavingNamespace(failure)) throw failure;
      wakeWhenAvailable(tools, active, set.spec.minReadySeconds);
    },
  });
}

/** Creates or deletes Pods. Returns the first failure. */
async function manage<T extends Replicated>(
  tools: Tools,
  shape: Shape<T>,
  set: T,
  { pods, active }: { readonly pods: readonly Pod[]; readonly active: readonly Pod[] },
): Promise<unknown> {
  const { template } = set.spec;
  if (template === undefined) return undefined;
  const missing = (set.spec.replicas ?? 1) - active.length;
  try {
    if (missing > 0) {
      const count = pacePods(tools, { template }, { missing, pods });
      await slowStart(new Array(count).fill(0), () => createPod(tools, set, podOf(shape, set, template)));
    } else if (missing < 0) {
      const order = { related: relatedPods(tools, shape, set), nowMs: tools.clock.wallMs() };
      const surplus = podsToDelete(active, Math.min(-missing, WORKLOAD_LIMITS.podBurst), order);
      await forEachBounded(surplus, WORKLOAD_LIMITS.podConcurrency, (one) => deletePod(tools, set, one));
    }
    // Pods beyond the burst are handled by the next call, which the created Pods trigger.
    return undefined;
  } catch (error) {
    return error;
  }
}

/** Returns the Pods of all objects with the same controller. */
function relatedPods<T extends Replicated>(tools: Tools, shape: Shape<T>, set: T): readonly Pod[] {
  const owner = set.metadata.ownerReferences?.find(({ controller }) => controller === true);
  if (owner === undefined) return tools.controlledBy(pod, set);
  const siblings = tools.controlledBy(shape, { metadata: { ...set.metadata, uid: owner.uid } });
  return siblings.flatMap((sibling) => tools.controlledBy(pod, sibling));
}

function statusOf(
  { spec, status, metadata }: Replicated,
  found: { readonly active: readonly Pod[]; readonly terminating: number | undefined; readonly failure: unknown },
  { clock, ageMs }: Tools,
): ReplicaSetStatus {
  const { active, terminating, failure } = found;
  const labels = { matchLabels: spec.template?.metadata.labels ?? {} };
  const ready = active.filter(isReady);
  const next: ReplicaSetStatus = {
    replicas: active.length,
    fullyLabeledReplicas: active.filter((one) => selects(labels, one.metadata.labels)).length,
    readyReplicas: ready.length,
    availableReplicas: ready.filter((one) => isAvailable(one, spec.minReadySeconds ?? 0, ageMs)).length,
    ...(terminating === undefined ? {} : { terminatingReplicas: terminating }),
    observedGeneration: metadata.generation,
  };
  const conditions = conditionsOf(
    status.conditions ?? [],
    active.length - (spec.replicas ?? 1),
    failure,
    clock.wallMs(),
  );
  if (conditions.length > 0) next.conditions = conditions;
  // Omit zeros, as the stored form does.
  for (const count of ['fullyLabeledReplicas', 'readyReplicas', 'availableReplicas'] as const)
    if (next[count] === 0) delete next[count];
  return next;
}

function conditionsOf(
  before: readonly ReplicaSetCondition[],
  surplus: number,
  failure: unknown,
  nowMs: number,
): ReplicaSetCondition[] {
  const others = before.filter(({ type }) => type !== 'ReplicaFailure');
  if (failure === undefined) return others;
  if (others.length < before.length) return [...before];
  const reason = surplus < 0 ? 'FailedCreate' : 'FailedDelete';
  const at = timestamp(nowMs);
  const message = messageOf(failure);
  return [...others, { type: 'ReplicaFailure', status: 'True', lastTransitionTime: at, reason, message }];
}
