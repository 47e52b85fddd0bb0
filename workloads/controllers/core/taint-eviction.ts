import { node as nodeShape, type Taint } from '../../../apiserver/api/core/node.ts';
import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import { defineController, type Tools } from '../../../apiserver/client/record.ts';
import { keyOf, related } from '../../../apiserver/client/watches.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import { tolerates } from '../../scheduler/node-match.ts';
import { evictPod } from './pod-control.ts';
import { hasEnded } from './pod-state.ts';

/**
 * Deletes Pods that do not stand the NoExecute taints of their node, or no longer, and those whose node is gone.
 * Source: pkg/controller/tainteviction, pkg/controller/podgc.
 */
export const taintEvictionController = defineController({
  name: 'taint-eviction',
  component: 'taint-eviction-controller',
  watches: [
    related(podShape, (pod, _, { now, before }) =>
      now === undefined ||
      !pod.spec.nodeName ||
      (before !== undefined &&
        before.spec.nodeName === now.spec.nodeName &&
        same(before.spec.tolerations, now.spec.tolerations))
        ? []
        : [keyOf(pod)],
    ),
    related(nodeShape, ({ metadata: { name } }, caches, { now, before }) =>
      now !== undefined && same(before?.spec.taints ?? [], now.spec.taints ?? [])
        ? []
        : (caches.of(podShape)?.list() ?? []).filter(({ spec }) => spec.nodeName === name).map(keyOf),
    ),
  ],
  async reconcile({ namespace, name }, tools) {
    const pod = tools.get(podShape, namespace, name);
    if (pod === undefined || !pod.spec.nodeName) return;
    const node = tools.get(nodeShape, '', pod.spec.nodeName);
    if (node === undefined) return collect(tools, pod);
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

/** How long the Pod stands the taints; undefined: for ever. */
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

/** A Pod without its node will never end by itself. The node may be there and not known yet, so the store is asked, a while later. */
async function collect(tools: Tools, pod: Pod): Promise<void> {
  const sinceMs = Date.parse(pod.status.startTime ?? pod.metadata.creationTimestamp ?? '') || 0;
  const leftMs = sinceMs + WORKLOAD_LIMITS.lostNodeMs - tools.clock.wallMs();
  if (leftMs > 0) {
    tools.again(leftMs);
    return;
  }
  if ((await tools.live(nodeShape, '', pod.spec.nodeName ?? '')) !== undefined) return;
  await evictPod(tools, pod, { reason: 'DeletionByPodGC', message: 'PodGC: node no longer exists' }, 0);
}
