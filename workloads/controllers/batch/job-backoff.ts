import type { Job } from '../../../apiserver/api/batch/job.ts';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import type { AgeOf } from '../../../apiserver/controller-api/record.ts';
import { backoffMs } from '../../../base/backoff.ts';
import { BoundedMap } from '../../../base/bounded-map.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import { findNamed } from '../../lookups.ts';
import { isActive, podCondition } from '../core/pod-state.ts';
import { hasIndexLimits } from './job-index-limits.ts';
import { hasNoIndex } from './job-indexes.ts';
import { hasFailed, isTracked } from './job-tracking.ts';

const FIRST_PAUSE_MS = 10_000;
const LONGEST_PAUSE_MS = 600_000;
/** This many failures cause the longest pause. */
const MOST_FAILURES = Math.ceil(Math.log2(LONGEST_PAUSE_MS / FIRST_PAUSE_MS)) + 1;

interface History {
  readonly successMs: number;
  readonly failures: readonly (readonly [uid: string, endMs: number])[];
  readonly batchEndMs: number;
}

/**
 * The failures of each Job since its last success. They are kept in memory, because a failed Pod may be deleted at once.
 * A new leader starts from the Pods that still exist. Source: pkg/controller/job/backoff_utils.go.
 */
export class JobBackoff {
  readonly #byJob = new BoundedMap<History>(WORKLOAD_LIMITS.jobFailuresBytes);

  /** Records the Pods that have ended, each once. Returns the time from which the Job may create Pods. */
  observe(job: Job, pods: readonly Pod[], { nowMs, ageMs }: { readonly nowMs: number; readonly ageMs: AgeOf }): number {
    const ageOf = (endMs: number): number => ageMs(job, endMs);
    // Times in the future that were first seen together have one age.
    const order = (a: number, b: number): number => ageOf(a) - ageOf(b) || b - a;
    const later = (a: number, b: number): number => (order(a, b) < 0 ? a : b);
    const { uid = '' } = job.metadata;
    const known = this.#byJob.get(uid);
    const ends = new Map(known?.failures);
    let successMs = known?.successMs ?? 0;
    for (const pod of pods) {
      const { uid: podUid = '', deletionTimestamp } = pod.metadata;
      // A Pod that the Job no longer needs loses its finalizer before it is deleted.
      if ((deletionTimestamp && !isTracked(pod)) || hasNoIndex(job, pod) || ends.has(podUid)) continue;
      if (pod.status.phase === 'Succeeded') successMs = later(successMs, endMsOf(pod));
      else if (hasFailed(job, pod)) ends.set(podUid, endMsOf(pod));
    }
    // A Pod that a client has deleted without its finalizer is no failure, but its replacement waits for the batch.
    const hasLost = (job.status.active ?? 0) > pods.filter((pod) => isTracked(pod) || isActive(pod)).length;
    if (ends.size === 0 && !hasLost && !known?.batchEndMs) return 0;
    const failures = [...ends]
      .filter(([, ms]) => order(ms, successMs) < 0)
      .sort(([, a], [, b]) => order(a, b))
      .slice(0, MOST_FAILURES);
    const { jobFailureBatchMs } = WORKLOAD_LIMITS;
    let batchEndMs = Math.min(known?.batchEndMs ?? 0, nowMs + jobFailureBatchMs);
    const isNew = hasLost || failures.some(([podUid]) => !known?.failures.some(([other]) => other === podUid));
    // The call that ends a batch begins none, so that a stream of failures cannot stop the other indexes.
    if (isNew && nowMs >= batchEndMs + jobFailureBatchMs) batchEndMs = nowMs + jobFailureBatchMs;
    this.#byJob.set(uid, { successMs, failures, batchEndMs: batchEndMs > nowMs ? batchEndMs : 0 });
    const [last] = failures;
    if (last === undefined || hasIndexLimits(job)) return batchEndMs;
    const pauseMs = untilRetryMs(failures.length, ageOf(last[1]));
    return Math.max(batchEndMs, pauseMs > 0 ? nowMs + pauseMs : 0);
  }

  forget({ metadata: { uid = '' } }: Job): void {
    this.#byJob.delete(uid);
  }
}

/** Returns the rest of the pause after a number of failures, of which the last is `ageMs` old. */
export const untilRetryMs = (failures: number, ageMs: number): number =>
  Math.max(0, backoffMs(failures - 1, { firstMs: FIRST_PAUSE_MS, longestMs: LONGEST_PAUSE_MS }) - ageMs);

/** Returns when a Pod finished: the first that is known of its containers' end, its unreadiness and its deletion. */
export function endMsOf(pod: Pod): number {
  const { metadata, spec } = pod;
  const { containerStatuses = [], initContainerStatuses = [] } = pod.status;
  const msOf = (time: string | null | undefined): number => Date.parse(time ?? '');
  const sidecars = initContainerStatuses.filter(
    ({ name }) => findNamed(spec.initContainers, name)?.restartPolicy === 'Always',
  );
  const ready = podCondition(pod, 'Ready');
  return (
    Math.max(0, ...[...containerStatuses, ...sidecars].map(({ state }) => msOf(state.terminated?.finishedAt))) ||
    (ready?.status === 'False' && msOf(ready.lastTransitionTime)) ||
    msOf(metadata.deletionTimestamp) - Number(metadata.deletionGracePeriodSeconds ?? 0) * 1000 ||
    msOf(metadata.creationTimestamp) ||
    0
  );
}
