import { type Job, type JobStatus, job as jobShape } from '../../../apiserver/api/batch/job.ts';
import { type Pod, pod as podShape } from '../../../apiserver/api/core/pod.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import { failureOf, isNotFound, timestamp, unless } from '../../../apiserver/controller-api/calls.ts';
import { type ControllerRecord, defineController, type Tools } from '../../../apiserver/controller-api/record.ts';
import { each, ownedBy } from '../../../apiserver/controller-api/watches.ts';
import { isAvailable } from '../../../apiserver/scheme/features.ts';
import { isAmong } from '../../../apiserver/scheme/lists.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import { claim } from '../claim.ts';
import { hasEnded, isActive, isReady, isTerminating } from '../core/pod-state.ts';
import { JobBackoff } from './job-backoff.ts';
import { addCondition, decidedEnd, type End, endOf, isFinished, isTrue } from './job-end.ts';
import { awaitingSuccessor, hasIndexLimits, newlyFailedIndexes } from './job-index-limits.ts';
import { addIndexes, hasNoIndex, indexOf } from './job-indexes.ts';
import { createMissing, removePods, surplusOf } from './job-pods.ts';
import { verdictOn } from './job-policies.ts';
import { countEnded, hasFailed, isTracked, stopTracking, TRACKING } from './job-tracking.ts';

/** Runs Pods until enough of them have succeeded. Source: pkg/controller/job. */
export function jobController(): ControllerRecord {
  const backoff = new JobBackoff();
  return defineController({
    name: 'job',
    component: 'job-controller',
    gatherMs: WORKLOAD_LIMITS.jobGatherMs,
    watches: [each(jobShape), ownedBy(jobShape, podShape, ({ spec }) => spec.selector)],
    async reconcile({ namespace, name }, tools) {
      const job = tools.get(jobShape, namespace, name);
      if (job === undefined || (job.spec.managedBy ?? MANAGER) !== MANAGER) return;
      if (isFinished(job)) {
        backoff.forget(job);
        return stopTracking(tools, tools.controlledBy(podShape, job));
      }
      const waitMs = untilFirstStatusMs(job, tools.clock.wallMs());
      if (waitMs > 0) return tools.again(waitMs);
      const pods = await claim(tools, jobShape, job, {
        shape: podShape,
        selector: job.spec.selector,
        finalizer: TRACKING,
      });
      return advance(tools, job, {
        pods,
        retryAtMs: backoff.observe(job, pods, { nowMs: tools.clock.wallMs(), ageMs: tools.ageMs }),
      });
    },
  });
}

function untilFirstStatusMs({ metadata, spec, status }: Job, nowMs: number): number {
  if (spec.suspend !== true || metadata.generation !== 1 || status.ready !== undefined) return 0;
  const ageMs = nowMs - Date.parse(metadata.creationTimestamp ?? '');
  return ageMs >= 0 ? WORKLOAD_LIMITS.suspendedJobMs - ageMs : 0;
}

async function advance(
  tools: Tools,
  job: Job,
  { pods, retryAtMs }: { readonly pods: readonly Pod[]; readonly retryAtMs: number },
): Promise<void> {
  const nowMs = tools.clock.wallMs();
  // Once the outcome is decided, no Pod is replaced, no deleted Pod fails its index, and suspension has no effect.
  const decided = decidedEnd(job.status)?.last;
  // A deleted Job only reports on its Pods. Those that are deleted with it have not failed.
  const isDeleted = Boolean(job.metadata.deletionTimestamp);
  const isOpen = decided === undefined && !isDeleted;
  const replaced = isOpen ? awaitingSuccessor(job, pods) : new Map<number, Pod>();
  const isReplaced = (pod: Pod): boolean => replaced.get(indexOf(pod)) === pod;
  const isIgnored = (pod: Pod): boolean =>
    verdictOn(job, pod).action === 'Ignore' ||
    hasNoIndex(job, pod) ||
    (isDeleted && Boolean(pod.metadata.deletionTimestamp));
  const isFailure = (pod: Pod): boolean =>
    (decided === 'Failed' || hasFailed(job, pod)) && !isIgnored(pod) && !isReplaced(pod);
  const status = countEnded(job, pods, isFailure);
  const judged = isOpen ? pods : pods.filter(({ metadata }) => !metadata.deletionTimestamp);
  if (hasIndexLimits(job))
    status.failedIndexes = addIndexes(job, status.failedIndexes ?? '', newlyFailedIndexes(job, judged));
  if (isOpen && job.spec.suspend !== true) markRunning(tools, job, status);
  const uncounted = [...replaced.values()].filter((pod) => !isIgnored(pod)).length;
  const end = endOf(job, { status, pods, uncounted, ageMs: tools.ageMs });
  if (end !== undefined) addCondition(status, end.target, nowMs);
  else if (isOpen && job.spec.suspend === true) markSuspended(tools, job, status);
  const active = pods.filter((pod) => isActive(pod) && !hasFailed(job, pod));
  const isStopped = end !== undefined || job.spec.suspend === true || isDeleted;
  const unwanted = isStopped ? active : surplusOf(job, status, active, nowMs);
  const surplus = isDeleted && end === undefined ? [] : unwanted;
  const refusal = await failureOf(removePods(tools, job, { pods: surplus, isCounted: end?.last === 'Failed' }));
  const left = refusal === undefined ? active.filter((pod) => !isAmong(surplus, pod)) : active;
  const { succeeded = [], failed = [] } = status.uncountedTerminatedPods ?? {};
  const isBehind = succeeded.length + failed.length >= WORKLOAD_LIMITS.uncountedPods;
  let created = 0;
  const create = async (): Promise<void> => {
    created = await createMissing(tools, job, { status, pods, active: left, replaced, retryAtMs });
  };
  const failure = refusal ?? (isStopped || isBehind ? undefined : await failureOf(create()));
  setCount(status, left.length + created);
  status.ready = left.filter(isReady).length;
  status.terminating = pods.filter(isTerminating).length + active.length - left.length;
  // The final condition is set once every Pod has finished and been counted.
  const isOver =
    succeeded.length + failed.length + replaced.size + left.length + status.terminating === 0 &&
    pods.every((pod) => !isTracked(pod) || hasEnded(pod));
  if (isOver && end !== undefined) finish(status, end, nowMs);
  if (!(await writeStatus(tools, job, status))) return;
  if (isOver && end !== undefined) recordEnd(tools, job, end);
  const counted = new Set([...succeeded, ...failed]);
  const isFree = (pod: Pod): boolean =>
    (!isOpen && !isBehind) ||
    counted.has(pod.metadata.uid ?? '') ||
    ((hasEnded(pod) || hasFailed(job, pod)) && isIgnored(pod) && !isReplaced(pod));
  await stopTracking(tools, pods.filter(isFree));
  const { activeDeadlineSeconds, suspend } = job.spec;
  if (end === undefined && activeDeadlineSeconds !== undefined && suspend !== true && status.startTime)
    tools.again(Math.max(0, Number(activeDeadlineSeconds) * 1000 - tools.ageMs(job, status.startTime)) + 10);
  if (failure !== undefined) throw failure;
}

const MANAGER = 'kubernetes.io/job-controller';

/** Returns false if the Job is gone or another writer has changed its status. Either causes another call. */
async function writeStatus(tools: Tools, job: Job, status: JobStatus): Promise<boolean> {
  if (same(status, job.status)) return true;
  let isCurrent = false;
  const change = (draft: Job): void => {
    isCurrent = same(draft.status, job.status);
    if (isCurrent) draft.status = status;
  };
  const written = await unless(tools.update<Job>(jobShape, job, change, { subresource: 'status' }), isNotFound);
  return written !== undefined && isCurrent;
}

function finish(status: JobStatus, { target, last }: End, nowMs: number): void {
  addCondition(status, { ...target, type: last }, nowMs);
  // Validation rejects a completion before the start, which a clock that was ahead may have written.
  if (last === 'Complete') status.completionTime = timestamp(Math.max(nowMs, Date.parse(status.startTime ?? '') || 0));
}

function recordEnd(tools: Tools, job: Job, { target: { reason, message }, last }: End): void {
  if (last === 'Complete') tools.event(job, { type: 'Normal', reason: 'Completed', message: 'Job completed' });
  else tools.event(job, { type: 'Warning', reason, message });
}

/** A Job starts when it is first seen or resumed. */
function markRunning(tools: Tools, job: Job, status: JobStatus): void {
  const nowMs = tools.clock.wallMs();
  const message = 'Job resumed';
  const wasSuspended = isTrue(status, 'Suspended');
  if (wasSuspended || status.startTime === undefined) status.startTime = timestamp(nowMs);
  if (!wasSuspended) return;
  addCondition(status, { type: 'Suspended', status: 'False', reason: 'JobResumed', message }, nowMs);
  tools.event(job, { type: 'Normal', reason: 'Resumed', message });
}

function markSuspended(tools: Tools, job: Job, status: JobStatus): void {
  if (isAvailable(tools.features, { gate: 'MutableSchedulingDirectivesForSuspendedJobs' })) delete status.startTime;
  if (isTrue(status, 'Suspended')) return;
  const message = 'Job suspended';
  addCondition(status, { type: 'Suspended', status: 'True', reason: 'JobSuspended', message }, tools.clock.wallMs());
  tools.event(job, { type: 'Normal', reason: 'Suspended', message });
}

function setCount(status: JobStatus, active: number): void {
  if (active > 0) status.active = active;
  else delete status.active;
}
