import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { setPodCondition } from '../../../apiserver/api/core/pod-conditions.ts';
import { isNotFound, timestamp, unless } from '../../../apiserver/controller-api/calls.ts';
import { defineController } from '../../../apiserver/controller-api/record.ts';
import { keyOf, relatedInSlices } from '../../../apiserver/controller-api/watches.ts';
import { isActive, podCondition } from '../core/pod-state.ts';

const STALE_MS = 120_000;

/**
 * Resets the DisruptionTarget condition of a Pod that was not deleted after all, so that a Job's failure policy does not
 * take a later failure for a disruption. Source: pkg/controller/disruption syncStalePodDisruption.
 */
export const staleDisruptionController = defineController({
  name: 'stale-pod-disruption',
  component: 'controllermanager',
  watches: [relatedInSlices(podShape, (pod) => (markedAtMs(pod) === undefined ? [] : [keyOf(pod)]))],
  async reconcile({ namespace, name }, tools) {
    const pod = tools.get(podShape, namespace, name);
    const markedMs = pod && markedAtMs(pod);
    if (pod === undefined || markedMs === undefined) return;
    const leftMs = STALE_MS - tools.ageMs(pod, markedMs);
    if (leftMs > 0) return tools.again(leftMs);
    const reset = (draft: Pod): void => {
      const condition = { type: 'DisruptionTarget', observedGeneration: draft.metadata.generation, status: 'False' };
      if (markedAtMs(draft) === markedMs) setPodCondition(draft.status, condition, timestamp(tools.clock.wallMs()));
    };
    await unless(tools.update(podShape, pod, reset, { subresource: 'status' }), isNotFound);
  },
});

function markedAtMs(pod: Pod): number | undefined {
  const condition = podCondition(pod, 'DisruptionTarget');
  if (condition?.status !== 'True' || condition.reason === 'TerminationByKubelet' || !isActive(pod)) return undefined;
  return Date.parse(condition.lastTransitionTime ?? '') || 0;
}
