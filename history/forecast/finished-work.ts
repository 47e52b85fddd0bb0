import type { Job } from '../../apiserver/api/batch/job.ts';
import type { Pod } from '../../apiserver/api/core/pod.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import { isKind, type Located } from '../objects.ts';
import type { PastQuery } from '../query.ts';
import { hasEnded } from '../undelete/item.ts';
import { beforeDeletion } from '../undelete/restore-point.ts';

/** Returns the condition with which a Job has finished: `Complete` or `Failed`. */
export const endOfJob = ({ status: { conditions = [] } }: Job): string | undefined =>
  conditions.find(({ type, status }) => (type === 'Complete' || type === 'Failed') && status === 'True')?.type;

/** Reports whether a Job has finished, or has completed more Pods, since an earlier state. */
export const hasProgressed = (old: Job, later: Job): boolean =>
  endOfJob(later) !== undefined || (later.status.succeeded ?? 0) > (old.status.succeeded ?? 0);

/** Reports whether a Pod runs to completion, and has not ended yet. */
export const runsOnce = (pod: Pod): boolean => !hasEnded(pod) && pod.spec.restartPolicy !== 'Always';

/** Returns a deleted object as it was before its last deletion began, which itself ends Pods. Errors: ApiError. */
export async function lastStateOf(
  query: PastQuery,
  place: Located,
  { metadata }: KubeObject,
): Promise<KubeObject | undefined> {
  for await (const { value, at } of query.past.states(place.key)) {
    const object = value && (await query.objects.shown(place.definition, value));
    if (typeof object !== 'object' || object.metadata?.uid !== metadata?.uid) continue;
    const point = await beforeDeletion(query, place, { start: at });
    const intact = typeof point === 'string' ? undefined : await query.objects.at(point, place);
    return intact?.metadata === undefined ? object : intact;
  }
  return undefined;
}

/**
 * Returns the last state of a deleted Job or Pod if it has finished work that `restored` would do again. If the history
 * lacks that state, the work counts as finished. Errors: ApiError.
 */
export async function finishedSince(
  query: PastQuery,
  place: Located,
  restored: KubeObject,
): Promise<KubeObject | undefined> {
  if (isKind(place, 'Job') && endOfJob(restored as Job) === undefined) {
    const last = (await lastStateOf(query, place, restored)) as Job | undefined;
    if (last === undefined) return restored;
    return hasProgressed(restored as Job, last) ? last : undefined;
  }
  if (!isKind(place, 'Pod') || !runsOnce(restored as Pod)) return undefined;
  const last = (await lastStateOf(query, place, restored)) as Pod | undefined;
  return last === undefined || hasEnded(last) ? (last ?? restored) : undefined;
}
