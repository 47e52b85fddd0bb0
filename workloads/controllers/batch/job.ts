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
      if (isFinished(job) || job.metadata.deletionTimestamp) {
        backoff.forget(job);
        return stopTracking(tools, tools.controlledBy(podShape, job));
      }
      const pods = await claim(tools, jobShape, job, {
        shape: podShape,
        selector: job.spec.selector,
        finalizer: TRACKING,
      });
      return advance(tools, job, { pods, retryAtMs: backoff.observe(job, pods) });
    },
  });
}

async function advance(
  tools: Tools,
  job: Job,
  { pods, retryAtMs }: { readonly pods: readonly Pod[]; readonly retryAtMs: number },
): Promise<void> {
  const nowMs = tools.clock.wallMs();
  // Once the outcome is decided, no Pod is replaced, no further index fails, and suspension has no effect.
  const decided = decidedEnd(job.status)?.last;
  const replaced = decided === undefined ? awaitingSuccessor(job, pods) : new Map<number, Pod>();
  const isReplaced = (pod: Pod): boolean => replaced.get(indexOf(pod)) === pod;
  const isIgnored = (pod: Pod): boolean => verdictOn(job, pod).action === 'Ignore' || hasNoIndex(job, pod);
  const isFailure = (pod: Pod): boolean =>
    (decided === 'Failed' || hasFailed(job, pod)) && !isIgnored(pod) && !isReplaced(pod);
  const status = countEnded(job, pods, isFailure);
  if (hasIndexLimits(job) && decided === undefined)
    status.failedIndexes = addIndexes(job, status.failedIndexes ?? '', newlyFailedIndexes(job, pods));
  if (decided === undefined && job.spec.suspend !== true) markRunning(tools, job, status);
  const uncounted = [...replaced.values()].filter((pod) => !isIgnored(pod)).length;
  const end = endOf(job, { status, pods, uncounted, nowMs });
  if (end !== undefined) addCondition(status, end.target, nowMs);
  else if (job.spec.suspend === true) markSuspended(tools, job, status);
  const active = pods.filter((pod) => isActive(pod) && !hasFailed(job, pod));
  const isStopped = end !== undefined || job.spec.suspend === true;
  const surplus = isStopped ? active : surplusOf(job, status, active, nowMs);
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
  if (!same(status, job.status))
    await unless(
      tools.update<Job>(jobShape, job, (draft) => void (draft.status = status), { subresource: 'status' }),
      isNotFound,
    );
  if (isOver && end !== undefined) recordEnd(tools, job, end);
  const counted = new Set([...succeeded, ...failed]);
  const isFree = (pod: Pod): boolean =>
    (decided !== undefined && !isBehind) ||
    counted.has(pod.metadata.uid ?? '') ||
    ((hasEnded(pod) || hasFailed(job, pod)) && isIgnored(pod) && !isReplaced(pod));
  await stopTracking(tools, pods.filter(isFree));
  const { activeDeadlineSeconds, suspend } = job.spec;
  if (end === undefined && activeDeadlineSeconds !== undefined && suspend !== true && status.startTime)
    tools.again(Math.max(0, Date.parse(status.startTime) + Number(activeDeadlineSeconds) * 1000 - nowMs) + 10);
  if (failure !== undefined) throw failure;
}

const MANAGER = 'kubernetes.io/job-controller';

function finish(status: JobStatus, { target, last }: End, nowMs: number): void {
  addCondition(status, { ...target, type: last }, nowMs);
  if (last === 'Complete') status.completionTime = timestamp(nowMs);
}

function recordEnd(tools: Tools, job: Job, { target: { reason, message }, last }: End): void {
  if (last === 'Complete') tools.event(job, { type: 'Normal', reason: 'Completed', message: 'Job completed' });
  else tools.event(job, { type: 'Warning', reason, message });
}

/** A Job starts when it is first seen or resumed. */
function markRunning(tools: Tools, job: Job, status: JobStatus): void {
  const [nowMs, message] = [tools.clock.wallMs(), 'Job resumed'];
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
