import { type Node, node as nodeShape } from '../../../apiserver/api/core/node.ts';
import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import type { Informers } from '../../../apiserver/controller-api/informer.ts';
import { type AgeOf, type ControllerRecord, defineController } from '../../../apiserver/controller-api/record.ts';
import { keyOf, keyText, related, relatedInSlices } from '../../../apiserver/controller-api/watches.ts';
import { findToleration } from '../../scheduler/node-match.ts';
import { collectOrphan, failAndRemove, isOutOfService } from './pod-collection.ts';
import { evictPod } from './pod-control.ts';
import { byNode, podCondition } from './pod-state.ts';

const EVICTED = 'DeletionByTaintManager';

/**
 * Deletes Pods that do not tolerate the NoExecute taints of their node, and removes those that no kubelet will finish.
 * Source: pkg/controller/tainteviction, pkg/controller/podgc.
 */
export function taintEvictionController(): ControllerRecord {
  /** The Pods that have a limited toleration in use, by their keys. */
  const timers = new Map<string, Timer>();
  /** When each Pod was first seen without its node. */
  const lostMs = new Map<string, number>();
  return defineController({
    name: 'taint-eviction',
    component: 'taint-eviction-controller',
    watches: [
      relatedInSlices(podShape, (pod, caches, { now, before }) => {
        if (now === undefined) for (const times of [timers, lostMs]) times.delete(keyText(keyOf(pod)));
        return now !== undefined && isNews(now, before) && !isSafe(now, caches) ? [keyOf(pod)] : [];
      }),
      related(nodeShape, ({ metadata: { name = '' } }, caches, { now, before }) =>
        now !== undefined &&
        same(before?.spec.taints ?? [], now.spec.taints ?? []) &&
        isOutOfService(now) === (before !== undefined && isOutOfService(before))
          ? []
          : (caches.of(podShape)?.indexed(byNode, name) ?? []).map(keyOf),
      ),
    ],
    // The taints may have come and gone meanwhile.
    begin: () => {
      for (const times of [timers, lostMs]) times.clear();
    },
    async reconcile({ namespace, name }, tools) {
      const pod = tools.get(podShape, namespace, name);
      if (pod === undefined) return;
      if (!pod.spec.nodeName) return pod.metadata.deletionTimestamp ? failAndRemove(tools, pod) : undefined;
      const node = tools.get(nodeShape, '', pod.spec.nodeName);
      const key = keyText({ namespace, name });
      const nowMs = tools.clock.nowMs();
      if (node === undefined) {
        const sinceMs = lostMs.get(key) ?? nowMs;
        lostMs.set(key, sinceMs);
        return collectOrphan(tools, pod, sinceMs);
      }
      lostMs.delete(key);
      if (pod.metadata.deletionTimestamp && isOutOfService(node)) return failAndRemove(tools, pod);
      if (pod.metadata.deletionTimestamp && podCondition(pod, 'DisruptionTarget')?.reason === EVICTED) return;
      const timer = nextTimer(pod, node, { running: timers.get(key), nowMs, ageMs: tools.ageMs });
      if (timer === undefined) return void timers.delete(key);
      timers.set(key, timer);
      if (timer.dueMs > nowMs) return tools.again(timer.dueMs - nowMs);
      const message = 'Taint manager: deleting due to NoExecute taint';
      await evictPod(tools, pod, { reason: EVICTED, message });
      tools.event(pod, {
        type: 'Normal',
        reason: 'TaintManagerEviction',
        message: `Marking for deletion Pod ${namespace}/${name}`,
      });
    },
  });
}

/** Its times are on the monotonic clock. */
interface Timer {
  readonly firstSeenMs: number;
  readonly dueMs: number;
  readonly tolerations: Pod['spec']['tolerations'];
}

/**
 * Returns when a Pod is evicted, or undefined if it stays. Other taints never extend a running timer, or a node that
 * alternates between NotReady and Unknown would keep its Pods.
 */
function nextTimer(
  pod: Pod,
  node: Node,
  { running, nowMs, ageMs }: { readonly running: Timer | undefined; readonly nowMs: number; readonly ageMs: AgeOf },
): Timer | undefined {
  const { tolerations } = pod.spec;
  const firstSeenMs = running?.firstSeenMs ?? nowMs;
  const dueMs = nowMs + toleratedMs(pod, node, { seenAgoMs: nowMs - firstSeenMs, ageMs });
  if (dueMs === Number.POSITIVE_INFINITY) return undefined;
  const isKept = running !== undefined && running.dueMs < dueMs && same(running.tolerations, tolerations);
  return isKept ? running : { firstSeenMs, dueMs, tolerations };
}

/** Reports whether a change of a Pod can affect its eviction or removal. */
function isNews({ metadata, spec }: Pod, before: Pod | undefined): boolean {
  if (metadata.deletionTimestamp && !before?.metadata.deletionTimestamp) return true;
  if (!spec.nodeName) return false;
  return before?.spec.nodeName !== spec.nodeName || !same(before.spec.tolerations, spec.tolerations);
}

/** Reports whether a Pod stays until it or its node changes, as nearly all do. */
function isSafe({ metadata, spec }: Pod, caches: Informers): boolean {
  const node = caches.of(nodeShape)?.get('', spec.nodeName ?? '');
  if (node === undefined || metadata.deletionTimestamp) return false;
  return node.spec.taints?.some(({ effect }) => effect === 'NoExecute') !== true;
}

/**
 * Returns the time until a Pod's tolerations end, or Infinity. The first toleration that matches a taint applies. Its
 * time runs from when the Pod met the taint. A taint without a time is `seenAgoMs` old.
 */
function toleratedMs(
  pod: Pod,
  node: Node,
  { seenAgoMs, ageMs }: { readonly seenAgoMs: number; readonly ageMs: AgeOf },
): number {
  const arrival = podCondition(pod, 'PodScheduled')?.lastTransitionTime ?? pod.metadata.creationTimestamp;
  let leftMs = Number.POSITIVE_INFINITY;
  for (const taint of (node.spec.taints ?? []).filter(({ effect }) => effect === 'NoExecute')) {
    const toleration = findToleration(pod.spec.tolerations ?? [], taint);
    const seconds = Number(toleration?.tolerationSeconds ?? Number.POSITIVE_INFINITY);
    if (toleration === undefined || seconds <= 0) return 0;
    const metAgoMs = Math.min(taint.timeAdded ? ageMs(node, taint.timeAdded) : seenAgoMs, ageMs(pod, arrival));
    leftMs = Math.min(leftMs, seconds * 1000 - metAgoMs);
  }
  return leftMs;
}
