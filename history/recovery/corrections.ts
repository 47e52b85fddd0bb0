/** Decides how a restore changes an object, so that finished work does not repeat and a deleted token stays invalid. */

import { createHash } from 'node:crypto';
import type { CronJob } from '../../apiserver/api/batch/cron-job.ts';
import type { Job } from '../../apiserver/api/batch/job.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { Secret } from '../../apiserver/api/core/secret.ts';
import { sameJson } from '../../apiserver/patch/json-patch.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import { endOfJob, runsOnce } from '../forecast/finished-work.ts';
import { controllerOf, type Kind } from '../forecast/model.ts';
import type { Located } from '../objects.ts';
import { hasEnded, isTerminating } from '../undelete/item.ts';
import { type Difference, isOpen, isToken } from './differences.ts';
import type { EffectId, Finding } from './effects.ts';

/** A change of an object at the point. */
export interface Correction<T = KubeObject> extends Finding {
  readonly effect: keyof typeof PREVENTED;
  readonly change: 'delete' | ((draft: T) => void);
}

/** The effects that each correction takes the place of. */
export const PREVENTED = {
  'work-finished': ['work-repeats', 'work-unfinished'],
  'work-withheld': ['work-repeats', 'work-unfinished'],
  'token-withheld': ['access-returns', 'access-changed'],
  'token-revoked': [],
  'token-dropped': [],
} as const satisfies Partial<Record<EffectId, readonly EffectId[]>>;

/** `last` is the last known state of the same object, which may be `old`. `successor` has taken its name. */
type Rule<T> = (
  old: T,
  later: { readonly last: T; readonly isGone: boolean; readonly successor: T | undefined },
) => Correction<T> | false;

/** Returns the correction of an object that differs in a later history, if it needs one. */
export function findCorrection({ definition }: Located, difference: Difference): Correction | undefined {
  const { old, last, isDeleted } = difference;
  const rule = definition.builtIn ? (RULES[definition.kind as Kind] as Rule<KubeObject> | undefined) : undefined;
  if (rule === undefined || old === undefined) return undefined;
  const isSame = old.metadata?.uid === last.metadata?.uid;
  const successor = isSame || isDeleted ? undefined : last;
  return rule(old, { last: isSame ? last : old, isGone: isDeleted || !isSame, successor }) || undefined;
}

/** Counts the Pods that a Job has seen end, and the conditions that decide its outcome. It never decreases. */
function progressOf({ status }: Job): number {
  const { succeeded = 0, failed = 0, uncountedTerminatedPods: uncounted = {}, conditions = [] } = status;
  const outcomes = conditions.filter((each) => each.status === 'True' && each.type !== 'Suspended');
  return succeeded + failed + (uncounted.succeeded?.length ?? 0) + (uncounted.failed?.length ?? 0) + outcomes.length;
}

const job: Rule<Job> = (old, { last, isGone }) => {
  if (!isOpen(old)) return false;
  const end = endOfJob(last);
  const hasProgressed = end !== undefined || progressOf(last) > progressOf(old);
  // The history may lack the status that preceded the deletion.
  const isDoubtful = isGone && end === undefined;
  // A suspended Job would stay active, and could keep its CronJob from starting the next one.
  if (isDoubtful && controllerOf(old)?.kind === 'CronJob')
    return { effect: 'work-withheld', detail: 'stays deleted', change: 'delete' };
  const change = (draft: Job): void => {
    if (hasProgressed) draft.status = last.status;
    if (isDoubtful || last.spec.suspend === true) draft.spec.suspend = true;
  };
  if (isDoubtful) return { effect: 'work-withheld', detail: 'is suspended', change };
  return hasProgressed && { effect: 'work-finished', detail: end ?? 'partly done', change };
};

const cronJob: Rule<CronJob> = (old, { last, successor = last }) => {
  const { lastScheduleTime = '' } = successor.status;
  const change = (draft: CronJob): void => {
    draft.status.lastScheduleTime = lastScheduleTime;
  };
  const hasRun = lastScheduleTime > (old.status.lastScheduleTime ?? '');
  return hasRun && { effect: 'work-finished', detail: `at ${lastScheduleTime}`, change };
};

/** A Job counts a Pod that has this finalizer, so a Pod that its later status includes must lose it. */
const TRACKING = 'batch.kubernetes.io/job-tracking';
const isTracked = ({ metadata }: Pod): boolean => metadata.finalizers?.includes(TRACKING) === true;
const DELETED = {
  reason: 'Restored',
  message: 'The Pod was deleted after the point to which the cluster was restored.',
};

const pod: Rule<Pod> = (old, { last, isGone }) => {
  const isPending = runsOnce(old) && !isTerminating(old);
  const isCounted = isTracked(old) && (isGone || !isTracked(last));
  if (!isPending && !isCounted) return false;
  const change = (draft: Pod): void => {
    draft.status = hasEnded(last) ? last.status : { phase: 'Failed', ...DELETED };
    if (last.spec.nodeName) draft.spec.nodeName = last.spec.nodeName;
    if (!isCounted) return;
    const left = (old.metadata.finalizers ?? []).filter((name) => name !== TRACKING);
    if (left.length > 0) draft.metadata.finalizers = left;
    else delete draft.metadata.finalizers;
  };
  if (hasEnded(last)) return { effect: 'work-finished', detail: last.status.phase, change };
  if (!isGone) return false;
  // Its Job replaces it if there is work left.
  if (controllerOf(old)?.kind === 'Job') return { effect: 'work-withheld', detail: 'stays deleted', change: 'delete' };
  return { effect: 'work-withheld', detail: 'gets the phase Failed', change };
};

const secret: Rule<Secret> = (old, { last, isGone, successor }) => {
  if (!isToken(old)) return false;
  const later = isGone ? successor : last;
  if (later === undefined || later.type !== old.type || isTerminating(later))
    return { effect: 'token-withheld', detail: 'stays deleted', change: 'delete' };
  const change = (draft: Secret): void => {
    draft.data = later.data ?? {};
  };
  const isNewer = Number(later.metadata.resourceVersion) > Number(old.metadata.resourceVersion);
  return (
    isNewer && !sameJson(old.data, later.data) && { effect: 'token-withheld', detail: 'keeps its later data', change }
  );
};

/** A token names the UID of its account, so deleting an account is the way to revoke its tokens. */
const serviceAccount: Rule<KubeObject> = (_, { last, isGone, successor }) => {
  const change = (draft: KubeObject): void => {
    draft.metadata = { ...draft.metadata, uid: successor?.metadata?.uid ?? nextUid(last) };
  };
  return isGone && { effect: 'token-revoked', change };
};

/** Derives a UUID of version 8, so that every plan for a point has the same writes. */
function nextUid({ metadata }: KubeObject): string {
  const hex = createHash('sha256').update(`${metadata?.uid}/${metadata?.resourceVersion}`).digest('hex');
  return hex.replace(/^(.{8})(.{4})(.{3})(.{3})(.{12}).*/, '$1-$2-8$3-8$4-$5');
}

const RULES: Partial<Record<Kind, unknown>> = {
  Job: job,
  CronJob: cronJob,
  Pod: pod,
  Secret: secret,
  ServiceAccount: serviceAccount,
};
