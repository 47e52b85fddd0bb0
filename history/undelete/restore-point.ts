import { ApiError } from '../../apiserver/errors.ts';
import type { KubeObject } from '../../apiserver/scheme/json.ts';
import { type Located, objectName } from '../objects.ts';
import type { Moment } from '../past.ts';
import type { PastQuery } from '../query.ts';
import { resourceText } from '../reports.ts';
import type { Point } from '../span.ts';
import { terminatingAdvice } from './advice.ts';
import { isTerminating, isUnfinished } from './item.ts';

/** The spans that are searched for an earlier deletion of an object that exists. */
const SPANS_OF_EXISTING = 3;

/**
 * Returns the point whose state is restored: `at`, or the last deletion of the object.
 * Errors: ApiError 404, 409, 410.
 */
export async function restorePoint(query: PastQuery, root: Located, at: Moment | undefined): Promise<Point> {
  const { past, objects, access } = query;
  const title = `${resourceText(objectName(root))} "${root.name}"`;
  const current = await objects.at(past.now, root);
  if (current !== undefined && isTerminating(current))
    throw new ApiError(
      409,
      'Conflict',
      `${title} is still being deleted: ${await terminatingAdvice(query, root, current)}`,
    );
  const start = at === undefined ? await lastDeletion(query, root, current) : await past.locate(at);
  if (start !== undefined && (await access.reaches('undelete', root, start)) && (await objects.at(start, root))) {
    const point = await beforeDeletion(query, root, { start });
    if (typeof point === 'string') throw new ApiError(410, 'Expired', point);
    if (await objects.at(point, root)) return point;
  }
  if (at !== undefined) throw new ApiError(404, 'NotFound', `${title} did not exist at that time`);
  if (current === undefined) throw new ApiError(404, 'NotFound', `${title} not found; ${past.endText()}`);
  const hint = 'to bring back what it has lost since some time, name that time with --at';
  throw new ApiError(409, 'AlreadyExists', `${title} exists and was not deleted recently; ${hint}`);
}

/** Returns the last point at which a version existed that was deleted afterwards. */
async function lastDeletion(
  { past }: PastQuery,
  { key }: Located,
  current: KubeObject | undefined,
): Promise<Point | undefined> {
  let spansLeft = current === undefined || isUnfinished(current) ? Number.POSITIVE_INFINITY : SPANS_OF_EXISTING;
  let wasAbsent = false;
  for await (const { value, at, isEdge } of past.states(key)) {
    if (value !== undefined && wasAbsent) return at;
    wasAbsent = value === undefined;
    if (isEdge && --spansLeft === 0) break;
  }
  return undefined;
}

/**
 * Moves a point back to before the deletion of an object began, and that of its Namespace and CRD: a deletion takes
 * many revisions, during which controllers change and remove objects. Returns the reason if the history ends first.
 */
export async function beforeDeletion(
  query: PastQuery,
  place: Located,
  { start, isEnding = isTerminating }: { readonly start: Point; readonly isEnding?: (object: KubeObject) => boolean },
): Promise<Point | string> {
  let point = start;
  for (const one of [place, ...query.objects.containersOf(place)]) {
    const earlier = await lastIntact(query, one, { start: point, isEnding: one === place ? isEnding : isTerminating });
    if (earlier === undefined)
      return `the deletion of ${resourceText(objectName(one))} "${one.name}" began too long ago: ${query.past.endText()}`;
    point = earlier;
  }
  return point;
}

async function lastIntact(
  { past, objects }: PastQuery,
  place: Located,
  { start, isEnding }: { readonly start: Point; readonly isEnding: (object: KubeObject) => boolean },
): Promise<Point | undefined> {
  if (!isEnding((await objects.at(start, place)) ?? {})) return start;
  for await (const { value, at } of past.states(place.key, start)) {
    const object = value && (await objects.shown(place.definition, value));
    if (object === undefined) break;
    if (typeof object === 'string' || !isEnding(object)) return at;
  }
  return undefined;
}
