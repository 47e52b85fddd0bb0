import type { ContainerStatus, Pod, PodStatus } from '../../apiserver/api/core/pod.ts';
import type { Container } from '../../apiserver/api/core/pod-spec/containers.ts';
import { same } from '../../apiserver/api/meta/rules.ts';
import { timestamp } from '../../apiserver/controller-api/calls.ts';
import type { EventFacts } from '../../apiserver/controller-api/record.ts';
import { podCondition } from '../controllers/core/pod-state.ts';
import { findNamed } from '../lookups.ts';
import { RESIZE_EVALUATED } from '../scheduler/resizes.ts';

/** In-place resize of Pods. Source: pkg/kubelet/allocation/allocation_manager.go. */

const PENDING = 'PodResizePending';

/** Returns a Pod whose spec has the resources that its node has allocated, according to the status. */
export function asAllocated(pod: Pod): Pod {
  const { spec, status } = pod;
  const sized = (containers: readonly Container[], statuses: readonly ContainerStatus[] = []): Container[] =>
    containers.map((container) => {
      const { resources, state } = findNamed(statuses, container.name) ?? {};
      return resources === undefined || state?.terminated !== undefined ? container : { ...container, resources };
    });
  return {
    ...pod,
    spec: {
      ...spec,
      containers: sized(spec.containers ?? [], status.containerStatuses),
      ...(spec.initContainers && { initContainers: sized(spec.initContainers, status.initContainerStatuses) }),
      ...(status.resources && { resources: status.resources }),
    },
  };
}

/** Reports whether a Pod's spec has changed since its last status, or has a size that did not fit then. */
export const mayBeResized = (pod: Pod): boolean =>
  pod.metadata.generation !== pod.status.observedGeneration || podCondition(pod, PENDING) !== undefined;

/** Adds the condition of a deferred resize to a Pod's next status, or removes it if there is no `shortage`. */
export function withResizeCondition(
  pod: Pod,
  status: PodStatus,
  { shortage, nowMs }: { readonly shortage: string | undefined; readonly nowMs: number },
): PodStatus {
  const before = podCondition(pod, PENDING);
  if (before === undefined && shortage === undefined) return status;
  const isSameResize = shortage !== undefined && before?.observedGeneration === pod.metadata.generation;
  const conditions = (status.conditions ?? []).filter(
    ({ type }) => type !== PENDING && (isSameResize || type !== RESIZE_EVALUATED),
  );
  if (shortage === undefined || status.phase === 'Succeeded' || status.phase === 'Failed')
    return { ...status, conditions };
  const { generation } = pod.metadata;
  const sinceTime = before?.lastTransitionTime ?? timestamp(nowMs);
  const pending = {
    type: PENDING,
    ...(generation === undefined ? {} : { observedGeneration: generation }),
    status: 'True',
    lastProbeTime: sinceTime,
    lastTransitionTime: sinceTime,
    reason: 'Deferred',
    message: shortage,
  };
  return { ...status, conditions: [...conditions, pending] };
}

/** Returns the events for a Pod whose spec has another size than its status, which `shortage` may prevent. */
export function resizeEvents(pod: Pod, shortage: string | undefined): readonly EventFacts[] {
  const { spec, metadata } = pod;
  if (same(asAllocated(pod).spec, spec)) return [];
  const sizes = (containers: readonly Container[] | null | undefined): object[] | undefined =>
    containers?.map(({ name, resources }) => ({ name, resources }));
  const summary = JSON.stringify({
    initContainers: sizes(spec.initContainers),
    containers: sizes(spec.containers),
    generation: Number(metadata.generation ?? 0),
    error: shortage,
  });
  if (shortage === undefined)
    return [
      { type: 'Normal', reason: 'ResizeStarted', message: `Pod resize started: ${summary}` },
      { type: 'Normal', reason: 'ResizeCompleted', message: `Pod resize completed: ${summary}` },
    ];
  const before = podCondition(pod, PENDING);
  if (before !== undefined && before.observedGeneration === metadata.generation) return [];
  return [{ type: 'Warning', reason: 'ResizeDeferred', message: `Pod resize Deferred: ${summary}` }];
}
