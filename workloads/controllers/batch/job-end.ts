import type { Job, JobCondition, JobStatus } from '../../../apiserver/api/batch/job.ts';
import type { Pod } from '../../../apiserver/api/core/pod.ts';
import { timestamp } from '../../../apiserver/controller-api/calls.ts';
import type { AgeOf } from '../../../apiserver/controller-api/record.ts';
import { isActive } from '../core/pod-state.ts';
import { countIndexes } from './job-indexes.ts';
import { isEnough, verdictOn } from './job-policies.ts';
import { isTracked, totals } from './job-tracking.ts';

/** When and how a Job ends. Source: pkg/controller/job syncJob. */

export interface ConditionFacts {
  readonly type: string;
  readonly status: 'True' | 'False';
  readonly reason: string;
  readonly message: string;
}

/** A Job's outcome. It is first announced by an interim condition, then confirmed by the final one. */
export interface End {
  readonly target: ConditionFacts;
  readonly last: 'Complete' | 'Failed';
}

/** A snapshot of a Job's Pods. */
export interface Moment {
  readonly status: JobStatus;
  readonly pods: readonly Pod[];
  /** Failed Pods that are not in the status yet. */
  readonly uncounted: number;
  readonly ageMs: AgeOf;
}

export const isTrue = ({ conditions = [] }: JobStatus, type: string): boolean =>
  conditions.some((one) => one.type === type && one.status === 'True');
export const isFinished = ({ status }: Job): boolean => isTrue(status, 'Complete') || isTrue(status, 'Failed');

/** Returns the outcome that was decided earlier, if any. */
export function decidedEnd({ conditions = [] }: JobStatus): End | undefined {
  const decided = conditions.find(
    ({ type, status }) => status === 'True' && (type === 'FailureTarget' || type === 'SuccessCriteriaMet'),
  );
  if (decided === undefined) return undefined;
  const { type, reason = '', message = '' } = decided;
  const last = type === 'FailureTarget' ? 'Failed' : 'Complete';
  return { target: { type, status: 'True', reason, message }, last };
}

export function endOf(job: Job, moment: Moment): End | undefined {
  const { status, pods } = moment;
  const decided = decidedEnd(status);
  if (decided !== undefined) return decided;
  const failure = failureOf(job, moment);
  if (failure !== undefined) {
    const [reason, message] = failure;
    return { target: { type: 'FailureTarget', status: 'True', reason, message }, last: 'Failed' };
  }
  const { completions } = job.spec;
  const { succeeded } = totals(job, status);
  const matched = isEnough(job, status.completedIndexes ?? '');
  const isReached = completions === undefined ? succeeded > 0 && !pods.some(isActive) : succeeded >= completions;
  if (matched === undefined && !isReached) return undefined;
  const [reason, message] =
    matched === undefined
      ? ['CompletionsReached', 'Reached expected number of succeeded pods']
      : ['SuccessPolicy', matched];
  return { target: { type: 'SuccessCriteriaMet', status: 'True', reason, message }, last: 'Complete' };
}

function failureOf(
  job: Job,
  { status, pods, uncounted, ageMs }: Moment,
): readonly [reason: string, message: string] | undefined {
  const { backoffLimit = 6, activeDeadlineSeconds, template, completions = 0, maxFailedIndexes } = job.spec;
  // A Pod that the Job has stopped, as on suspension, loses its finalizer first. Its exit code is no failure.
  const failed = pods.filter(
    (pod) => pod.status.phase === 'Failed' && (isTracked(pod) || !pod.metadata.deletionTimestamp),
  );
  const verdict = failed.map((pod) => verdictOn(job, pod)).find(({ action }) => action === 'FailJob');
  if (verdict !== undefined) return ['PodFailurePolicy', verdict.message];
  const restarts = pods
    .filter(isActive)
    .flatMap(({ status: { initContainerStatuses = [], containerStatuses = [] } }) => [
      ...initContainerStatuses,
      ...containerStatuses,
    ])
    .reduce((sum, { restartCount }) => sum + restartCount, 0);
  const isTooOften = totals(job, status).failed + uncounted > backoffLimit;
  if (isTooOften || (template.spec.restartPolicy === 'OnFailure' && restarts > 0 && restarts >= backoffLimit))
    return ['BackoffLimitExceeded', 'Job has reached the specified backoff limit'];
  const isLate =
    activeDeadlineSeconds !== undefined &&
    job.spec.suspend !== true &&
    Boolean(status.startTime) &&
    ageMs(job, status.startTime) >= Number(activeDeadlineSeconds) * 1000;
  if (isLate) return ['DeadlineExceeded', 'Job was active longer than specified deadline'];
  const lost = countIndexes(status.failedIndexes ?? '');
  if (maxFailedIndexes !== undefined && lost > maxFailedIndexes)
    return ['MaxFailedIndexesExceeded', 'Job has exceeded the specified maximal number of failed indexes'];
  return lost > 0 && lost + (status.succeeded ?? 0) >= completions
    ? ['FailedIndexes', 'Job has failed indexes']
    : undefined;
}

export function addCondition(
  status: JobStatus,
  { type, status: state, reason, message }: ConditionFacts,
  nowMs: number,
): void {
  const before = status.conditions?.find((one) => one.type === type);
  if (before?.status === state && before.reason === reason) return;
  const now = timestamp(nowMs);
  const condition: JobCondition = { type, status: state, lastProbeTime: now, lastTransitionTime: now, reason, message };
  status.conditions = [...(status.conditions ?? []).filter((one) => one.type !== type), condition];
}
