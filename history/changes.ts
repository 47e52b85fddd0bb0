import { same } from '../apiserver/api/meta/rules.ts';
import type { ResourceDefinition } from '../apiserver/registry/definition.ts';
import type { KubeObject } from '../apiserver/scheme/json.ts';
import { PAST_LIMITS } from './limits.ts';
import { expires, isKind, type Located, objectName } from './objects.ts';
import { isSet, limitOf, momentOf } from './parameters.ts';
import { pointReport } from './past.ts';
import type { PastQuery } from './query.ts';
import { type ObjectName, type PointReport, resourceText } from './reports.ts';
import { keysUnder, type Point, valueAt } from './span.ts';
import { Survey } from './survey.ts';
import { hasController } from './undelete/item.ts';

/** The response to a diff with `each=true`. */
export type ChangesReport = {
  /** Newest first. A creation has no `before`, and a deletion no `after`. */
  readonly changes: readonly (ObjectName & {
    readonly point: PointReport;
    readonly before?: KubeObject;
    readonly after?: KubeObject;
  })[];
  /** The `until` of the next request, if a limit has ended this one. */
  readonly older?: number;
  readonly notes: readonly string[];
};

interface Write {
  readonly place: Located;
  readonly revision: number;
}

interface Search {
  readonly query: PastQuery;
  readonly survey: Survey;
  /** Empty for the whole cluster. */
  readonly namespace: string;
  /** A part of `RESOURCE/NAME` or `KIND NAME`, in lower case. */
  readonly filter: string;
  readonly withGenerated: boolean;
  readonly notes: Set<string>;
}

/**
 * Returns each write between `since` and `until`, in one namespace or in the whole cluster. It leaves out Events, Leases,
 * writes of only the status, and without `generated=true` the objects that controllers generate. Errors: ApiError.
 */
export async function changesSince(query: PastQuery, parameters: URLSearchParams): Promise<ChangesReport> {
  const { past } = query;
  const namespace = parameters.get('namespace') ?? '';
  const since = momentOf(parameters, 'since');
  const until = momentOf(parameters, 'until');
  const limit = limitOf(parameters);
  const filter = parameters.get('filter')?.toLowerCase() ?? '';
  const withGenerated = isSet(parameters, 'generated', 'true');
  const survey = await Survey.begin(query, namespace);
  const search = { query, survey, namespace, filter, withGenerated, notes: new Set<string>() };
  const changes: ChangesReport['changes'][number][] = [];
  const report = (end: { readonly older?: number } = {}): ChangesReport => ({
    changes,
    ...end,
    notes: [...survey.notes(), ...search.notes],
  });
  let sizeBytes = 0;
  for await (const end of past.spans(until === undefined ? past.now : await past.locate(until))) {
    const { span } = end;
    const { writes, floor } = await newestWrites(search, end);
    for (const { place, revision } of writes) {
      if (past.isUntil({ span, revision }, since)) return report();
      // The writes of one transaction stay in one response.
      const isFull = changes.length >= limit || sizeBytes > PAST_LIMITS.responseBytes;
      if (isFull && revision !== changes.at(-1)?.point.revision) return report({ older: revision });
      const found = await statesOf(search, place, { span, revision });
      if (found === undefined) continue;
      sizeBytes += found.sizeBytes;
      changes.push({ ...objectName(place), point: pointReport({ span, revision }), ...found.states });
    }
    if (past.isUntil({ span, revision: floor }, since)) return report();
    if (floor > span.from) return report({ older: floor });
  }
  search.notes.add(past.endText());
  return report();
}

/** Returns the selected writes after `floor` and until `end`, newest first. `floor` limits their number. */
async function newestWrites(
  { query: { objects }, survey, namespace, filter }: Search,
  end: Point,
): Promise<{ readonly writes: readonly Write[]; readonly floor: number }> {
  const writes: Write[] = [];
  let floor = end.span.from;
  const trim = (): void => {
    writes.sort((a, b) => b.revision - a.revision);
    floor = Math.max(floor, writes.splice(PAST_LIMITS.examinedDeletions)[0]?.revision ?? 0);
  };
  const collect = async (definition: ResourceDefinition): Promise<void> => {
    if (!(await survey.mayRead(definition, end))) return;
    const range = keysUnder(objects.locate(definition, namespace, '').key);
    for await (const { key, revision } of end.span.changes(range)) {
      if (revision > end.revision) break;
      const place = objects.locateKey(definition, key);
      const isOther = namespace !== '' && definition === objects.namespaces && place.name !== namespace;
      const titles = `${definition.plural}/${place.name}\n${definition.kind} ${place.name}`;
      if (isOther || !titles.toLowerCase().includes(filter)) continue;
      if (writes.push({ place, revision }) > 2 * PAST_LIMITS.examinedDeletions) trim();
    }
  };
  const resources = (await objects.resourcesUntil(end)).filter(
    (definition) =>
      !expires(definition) &&
      !isKind({ definition }, 'Lease') &&
      (namespace === '' || definition.scope === 'Namespaced' || definition === objects.namespaces),
  );
  while (resources.length > 0) await Promise.all(resources.splice(0, PAST_LIMITS.reads).map(collect));
  trim();
  return { writes: writes.filter(({ revision }) => revision > floor), floor };
}

/** Returns the object before and after a write, or undefined if the write is left out. */
async function statesOf({ query, survey, withGenerated, notes }: Search, place: Located, { span, revision }: Point) {
  const states: { before?: KubeObject; after?: KubeObject } = {};
  let sizeBytes = 0;
  for (const side of ['after', 'before'] as const) {
    const point = { span, revision: side === 'after' ? revision : revision - 1 };
    const value = await valueAt(point, place.key);
    if (value === undefined) continue;
    if (!(await survey.reaches(place.definition, point))) return undefined;
    const object = await query.objects.shown(place.definition, value);
    if (typeof object === 'string') {
      notes.add(`some ${resourceText(objectName(place))} are left out: ${object}`);
      return undefined;
    }
    const isGenerated = hasController(object) || isKind(place, 'Endpoints', 'IPAddress');
    if (isGenerated && !withGenerated && states.after === undefined) return undefined;
    states[side] = object;
    sizeBytes += value.value.length;
  }
  return same(withoutStatus(states.before), withoutStatus(states.after)) ? undefined : { states, sizeBytes };
}

const withoutStatus = (object: KubeObject | undefined): object | undefined =>
  object && { ...object, status: null, metadata: { ...object.metadata, resourceVersion: '', managedFields: [] } };
