import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { setPodCondition } from '../../../apiserver/api/core/pod-conditions.ts';
import type { PodTemplateSpec } from '../../../apiserver/api/core/pod-spec/pod-spec.ts';
import {
  forEachBounded,
  isLeavingNamespace,
  isNotFound,
  timestamp,
  unless,
} from '../../../apiserver/controller-api/calls.ts';
import type { Stored } from '../../../apiserver/controller-api/informer.ts';
import type { New, Tools } from '../../../apiserver/controller-api/record.ts';
import { copyJson } from '../../../apiserver/scheme/defaults.ts';
import type { Json } from '../../../apiserver/scheme/json.ts';
import type { Shape } from '../../../apiserver/scheme/shapes.ts';
import { messageOf } from '../../../base/error-message.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import { controllerReference } from '../claim.ts';
import { untilAvailableMs } from './pod-state.ts';

/** Creates a Pod object from a template, controlled by `owner`. Its name is generated unless `change` sets one. */
export function podOf<O extends Stored>(
  shape: Shape<O>,
  owner: O,
  template: PodTemplateSpec,
  change: (pod: New<Pod>) => void = () => undefined,
): New<Pod> {
  const { metadata, spec } = copyJson(template as Json) as PodTemplateSpec;
  const pod: New<Pod> = {
    metadata: {
      namespace: owner.metadata.namespace ?? '',
      generateName: `${owner.metadata.name}-`,
      ...(metadata.labels === undefined ? {} : { labels: metadata.labels }),
      ...(metadata.annotations === undefined ? {} : { annotations: metadata.annotations }),
      ...(metadata.finalizers === undefined ? {} : { finalizers: metadata.finalizers }),
      ownerReferences: [controllerReference(shape, owner)],
    },
    spec,
  };
  change(pod);
  return pod;
}

/**
 * Creates a Pod and records an event on its owner. Errors: ApiError, also recorded as an event unless the namespace is
 * terminating.
 */
export async function createPod(tools: Tools, owner: Stored, pod: New<Pod>): Promise<void> {
  try {
    const created = await tools.create(podShape, pod, { isBrief: true });
    const message = `Created pod: ${created.metadata.name}`;
    tools.event(owner, { type: 'Normal', reason: 'SuccessfulCreate', message });
  } catch (error) {
    if (!isLeavingNamespace(error))
      tools.event(owner, { type: 'Warning', reason: 'FailedCreate', message: `Error creating: ${messageOf(error)}` });
    throw error;
  }
}

/** Deletes a Pod and records an event on its owner. */
export async function deletePod(tools: Tools, owner: Stored, pod: Pod): Promise<void> {
  try {
    await tools.remove(podShape, pod);
    tools.event(owner, { type: 'Normal', reason: 'SuccessfulDelete', message: `Deleted pod: ${pod.metadata.name}` });
  } catch (error) {
    tools.event(owner, { type: 'Warning', reason: 'FailedDelete', message: `Error deleting: ${messageOf(error)}` });
    throw error;
  }
}

/** The cause in a DisruptionTarget condition. */
export interface Disruption {
  readonly reason: string;
  readonly message: string;
}

/** Sets the DisruptionTarget condition of a Pod that is being updated. */
export function markDisrupted({ metadata, status }: Pod, why: Disruption, now: string): void {
  const condition = { type: 'DisruptionTarget', observedGeneration: metadata.generation, status: 'True', ...why };
  setPodCondition(status, condition, now);
}

/** Records the cause in a condition and deletes the Pod. Succeeds if the Pod no longer exists. */
export async function evictPod(tools: Tools, pod: Pod, why: Disruption): Promise<void> {
  const mark = (draft: Pod): void => markDisrupted(draft, why, timestamp(tools.clock.wallMs()));
  await unless(tools.update<Pod>(podShape, pod, mark, { subresource: 'status' }), isNotFound);
  await tools.remove(podShape, pod);
}

/**
 * Runs `work` in batches that double in size while they succeed, so that a doomed operation is not tried a thousand
 * times. Errors: the first failure.
 */
export async function slowStart<T>(items: readonly T[], work: (item: T) => Promise<unknown>): Promise<void> {
  for (let done = 0, size = 1; done < items.length; done += size, size *= 2)
    await forEachBounded(items.slice(done, done + size), WORKLOAD_LIMITS.podConcurrency, work);
}

/** Requests another call for when the next Pod becomes available, which happens by time alone. */
export function wakeWhenAvailable(tools: Tools, pods: readonly Pod[], minReadySeconds = 0): void {
  const waits = pods.map((pod) => untilAvailableMs(pod, minReadySeconds, tools.ageMs) ?? 0).filter((ms) => ms > 0);
  if (waits.length > 0) tools.again(waits.reduce((a, b) => Math.min(a, b)));
}
