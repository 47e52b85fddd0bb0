import { type Job, job as jobShape } from '../../../apiserver/api/batch/job.ts';
import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { defineController } from '../../../apiserver/controller-api/record.ts';
import { keyOf, related, relatedInSlices } from '../../../apiserver/controller-api/watches.ts';
import { isTracked, stopTracking } from './job-tracking.ts';

/**
 * Removes the tracking finalizer from Pods whose Job is gone or that have no controller. Nothing else removes it, and
 * they would block the deletion of their namespace forever. Source: pkg/controller/job syncOrphanPod.
 */
export const jobOrphansController = defineController({
  name: 'job-orphan-pod',
  component: 'job-controller',
  watches: [
    relatedInSlices(podShape, (pod, caches) =>
      isAbandoned(pod, (namespace, name) => caches.of(jobShape)?.get(namespace, name)) ? [keyOf(pod)] : [],
    ),
    related(jobShape, ({ metadata }, caches, { now }) =>
      now === undefined ? (caches.of(podShape)?.controlledBy({ metadata }) ?? []).map(keyOf) : [],
    ),
  ],
  async reconcile({ namespace, name }, tools) {
    // The cache may not have a new Job yet.
    await tools.fresh(jobShape);
    const pod = tools.get(podShape, namespace, name);
    if (pod !== undefined && isAbandoned(pod, (...job) => tools.get(jobShape, ...job)))
      await stopTracking(tools, [pod]);
  },
});

function isAbandoned(pod: Pod, jobNamed: (namespace: string, name: string) => Job | undefined): boolean {
  if (!isTracked(pod)) return false;
  const { namespace = '', ownerReferences = [] } = pod.metadata;
  const owner = ownerReferences.find(({ controller }) => controller === true);
  if (owner === undefined) return true;
  const isOfJob = owner.kind === 'Job' && owner.apiVersion === 'batch/v1';
  return isOfJob && jobNamed(namespace, owner.name)?.metadata.uid !== owner.uid;
}
