import { type CronJob, type CronJobStatus, cronJob as cronJobShape } from '../../../apiserver/api/batch/cron-job.ts';
import { scheduleProblem } from '../../../apiserver/api/batch/cron-schedule.ts';
import { type Job, job as jobShape } from '../../../apiserver/api/batch/job.ts';
import { timeZoneProblem } from '../../../apiserver/api/batch/time-zone.ts';
import { same } from '../../../apiserver/api/meta/rules.ts';
import {
  failureOf,
  isAlreadyThere,
  isLeavingNamespace,
  isNotFound,
  timestamp,
  unless,
} from '../../../apiserver/controller-api/calls.ts';
import type { Index } from '../../../apiserver/controller-api/informer.ts';
import { type ControllerRecord, defineController, type Tools } from '../../../apiserver/controller-api/record.ts';
import { changesOf, each, keyOf, keyText, ownedBy } from '../../../apiserver/controller-api/watches.ts';
import { copyJson } from '../../../apiserver/scheme/defaults.ts';
import type { Json } from '../../../apiserver/scheme/json.ts';
import { messageOf } from '../../../base/error-message.ts';
import { WORKLOAD_LIMITS } from '../../limits.ts';
import { memoize } from '../../lookups.ts';
import { controllerReference } from '../claim.ts';
import { isFinished } from './job-end.ts';
import { LastStarts } from './last-starts.ts';
import { latestTime, type Schedule, scheduleOf, timestampIn } from './schedule.ts';

const SCHEDULED = 'batch.kubernetes.io/cronjob-scheduled-timestamp';
/** More missed start times than this cause a warning. Source: pkg/controller/cronjob mostRecentScheduleTime. */
const MANY = 100;

/** Creates Jobs on a schedule. Source: pkg/controller/cronjob. */
export function cronJobController(): ControllerRecord {
  /** The resourceVersion in which a schedule was edited, until the next call for that key. */
  const edits = new Map<string, string | undefined>();
  const starts = new LastStarts();
  const timesOf = ({ spec }: CronJob): string => `${spec.schedule} ${spec.timeZone}`;
  return defineController({
    name: 'cronjob',
    component: 'cronjob-controller',
    followsDate: true,
    watches: [
      changesOf(cronJobShape, (_, __, { now, before }) => {
        if (now && before && timesOf(now) !== timesOf(before))
          edits.set(keyText(keyOf(now)), now.metadata.resourceVersion);
        return [];
      }),
      each(cronJobShape),
      ownedBy(cronJobShape, jobShape),
      changesOf(jobShape, (job, caches) =>
        (caches.of(cronJobShape)?.indexed(byActiveJob, keyText(keyOf(job))) ?? []).map(keyOf),
      ),
    ],
    begin: () => {
      edits.clear();
      starts.forgetAll();
    },
    async reconcile(key, tools) {
      const cron = tools.get(cronJobShape, key.namespace, key.name);
      const edit = edits.get(keyText(key));
      edits.delete(keyText(key));
      if (cron === undefined) return starts.forget(key);
      await advance(tools, cron, { starts, isEdited: edit === cron.metadata.resourceVersion });
    },
  });
}

const byActiveJob: Index<CronJob> = ({ metadata: { namespace = '' }, status: { active = [] } }) =>
  active.map(({ name = '' }) => keyText({ namespace, name }));

/** Finds an active Job by its name, because it still runs after it was orphaned or created again. */
const activeJob = (tools: Tools, { metadata }: CronJob, name = ''): Job | undefined =>
  tools.get(jobShape, metadata.namespace ?? '', name);

/** The controller's own knowledge. */
interface Memory {
  readonly starts: LastStarts;
  readonly isEdited: boolean;
}

async function advance(tools: Tools, cron: CronJob, memory: Memory): Promise<void> {
  // An undelete gives the Jobs their owner in the transaction that creates it, and their cache may be behind.
  if (tools.controlledBy(jobShape, cron).length < (cron.status.active ?? []).length) await tools.fresh(jobShape);
  const jobs = tools.controlledBy(jobShape, cron);
  // A Job from the future is recognized only before its time comes.
  for (const job of jobs) createdAgoMs(tools, job);
  const status = seenJobs(tools, cron, jobs);
  const isPaused = cron.spec.suspend === true || Boolean(cron.metadata.deletionTimestamp);
  // A quota may reject the new Job until old ones are deleted.
  const failure = isPaused ? undefined : await failureOf(schedule(tools, cron, { ...memory, jobs, status }));
  if (!same(status, cron.status))
    await unless(
      tools.update<CronJob>(cronJobShape, cron, (draft) => void (draft.status = status), { subresource: 'status' }),
      isNotFound,
    );
  for (const job of jobs.filter((one) => !isFinished(one) && !isListed(one, cron.status) && !isListed(one, status))) {
    const message = `Saw a job that the controller did not create or forgot: ${job.metadata.name}`;
    tools.event(cron, { type: 'Warning', reason: 'UnexpectedJob', message });
  }
  await cleanUp(tools, cron, jobs);
  if (failure !== undefined) throw failure;
}

const uidsOf = memoize((active: NonNullable<CronJobStatus['active']>) => new Set(active.map(({ uid }) => uid)));

const isListed = ({ metadata }: Job, { active = [] }: CronJobStatus): boolean => uidsOf(active).has(metadata.uid);

const referenceTo = ({ metadata: { name = '', namespace = '', uid = '', resourceVersion = '' } }: Job) => ({
  kind: 'Job',
  namespace,
  name,
  uid,
  apiVersion: 'batch/v1',
  resourceVersion,
});

/** Drops Jobs that have ended from the list of active ones. */
function seenJobs(tools: Tools, cron: CronJob, jobs: readonly Job[]): CronJobStatus {
  const status: CronJobStatus = { ...cron.status };
  const active = (status.active ?? []).filter(({ name }) => {
    const job = activeJob(tools, cron, name);
    if (job !== undefined && !isFinished(job)) return true;
    if (job === undefined) {
      tools.event(cron, { type: 'Normal', reason: 'MissingJob', message: `Active job went missing: ${name}` });
      return false;
    }
    const condition = hasSucceeded(job) ? 'Complete' : 'Failed';
    const message = `Saw completed job: ${name}, condition: ${condition}`;
    tools.event(cron, { type: 'Normal', reason: 'SawCompletedJob', message });
    return false;
  });
  const isLater = (a: string, b: string): boolean => {
    const gainMs = tools.ageMs(cron, b) - tools.ageMs(cron, a);
    return gainMs > 0 || (gainMs === 0 && a > b);
  };
  for (const job of jobs.filter(hasSucceeded)) {
    const { completionTime } = job.status;
    if (completionTime && isLater(completionTime, status.lastSuccessfulTime ?? ''))
      status.lastSuccessfulTime = completionTime;
  }
  if (active.length > 0) status.active = active;
  else delete status.active;
  return status;
}

const hasSucceeded = ({ status }: Job): boolean =>
  status.conditions?.some(({ type, status: state }) => type === 'Complete' && state === 'True') === true;

async function schedule(
  tools: Tools,
  cron: CronJob,
  { jobs, status, starts, isEdited }: Memory & { readonly jobs: readonly Job[]; readonly status: CronJobStatus },
): Promise<void> {
  const nowMs = tools.clock.wallMs();
  const times = checkedSchedule(tools, cron);
  if (times === undefined) return;
  const next = times.next(nowMs);
  if (next === undefined) {
    const message = `invalid schedule: ${cron.spec.schedule} : time difference between two schedules is less than 1 second`;
    return tools.event(cron, { type: 'Warning', reason: 'InvalidSchedule', message });
  }
  const sinceMs = starts.of(cron, tools) || nowMs;
  const due = latestDue(tools, cron, { times, sinceMs, nowMs });
  // An interval (`@every`) counts from the last start. The margin ensures that the clock has passed the time.
  const following = times.next(due ?? sinceMs) ?? next;
  tools.again((following > nowMs ? following : next) - nowMs + 100);
  // The edit of a schedule does not itself start a run for a time in the past.
  if (due === undefined || isEdited) return;
  const deadline = cron.spec.startingDeadlineSeconds;
  if (deadline !== undefined && due + Number(deadline) * 1000 < nowMs) {
    const message = `Missed scheduled time to start a job: ${new Date(due).toUTCString().replace('GMT', '+0000')}`;
    tools.event(cron, { type: 'Warning', reason: 'MissSchedule', message });
    return;
  }
  // The Job exists already if the status was not written after its creation.
  const { name, started } = runOf(tools, cron, { jobs, due, nowMs });
  const noteRun = (job: Job): void => {
    if (!isListed(job, status)) status.active = [...(status.active ?? []), referenceTo(job)];
    status.lastScheduleTime = timestamp(due);
    starts.forget(keyOf(cron));
  };
  if (started !== undefined) return noteRun(started);
  if ((status.active ?? []).length > 0) {
    if (cron.spec.concurrencyPolicy === 'Forbid') {
      const message = 'Not starting job because prior execution is running and concurrency policy is Forbid';
      tools.event(cron, { type: 'Normal', reason: 'JobAlreadyActive', message });
      return;
    }
    if (cron.spec.concurrencyPolicy === 'Replace') {
      const running = (status.active ?? []).flatMap(({ name }) => activeJob(tools, cron, name) ?? []);
      for (const job of running) await remove(tools, cron, job);
      delete status.active;
    }
  }
  const job = await start(tools, cron, { due, name });
  if (job !== undefined) noteRun(job);
}

/** Warns of a schedule that only another release or time zone database has accepted. */
function checkedSchedule(tools: Tools, cron: CronJob): Schedule | undefined {
  const { schedule: text, timeZone } = cron.spec;
  const warn = (reason: string, message: string): undefined =>
    void tools.event(cron, { type: 'Warning', reason, message });
  const unknown = timeZone && timeZoneProblem(timeZone);
  if (unknown) return warn('UnknownTimeZone', `invalid timeZone: "${timeZone}": ${unknown}`);
  const problem = scheduleProblem(text);
  if (problem !== undefined) return warn('UnparseableSchedule', `unparseable schedule: "${text}" : ${problem}`);
  if (text.includes('TZ'))
    warn(
      'UnsupportedSchedule',
      `CRON_TZ or TZ used in schedule "${text}" is not officially supported, see https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/ for more details`,
    );
  return scheduleOf(text, timeZone);
}

/** Returns the last time that has passed and was not served, or undefined if none. */
function latestDue(
  tools: Tools,
  { metadata, spec }: CronJob,
  { times, sinceMs, nowMs }: { readonly times: Schedule; readonly sinceMs: number; readonly nowMs: number },
): number | undefined {
  const deadline = spec.startingDeadlineSeconds;
  let latest: number | undefined;
  let missed = 0;
  let time = times.next(deadline === undefined ? sinceMs : Math.max(sinceMs, nowMs - Number(deadline) * 1000));
  while (time !== undefined && time <= nowMs && missed <= MANY) {
    latest = time;
    missed++;
    time = times.next(time);
  }
  if (latest !== undefined && missed > MANY) {
    latest = latestTime(times, latest, nowMs);
    const message = 'too many missed start times. Set or decrease .spec.startingDeadlineSeconds or check clock skew';
    tools.event(
      { metadata, kind: 'CronJob', apiVersion: 'batch/v1' },
      { type: 'Warning', reason: 'TooManyMissedTimes', message },
    );
  }
  return latest;
}

/** Returns undefined if another owner's Job has the name. */
async function start(
  tools: Tools,
  cron: CronJob,
  { due, name }: { readonly due: number; readonly name: string },
): Promise<Job | undefined> {
  const { namespace = '' } = cron.metadata;
  const { metadata, spec } = copyJson(cron.spec.jobTemplate as Json) as CronJob['spec']['jobTemplate'];
  const annotations = { ...metadata.annotations, [SCHEDULED]: timestampIn(cron.spec.timeZone, due) };
  try {
    const job = await tools.create<Job>(jobShape, {
      metadata: {
        name,
        namespace,
        annotations,
        ...(metadata.labels === undefined ? {} : { labels: metadata.labels }),
        ownerReferences: [controllerReference(cronJobShape, cron)],
      },
      spec,
    });
    tools.event(cron, { type: 'Normal', reason: 'SuccessfulCreate', message: `Created job ${name}` });
    return job;
  } catch (error) {
    if (isAlreadyThere(error)) return undefined;
    if (!isLeavingNamespace(error))
      tools.event(cron, {
        type: 'Warning',
        reason: 'FailedCreate',
        message: `Error creating job: ${messageOf(error)}`,
      });
    throw error;
  }
}

/**
 * Returns the Job that has started for a scheduled time, and the name for a new one. The name is derived from the time,
 * so that no time runs twice. A Job that a wrong clock started long before its time does not count, and is kept, so the
 * name then ends with a letter.
 */
function runOf(
  tools: Tools,
  cron: CronJob,
  { jobs, due, nowMs }: { readonly jobs: readonly Job[]; readonly due: number; readonly nowMs: number },
): { readonly name: string; readonly started: Job | undefined } {
  const plain = `${cron.metadata.name}-${Math.floor(due / 60_000)}`;
  const names = ['', ...'bcdefg'].map((letter) => plain + letter);
  const own = jobs.filter(({ metadata }) => names.includes(metadata.name ?? ''));
  const isOnTime = (job: Job): boolean => nowMs - createdAgoMs(tools, job) >= due - WORKLOAD_LIMITS.clockSkewMs;
  const name = names.find((one) => !own.some(({ metadata }) => metadata.name === one)) ?? plain;
  return { name, started: own.find(isOnTime) };
}

const createdAgoMs = (tools: Tools, job: Job): number => tools.ageMs(job, job.metadata.creationTimestamp);

async function remove(tools: Tools, cron: CronJob, job: Job): Promise<void> {
  try {
    await tools.remove(jobShape, job, { propagationPolicy: 'Background' });
  } catch (error) {
    tools.event(cron, { type: 'Warning', reason: 'FailedDelete', message: `Deleted job: ${messageOf(error)}` });
    throw error;
  }
  tools.event(cron, { type: 'Normal', reason: 'SuccessfulDelete', message: `Deleted job ${job.metadata.name}` });
}

/** Deletes the finished Jobs beyond the CronJob's history limits, keeping the newest. */
async function cleanUp(tools: Tools, cron: CronJob, jobs: readonly Job[]): Promise<void> {
  const { successfulJobsHistoryLimit: good = 3, failedJobsHistoryLimit: bad = 1 } = cron.spec;
  const ageOf = (job: Job): number => (job.status.startTime ? tools.ageMs(job, job.status.startTime) : -1);
  const ended = jobs.filter(isFinished).sort((a, b) => ageOf(a) - ageOf(b) || (keyOf(a).name < keyOf(b).name ? 1 : -1));
  const surplus = [...ended.filter(hasSucceeded).slice(good), ...ended.filter((job) => !hasSucceeded(job)).slice(bad)];
  let failure: unknown;
  for (const job of surplus) failure = (await failureOf(remove(tools, cron, job))) ?? failure;
  if (failure !== undefined) throw failure;
}
