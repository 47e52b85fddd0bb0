import { same } from '../apiserver/api/meta/rules.ts';
import type { ResourceDefinition } from '../apiserver/registry/definition.ts';
import type { KubeObject } from '../apiserver/scheme/json.ts';
import { ENCRYPTED } from '../apiserver/store/encryption/transformer.ts';
import { BoundedMap } from '../base/bounded-map.ts';
import { excludes, matchesWord, wordsOf } from '../base/object-filter.ts';
import type { StoredObject } from '../kube-client/objects/stored-object.ts';
import { type Writer, writersOf } from '../kube-client/objects/writers.ts';
import { PAST_LIMITS } from './limits.ts';
import { expires, isKind, type Located, objectName } from './objects.ts';
import { isSet, limitOf, momentOf } from './parameters.ts';
import type { PastQuery } from './query.ts';
import { type ObjectName, type PointReport, resourceText } from './reports.ts';
import { contentOf, undoChange } from './revert/undo.ts';
import { keysUnder, type Point, valueAt } from './span.ts';
import { Survey } from './survey.ts';
import { FORMER_UID, hasController, hasHadUid, isUnfinished } from './undelete/item.ts';

/** `created or undeleted`: the object is not known to be new, and the history at hand lacks its deletion. */
type ChangeEvent = 'created' | 'undeleted' | 'created or undeleted' | 'changed' | 'terminating' | 'deleted';

/** The response to a diff with `each=true`. */
export type ChangesReport = {
  /** Newest first. A creation has no `before`, and a deletion no `after`. */
  readonly changes: readonly (ObjectName & {
    readonly point: PointReport;
    readonly event: ChangeEvent;
    /** Whether a controller owns the object, or a revert would reverse no part of the change. */
    readonly isGenerated: boolean;
    /** Empty if they are unknown. */
    readonly writers: readonly Writer[];
    readonly before?: KubeObject;
    readonly after?: KubeObject;
  })[];
  /** The `until` of the next request, if a limit has ended this one. */
  readonly older?: number;
  readonly notes: readonly string[];
};

interface Write extends Point {
  readonly place: Located;
  /** The revision of the key's previous write, if that is a deletion in this span. */
  readonly deleted: number | undefined;
}

interface Search {
  readonly query: PastQuery;
  readonly survey: Survey;
  /** Empty for the whole cluster. */
  readonly namespace: string;
  /** The words of the filter. */
  readonly words: readonly string[];
  readonly withGenerated: boolean;
  readonly notes: Set<string>;
}

/**
 * Returns each write between `since` and `until`, in one namespace or in the whole cluster. It leaves out Events, Leases,
 * writes of only the status, and without `generated=true` the generated changes. Errors: ApiError.
 */
export async function changesSince(query: PastQuery, parameters: URLSearchParams): Promise<ChangesReport> {
  const { past } = query;
  const namespace = parameters.get('namespace') ?? '';
  const since = momentOf(parameters, 'since');
  const until = momentOf(parameters, 'until');
  const limit = limitOf(parameters);
  const words = wordsOf(parameters.get('filter') ?? '');
  const withGenerated = isSet(parameters, 'generated', 'true');
  const survey = await Survey.begin(query, namespace);
  const search = { query, survey, namespace, words, withGenerated, notes: new Set<string>() };
  const changes: ChangesReport['changes'][number][] = [];
  const report = (end: { readonly older?: number } = {}): ChangesReport => ({
    changes: withUndeletes(changes),
    ...end,
    notes: [...survey.notes(), ...search.notes],
  });
  let sizeBytes = 0;
  for await (const end of past.spans(until === undefined ? past.now : await past.locate(until))) {
    const { span } = end;
    const { writes, floor } = await newestWrites(search, end);
    for (const write of writes) {
      const { revision } = write;
      const point = await past.reportAfter(write, since);
      if (point === undefined) return report();
      // The writes of one transaction stay in one response.
      const isFull = changes.length >= limit || sizeBytes > PAST_LIMITS.responseBytes;
      if (isFull && revision !== changes.at(-1)?.point.revision) return report({ older: revision });
      const found = await changeOf(search, write, point);
      if (found === undefined) continue;
      sizeBytes += found.sizeBytes;
      changes.push(found.change);
    }
    if (past.isUntil({ span, revision: floor }, since)) return report();
    if (floor > span.from) return report({ older: floor });
  }
  search.notes.add(past.endText());
  return report();
}

/** Returns the selected writes after `floor` and until `end`, newest first. `floor` limits their number. */
async function newestWrites(
  { query: { objects }, survey, namespace, words }: Search,
  end: Point,
): Promise<{ readonly writes: readonly Write[]; readonly floor: number }> {
  const writes: Write[] = [];
  const deletions = new BoundedMap<number>(PAST_LIMITS.deletedKeyBytes);
  let floor = end.span.from;
  const trim = (): void => {
    writes.sort((a, b) => b.revision - a.revision);
    floor = Math.max(floor, writes.splice(PAST_LIMITS.examinedDeletions)[0]?.revision ?? 0);
  };
  const collect = async (definition: ResourceDefinition): Promise<void> => {
    if (!(await survey.mayRead(definition, end))) return;
    const range = keysUnder(objects.locate(definition, namespace, '').key);
    for await (const { key, revision, value } of end.span.changes(range)) {
      if (revision > end.revision) break;
      const place = objects.locateKey(definition, key);
      const isOther = namespace !== '' && definition === objects.namespaces && place.name !== namespace;
      const deleted = deletions.get(key);
      deletions.delete(key);
      if (value === undefined) deletions.set(key, revision);
      if (isOther || !words.every((word) => mayMatch(word, place, value))) continue;
      if (writes.push({ place, span: end.span, revision, deleted }) > 2 * PAST_LIMITS.examinedDeletions) trim();
    }
  };
  const resources = (await objects.resourcesUntil(end)).filter(
    (definition) =>
      !expires(definition) &&
      !words.some((word) => excludes(word, definition)) &&
      !isKind({ definition }, 'Lease') &&
      (namespace === '' || definition.scope === 'Namespaced' || definition === objects.namespaces),
  );
  while (resources.length > 0) await Promise.all(resources.splice(0, PAST_LIMITS.reads).map(collect));
  trim();
  return { writes: writes.filter(({ revision }) => revision > floor), floor };
}

/**
 * Reports whether a write may match a word. This spares most writes the decoding: a stored value has its labels and
 * writers as text, unless it is encrypted. A deletion has no writer, but had labels.
 */
function mayMatch(word: string, { definition, name }: Located, value: Buffer | undefined): boolean {
  if (matchesWord(word, { resource: definition, name })) return true;
  if (value === undefined) return word.includes('=');
  const isEncrypted = value.subarray(0, ENCRYPTED.length).equals(ENCRYPTED);
  return (
    isEncrypted ||
    value
      .toString()
      .toLowerCase()
      .includes(word.slice(word.indexOf('=') + 1))
  );
}

/** Returns the change of a write and its stored size, or undefined if it is left out. */
async function changeOf(search: Search, write: Write, point: PointReport) {
  const { definition, name } = write.place;
  const found = await statesOf(search, write);
  if (found === undefined) return undefined;
  const { before, after } = found.states;
  const event = eventOf(before, after) ?? (await originOf(search.query, write, { object: after ?? {}, point }));
  const isGenerated =
    isOwned(write.place, after ?? before ?? {}) ||
    (event === 'changed' && before !== undefined && after !== undefined && isUpkeep(definition, before, after));
  if (isGenerated && !search.withGenerated) return undefined;
  // A deletion leaves no trace in managedFields, and an undelete restores those of earlier writes.
  const hasWriters = event === 'created' || (event === 'changed' && !endsUndelete(before ?? {}, after ?? {}));
  const writers = hasWriters
    ? writersOf(after as StoredObject, event === 'created' ? undefined : (before as StoredObject))
    : [];
  const details = writers.map(({ manager }) => manager);
  const matches = (word: string): boolean =>
    [after, before].some((one) =>
      matchesWord(word, { resource: definition, name, labels: one?.metadata?.labels, details }),
    );
  if (!search.words.every(matches)) return undefined;
  const change = { ...objectName(write.place), point, event, isGenerated, writers, ...found.states };
  return { change, sizeBytes: found.sizeBytes };
}

/** Returns the object before and after a write, or undefined if the write is left out. */
async function statesOf({ query, survey, withGenerated, notes }: Search, { place, span, revision }: Write) {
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
    if (isOwned(place, object) && !withGenerated && states.after === undefined) return undefined;
    states[side] = object;
    sizeBytes += value.value.length;
  }
  return same(withoutStatus(states.before), withoutStatus(states.after)) ? undefined : { states, sizeBytes };
}

const withoutStatus = (object: KubeObject | undefined): object | undefined =>
  object && { ...object, status: null, metadata: { ...object.metadata, resourceVersion: '', managedFields: [] } };

/** Returns undefined if the write has brought the object into existence. */
function eventOf(before: KubeObject | undefined, after: KubeObject | undefined): ChangeEvent | undefined {
  if (after === undefined) return 'deleted';
  if (before === undefined || before.metadata?.uid !== after.metadata?.uid) return undefined;
  return after.metadata?.deletionTimestamp === before.metadata?.deletionTimestamp ? 'changed' : 'terminating';
}

/** Distinguishes a creation from an undelete, without opening an older span. */
async function originOf(
  { objects }: PastQuery,
  { place, span, deleted }: Write,
  { object, point }: { readonly object: KubeObject; readonly point: PointReport },
): Promise<ChangeEvent> {
  const former = deleted === undefined ? undefined : await objects.at({ span, revision: deleted - 1 }, place);
  if (hasHadUid(object, former?.metadata?.uid ?? '')) return 'undeleted';
  // A Deployment copies its annotations to new ReplicaSets.
  if (hasFormerUid(object)) return hasController(object) ? 'created or undeleted' : 'undeleted';
  const ageMs = Date.parse(point.time ?? '') - Date.parse(object.metadata?.creationTimestamp ?? '');
  return span.from <= 1 || ageMs < PAST_LIMITS.creationMs ? 'created' : 'created or undeleted';
}

/** Recognizes the undeletes whose deletion is in an older span, but in the same response. */
function withUndeletes(changes: ChangesReport['changes']): ChangesReport['changes'] {
  const oldestDeletions = new Map(
    changes.flatMap(({ event, before }, i) => (event === 'deleted' ? [[before?.metadata?.uid, i] as const] : [])),
  );
  return changes.map((change, i) => {
    const isBack = change.before === undefined && (oldestDeletions.get(change.after?.metadata?.uid) ?? 0) > i;
    return isBack ? { ...change, event: 'undeleted', writers: [] } : change;
  });
}

/** Reports whether an object is marked as restored with a new UID. */
export const hasFormerUid = ({ metadata }: KubeObject): boolean =>
  Object.keys(metadata?.annotations ?? {}).some((name) => name.startsWith(FORMER_UID));

const isOwned = (place: Located, object: KubeObject): boolean =>
  hasController(object) || isKind(place, 'Endpoints', 'IPAddress');

/** Reports whether a change is the last write of an undelete. */
export const endsUndelete = (before: KubeObject, after: KubeObject): boolean =>
  isUnfinished(before) && !isUnfinished(after);

/** Reports whether a revert would reverse no part of a change, as with the revision that a Deployment is given. */
const isUpkeep = (definition: ResourceDefinition, before: KubeObject, after: KubeObject): boolean =>
  endsUndelete(before, after) ||
  same(contentOf(undoChange(definition, { before, after, current: after }, undefined).object), contentOf(after));
