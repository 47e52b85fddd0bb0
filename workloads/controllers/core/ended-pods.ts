import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { forEachBounded } from '../../../apiserver/controller-api/calls.ts';
import { type ControllerRecord, defineController } from '../../../apiserver/controller-api/record.ts';
import { ALL, relatedInSlices } from '../../../apiserver/controller-api/watches.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import { hasEnded } from './pod-state.ts';

const isKept = (pod: Pod | undefined): boolean => pod !== undefined && hasEnded(pod) && !pod.metadata.deletionTimestamp;

/** Deletes ended Pods beyond a limit: evicted ones first, then the oldest. Source: pkg/controller/podgc gcTerminated. */
export function endedPodsController(limit: number): ControllerRecord {
  const kept = new Set<string | undefined>();
  return defineController({
    name: 'ended-pods',
    component: 'pod-garbage-collector',
    gatherMs: WORKLOAD_LIMITS.endedPodsCheckMs,
    begin: () => kept.clear(),
    watches: [
      relatedInSlices(podShape, (_, __, { now, before }) => {
        kept.delete(before?.metadata.uid);
        if (isKept(now)) kept.add(now?.metadata.uid);
        return kept.size > limit ? [ALL] : [];
      }),
    ],
    async reconcile(_, tools) {
      const rank = ({ status, metadata }: Pod): string =>
        `${status.reason === 'Evicted' ? 0 : 1} ${metadata.creationTimestamp} ${metadata.name}`;
      const pods = tools.list(podShape).filter(isKept);
      const surplus = pods.sort((a, b) => (rank(a) < rank(b) ? -1 : 1)).slice(0, Math.max(0, pods.length - limit));
      await forEachBounded(surplus, WORKLOAD_LIMITS.podConcurrency, (pod) =>
        tools.remove(podShape, pod, { gracePeriodSeconds: 0 }),
      );
    },
  });
}
