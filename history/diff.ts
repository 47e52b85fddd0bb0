import type { ResourceDefinition } from '../apiserver/registry/definition.ts';
import { PAST_LIMITS } from './limits.ts';
import { isKind, type Located, objectName } from './objects.ts';
import { type Moment, pointReport } from './past.ts';
import type { PastQuery } from './query.ts';
import { type DiffReport, resourceText } from './reports.ts';
import { type PastValue, type Point, valueAt } from './span.ts';
import { Survey } from './survey.ts';

/** The values of one key at two points. */
export interface Pair {
  readonly place: Located;
  readonly before: PastValue | undefined;
  readonly after: PastValue | undefined;
}

/**
 * Returns the objects that differ between a moment and now, in one namespace or in the whole cluster. It leaves out
 * Events, and Leases that were only renewed. Errors: ApiError.
 */
export async function diffSince(query: PastQuery, namespace: string, since: Moment): Promise<DiffReport> {
  const { past, objects } = query;
  const survey = await Survey.begin(query, namespace);
  const then = await past.locate(since);
  const found: DiffReport['objects'][number][] = [];
  const notes = new Set<string>();
  const report = (): DiffReport => ({
    since: pointReport(then),
    until: pointReport(past.now),
    objects: found,
    notes: [...survey.notes(), ...notes],
  });
  let sizeBytes = 0;
  for (const definition of await objects.resources(past.now, then)) {
    if (namespace !== '' && definition.scope === 'Cluster' && definition !== objects.namespaces) continue;
    if (!(await survey.mayRead(definition, then))) continue;
    const start = (await survey.reaches(definition, then)) ? then : undefined;
    for await (const { place, ...values } of pairsOf(query, definition, namespace, start)) {
      const [before, after] = await Promise.all(
        [values.before, values.after].map((value) => value && objects.shown(definition, value)),
      );
      if (typeof before === 'string' || typeof after === 'string') {
        const why = typeof before === 'string' ? before : after;
        notes.add(`some ${resourceText(objectName(place))} are left out: ${why}`);
      } else if (!isKind(place, 'Lease') || before?.metadata?.uid !== after?.metadata?.uid) {
        sizeBytes += (values.before?.value.length ?? 0) + (values.after?.value.length ?? 0);
        if (sizeBytes > PAST_LIMITS.responseBytes) {
          notes.add('there are more differences than one response holds: name a namespace or a later time');
          return report();
        }
        found.push({ ...objectName(place), ...(before && { before }), ...(after && { after }) });
      }
    }
  }
  return report();
}

/** Yields the keys whose revisions differ, by merging two lists in key order. Without `then`, all keys are new. */
export async function* pairsOf(
  { past, objects }: PastQuery,
  definition: ResourceDefinition,
  namespace: string,
  then: Point | undefined,
  end: Point = past.now,
): AsyncGenerator<Pair> {
  if (namespace !== '' && definition.scope === 'Cluster') {
    const place = objects.locate(definition, '', namespace);
    const before = then && (await valueAt(then, place.key));
    const after = await valueAt(end, place.key);
    if (before?.revision !== after?.revision) yield { place, before, after };
    return;
  }
  const olds = then && objects.list(definition, namespace, then);
  const nextOld = async (): Promise<readonly [Located, PastValue] | undefined> => (await olds?.next())?.value;
  let old = await nextOld();
  for await (const [place, after] of objects.list(definition, namespace, end)) {
    for (; old !== undefined && old[0].key < place.key; old = await nextOld())
      yield { place: old[0], before: old[1], after: undefined };
    const before = old?.[0].key === place.key ? old[1] : undefined;
    if (before !== undefined) old = await nextOld();
    if (before?.revision !== after.revision) yield { place, before, after };
  }
  for (; old !== undefined; old = await nextOld()) yield { place: old[0], before: old[1], after: undefined };
}
