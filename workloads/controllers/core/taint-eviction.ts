import { node as nodeShape, type Taint } from '../../../apiserver/api/core/node.ts';
import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import { defineController } from '../../../apiserver/client/record.ts';
import { keyOf, related } from '../../../apiserver/client/watches.ts';
import { tolerates } from '../../scheduler/node-match.ts';
import { collectOrphan, failAndRemove, isOutOfService } from './pod-collection.ts';
import { evictPod } from './pod-control.ts';
import { hasEnded } from './pod-state.ts';

/**
 * Deletes Pods that do not tolerate the NoExecute taints of their node, and removes those that no kubelet will finish.
 * Source: pkg/controller/tainteviction, pkg/controller/podgc.
 */
export const taintEvictionController = defineController({
  name: 'taint-eviction',
  component: 'taint-eviction-controller',
  watches: [
    related(podShape, (pod, _, { now, before }) => (now !== undefined && isNews(now, before) ? [keyOf(pod)] : [])),
    related(nodeShape, ({ metadata: { name } }, caches, { now, before }) =>
      now !== undefined &&
      same(before?.spec.taints ?? [], now.spec.taints ?? []) &&
      isOutOfService(now) === (before !== undefined && isOutOfService(before))
        ? []
        : (caches.of(podShape)?.list() ?? []).filter(({ spec }) => spec.nodeName === name).map(keyOf),
    ),
  ],
  async reconcile({ namespace, name }, tools) {
    const pod = tools.get(podShape, namespace, name);
    if (pod === undefined) return;
    if (!pod.spec.nodeName) return pod.metadata.deletionTimestamp ? failAndRemove(tools, pod) : undefined;
    const node = tools.get(nodeShape, '', pod.spec.nodeName);
    if (node === undefined) return collectOrphan(tools, pod);
    if (pod.metadata.deletionTimestamp && isOutOfService(node)) return failAndRemove(tools, pod);
    if (pod.metadata.deletionTimestamp || hasEnded(pod)) return;
    const leftMs = leftOn(
      pod,
      (node.spec.taints ?? []).filter(({ effect }) => effect === 'NoExecute'),
      tools.clock.wallMs(),
    );
    if (leftMs === undefined) return;
    if (leftMs > 0) {
      tools.again(leftMs);
      return;
    }
    const message = 'Taint manager: deleting due to NoExecute taint';
    await evictPod(tools, pod, { reason: 'DeletionByTaintManager', message });
    tools.event(pod, {
      type: 'Normal',
      reason: 'TaintManagerEviction',
      message: `Marking for deletion Pod ${namespace}/${name}`,
    });
  },
});

/** Reports whether a change of a Pod can affect its eviction or removal. */
function isNews({ metadata, spec }: Pod, before: Pod | undefined): boolean {
  if (metadata.deletionTimestamp && !before?.metadata.deletionTimestamp) return true;
  if (!spec.nodeName) return false;
  return before?.spec.nodeName !== spec.nodeName || !same(before.spec.tolerations, spec.tolerations);
}

/** Returns how much longer the Pod tolerates the taints, or undefined if there is no limit. */
function leftOn({ spec }: Pod, taints: readonly Taint[], nowMs: number): number | undefined {
  let leftMs: number | undefined;
  for (const taint of taints) {
    const tolerations = (spec.tolerations ?? []).filter((one) => tolerates([one], taint));
    if (tolerations.length === 0) return 0;
    const seconds = tolerations.map(({ tolerationSeconds }) => Number(tolerationSeconds ?? Number.POSITIVE_INFINITY));
    const least = Math.min(...seconds);
    if (least === Number.POSITIVE_INFINITY) continue;
    const untilMs = (Date.parse(taint.timeAdded ?? '') || nowMs) + Math.max(0, least) * 1000;
    leftMs = Math.min(leftMs ?? Number.POSITIVE_INFINITY, Math.max(0, untilMs - nowMs));
  }
  return leftMs;
}
