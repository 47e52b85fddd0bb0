import type { Job } from '../../../apiserver/api/batch/job.ts';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import { isActive } from '../core/pod-state.ts';
import { hasNoIndex, indexOf, settledIndexes } from './job-indexes.ts';
import { verdictOn } from './job-policies.ts';
import { hasFailed, isTracked } from './job-tracking.ts';

/**
 * `backoffLimitPerIndex`: each index of a Job has its own number of failures, which its newest Pod carries in an annotation. Source:
 * pkg/controller/job/indexed_job_utils.go.
 */

const COUNTED = 'batch.kubernetes.io/job-index-failure-count';
const IGNORED = 'batch.kubernetes.io/job-index-ignored-failure-count';

export const hasIndexLimits = ({ spec }: Job): boolean => spec.backoffLimitPerIndex !== undefined;

const countOf = ({ metadata }: Pod, name: string): number => {
  const text = metadata.annotations?.[name] ?? '';
  return /^\d{1,9}$/.test(text) ? Number(text) : 0;
};

/** Returns how often the index had failed when this Pod was created. */
export const earlierFailures = (pod: Pod): number => countOf(pod, COUNTED) + countOf(pod, IGNORED);

/** Returns the annotations of a Pod that replaces `before`, or of the first one of its index. */
export function failureCounts(job: Job, before: Pod | undefined): Readonly<Record<string, string>> {
  if (before === undefined) return { [COUNTED]: '0' };
  const isIgnored = verdictOn(job, before).action === 'Ignore';
  const ignored = countOf(before, IGNORED) + (isIgnored ? 1 : 0);
  return {
    [COUNTED]: String(countOf(before, COUNTED) + (isIgnored ? 0 : 1)),
    ...(ignored === 0 ? {} : { [IGNORED]: String(ignored) }),
  };
}

/** Indexes that have reached their limit with these Pods, which are not counted yet. */
export function newlyFailedIndexes(job: Job, pods: readonly Pod[]): Set<number> {
  const { backoffLimitPerIndex: limit } = job.spec;
  const isLast = (pod: Pod): boolean => {
    const { action } = verdictOn(job, pod);
    return action === 'FailIndex' || (action !== 'Ignore' && countOf(pod, COUNTED) >= (limit ?? 0));
  };
  const last = pods.filter((pod) => isTracked(pod) && hasFailed(job, pod) && isLast(pod));
  return new Set(limit === undefined ? [] : last.map(indexOf));
}

/**
 * Returns the last failed Pod of each index that will be retried. It is counted once its successor exists, which
 * inherits its failure count.
 */
export function awaitingSuccessor(job: Job, pods: readonly Pod[]): ReadonlyMap<number, Pod> {
  const last = new Map<number, Pod>();
  if (!hasIndexLimits(job)) return last;
  // A Pod that succeeded before its index was scaled away and back is no successor.
  const alive = pods.filter((pod) => !hasFailed(job, pod) && (isTracked(pod) || isActive(pod))).map(indexOf);
  const settled = settledIndexes(job.status).with([...newlyFailedIndexes(job, pods), ...alive]);
  for (const pod of pods) {
    const index = indexOf(pod);
    if (!isTracked(pod) || !hasFailed(job, pod) || hasNoIndex(job, pod) || settled.has(index)) continue;
    const other = last.get(index);
    if (other === undefined || earlierFailures(other) <= earlierFailures(pod)) last.set(index, pod);
  }
  return last;
}
