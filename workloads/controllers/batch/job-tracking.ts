import type { Job, JobStatus } from '../../../apiserver/api/batch/job.ts';
import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { forEachBounded, isNotFound, unless } from '../../../apiserver/controller-api/calls.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import { isControlledBy } from '../claim.ts';
import { clampInt32 } from '../int32.ts';
import { addIndexes, countIndexes, indexOf } from './job-indexes.ts';

/** Keeps the object of an ended Pod until it is counted. */
export const TRACKING = 'batch.kubernetes.io/job-tracking';

export const isTracked = ({ metadata }: Pod): boolean => metadata.finalizers?.includes(TRACKING) === true;

/** Takes the finalizer away that kept Pods until they were counted. */
export const stopTracking = (tools: Tools, pods: readonly Pod[]): Promise<void> =>
  forEachBounded(pods.filter(isTracked), WORKLOAD_LIMITS.podConcurrency, (pod) =>
    unless(
      tools.update<Pod>(podShape, pod, ({ metadata }) => {
        // A Job that has adopted the Pod meanwhile has yet to count it.
        if (
          metadata.ownerReferences?.some(
            ({ controller, uid }) => controller && !isControlledBy(pod, { metadata: { uid } }),
          )
        )
          return;
        const left = (metadata.finalizers ?? []).filter((one) => one !== TRACKING);
        if (left.length > 0) metadata.finalizers = left;
        else delete metadata.finalizers;
      }),
      isNotFound,
    ),
  );

/**
 * Reports whether a Pod counts as failed: it has failed, or it is being deleted and the Job does not wait for its
 * outcome.
 */
export const hasFailed = ({ spec }: Job, { status, metadata }: Pod): boolean =>
  status.phase === 'Failed' ||
  (Boolean(metadata.deletionTimestamp) && status.phase !== 'Succeeded' && spec.podReplacementPolicy !== 'Failed');

/**
 * Counts each finished Pod exactly once, despite failures: its UID is first written to the status, then its finalizer
 * is removed, and then the UID is replaced by a count. `isFailure` selects the Pods that count as failed now. Source:
 * pkg/controller/job trackJobStatusAndRemoveFinalizers.
 */
export function countEnded(job: Job, pods: readonly Pod[], isFailure: (pod: Pod) => boolean): JobStatus {
  const status: JobStatus = { ...job.status };
  const tracked = new Set(pods.filter(isTracked).map(({ metadata }) => metadata.uid ?? ''));
  const { succeeded = [], failed = [] } = status.uncountedTerminatedPods ?? {};
  const known = new Set([...succeeded, ...failed]);
  const split = (uids: readonly string[]): readonly [waiting: string[], counted: number] => {
    const waiting = uids.filter((uid) => tracked.has(uid));
    return [waiting, uids.length - waiting.length];
  };
  const [goodLeft, good] = split(succeeded);
  const [badLeft, bad] = split(failed);
  const ended = pods.filter((pod) => isTracked(pod) && !known.has(pod.metadata.uid ?? ''));
  const isIndexed = job.spec.completionMode === 'Indexed';
  const done = new Set<number>();
  for (const pod of ended) {
    if (goodLeft.length + badLeft.length >= WORKLOAD_LIMITS.uncountedPods) break;
    const uid = pod.metadata.uid ?? '';
    if (pod.status.phase === 'Succeeded') {
      goodLeft.push(uid);
      done.add(indexOf(pod));
    } else if (isFailure(pod)) badLeft.push(uid);
  }
  if (isIndexed) status.completedIndexes = addIndexes(job, status.completedIndexes ?? '', done);
  setCount(
    status,
    'succeeded',
    isIndexed ? countIndexes(status.completedIndexes ?? '') : (status.succeeded ?? 0) + good,
  );
  setCount(status, 'failed', (status.failed ?? 0) + bad);
  status.uncountedTerminatedPods = {
    ...(goodLeft.length === 0 ? {} : { succeeded: goodLeft }),
    ...(badLeft.length === 0 ? {} : { failed: badLeft }),
  };
  if (status.completedIndexes === '') delete status.completedIndexes;
  return status;
}

function setCount(status: JobStatus, name: 'succeeded' | 'failed', count: number): void {
  if (count > 0) status[name] = clampInt32(count);
  else delete status[name];
}

/** Numbers with those that are not part of them yet. Indexed Jobs count an index once. */
export const totals = (job: Job, status: JobStatus): { readonly succeeded: number; readonly failed: number } => ({
  succeeded:
    (status.succeeded ?? 0) +
    (job.spec.completionMode === 'Indexed' ? 0 : (status.uncountedTerminatedPods?.succeeded?.length ?? 0)),
  failed: (status.failed ?? 0) + (status.uncountedTerminatedPods?.failed?.length ?? 0),
});
