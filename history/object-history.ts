import { same } from '../apiserver/api/meta/rules.ts';
import { ApiError } from '../apiserver/errors.ts';
import type { KubeObject } from '../apiserver/scheme/json.ts';
import { verbsToRead } from './access.ts';
import { PAST_LIMITS } from './limits.ts';
import { type Located, type Named, objectName } from './objects.ts';
import { type KeyState, type Moment, pointReport } from './past.ts';
import { authorizedPlace, type PastQuery } from './query.ts';
import { type HistoryReport, type PointReport, resourceText, type VersionReport } from './reports.ts';

/** A state of the key. `object` is undefined for an absence, and for a version that the caller may not see. */
interface Step {
  readonly point: PointReport;
  readonly object: KubeObject | undefined;
  readonly isAbsent: boolean;
}

export interface HistoryOptions {
  readonly since: Moment | undefined;
  readonly limit: number;
  /** Includes the versions that only change the status. */
  readonly withStatus: boolean;
}

/**
 * Returns the versions under one name, newest first. Without `since`, it opens no older span once it has found a
 * creation. Errors: ApiError, 404 if there is no version that the caller may see.
 */
export async function objectHistory(
  query: PastQuery,
  named: Named,
  { since, limit, withStatus }: HistoryOptions,
): Promise<HistoryReport> {
  const { past, access } = query;
  const asNamed = { ...named, definition: { group: named.group, version: '', plural: named.resource } };
  past.usesArchive = await access.allows('history', asNamed);
  const place = await authorizedPlace(query, named, 'list');
  past.usesArchive &&= await access.allows('history', place);
  if (since === undefined) past.searchMs = PAST_LIMITS.quickSearchMs;
  const floor = since === undefined ? undefined : (await past.locate(since)).revision;
  const steps: Step[] = [];
  const notes = new Set<string>();
  let sizeBytes = 0;
  let count = 0;
  let end: string | undefined;
  for await (const state of past.states(place.key)) {
    const step = await stepOf(query, place, state, notes);
    const last = steps.at(-1);
    // An older span repeats the state at the start of a newer one, and knows more about it.
    const isRepeated = step.isAbsent ? last?.isAbsent : last?.point.revision === state.since;
    const isMerged = isRepeated || (last !== undefined && !withStatus && differsInStatus(last, step));
    if (isMerged) steps.pop();
    steps.push(step);
    if (step.object !== undefined && !isMerged) {
      sizeBytes += state.value?.value.length ?? 0;
      count += last?.isAbsent ? 2 : 1;
    }
    // Another timeline may have changed the object after the version that the store has.
    const knownSince = Math.max(
      state.since ?? state.at.span.from,
      past.timeline === undefined ? 0 : state.at.span.from,
    );
    if (floor !== undefined && knownSince <= floor) end = '';
    else if (count > limit || sizeBytes > PAST_LIMITS.responseBytes) end = 'older versions are not shown';
    else if (floor === undefined && state.isEdge && step.isAbsent && count > 0) end = '';
    if (end !== undefined) break;
  }
  const versions = versionsOf(steps).slice(0, limit);
  if (versions.length === 0) {
    const what = `${resourceText(named)} "${named.name}" ${notes.size === 0 ? 'not found' : 'cannot be shown'}`;
    throw new ApiError(404, 'NotFound', [what, ...notes, ...(end === undefined ? [past.endText()] : [])].join('; '));
  }
  if (end !== '') notes.add(end ?? past.endText());
  return { ...objectName(place), versions, notes: [...notes] };
}

async function stepOf(query: PastQuery, place: Located, state: KeyState, notes: Set<string>): Promise<Step> {
  const { access, objects } = query;
  const { value, at } = state;
  const point = pointReport({ span: at.span, revision: state.since ?? at.span.from });
  if (value === undefined) return { point, object: undefined, isAbsent: true };
  const written = { span: at.span, revision: Math.max(at.span.from, value.revision) };
  for (const verb of verbsToRead(at))
    if (!(await access.reaches(verb, place, written))) return { point, object: undefined, isAbsent: false };
  const object = await objects.shown(place.definition, value);
  if (typeof object === 'string') notes.add(`some versions are left out: ${object}`);
  return { point, object: typeof object === 'string' ? undefined : object, isAbsent: false };
}

/** Reports whether two versions are equal but for their status. */
function differsInStatus(...steps: readonly [Step, Step]): boolean {
  const [a, b] = steps.map(({ object }) => {
    const { status: _, metadata, ...rest } = object ?? {};
    return object && { ...rest, metadata: { ...metadata, resourceVersion: '', managedFields: [] } };
  });
  return a !== undefined && same(a, b);
}

function versionsOf(steps: readonly Step[]): readonly VersionReport[] {
  const oldestOf = new Map(steps.map(({ object }, i) => [object?.metadata?.uid, i]));
  return steps.flatMap(({ point, object, isAbsent }, i): VersionReport[] => {
    const before = steps[i + 1];
    if (isAbsent) return before?.object === undefined ? [] : [{ ...point, event: 'deleted' }];
    if (object === undefined) return [];
    const { uid, deletionTimestamp } = object.metadata ?? {};
    const old = before?.object?.metadata;
    const isNew = before?.isAbsent === true || (old !== undefined && old.uid !== uid);
    if (isNew) return [{ ...point, event: oldestOf.get(uid) === i ? 'created' : 'undeleted', object }];
    if (old === undefined) return [{ ...point, event: 'existed', object }];
    const begins = deletionTimestamp !== undefined && old.deletionTimestamp === undefined;
    return [{ ...point, event: begins ? 'terminating' : 'changed', object }];
  });
}
