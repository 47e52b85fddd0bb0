import { PAST_LIMITS } from './limits.ts';
import { type Deletion, isKind, type Located, objectName } from './objects.ts';
import type { PastQuery } from './query.ts';
import { type DeletedReport, resourceText } from './reports.ts';
import { valueAt } from './span.ts';
import { Survey } from './survey.ts';
import { hasController, hasHadUid, isUnfinished } from './undelete/item.ts';
import type { Selection } from './undelete/select.ts';

/**
 * Lists the deleted objects of one namespace or of the whole cluster, and the deleted namespaces: since a moment, or in
 * the live history. Objects with a controller are left out, because they come back with it. Errors: ApiError.
 */
export async function deletedSince(
  query: PastQuery,
  { namespace, labels, since, until }: Selection,
): Promise<DeletedReport> {
  const { past, objects } = query;
  const survey = await Survey.begin(query, namespace);
  const found: DeletedReport['objects'][number][] = [];
  const seen = new Set<string>();
  const unreadable = new Set<string>();
  const report = (...notes: readonly string[]): DeletedReport => ({
    objects: found,
    notes: [...survey.notes(), ...unreadable, ...notes],
  });
  // The note on permissions must not depend on what was deleted.
  const listed = (await objects.resources(past.now)).filter((definition) => isListed({ definition }, namespace));
  while (listed.length > 0 && survey.notes().length === 0)
    await Promise.all(listed.splice(0, PAST_LIMITS.reads).map((definition) => survey.mayRead(definition, past.now)));
  const last = until === undefined ? past.now.revision : (await past.locate(until)).revision;
  for await (const end of past.spans()) {
    const { span } = end;
    const deletions: Deletion[] = [];
    for await (const { place, revision } of objects.deletions(end)) {
      const isElsewhere = namespace !== '' && place.namespace !== '' && place.namespace !== namespace;
      if (revision > last || isElsewhere || !isListed(place, namespace)) continue;
      if (await survey.mayRead(place.definition, end)) deletions.push({ place, revision });
      if (deletions.length > 2 * PAST_LIMITS.examinedDeletions) deletions.splice(0, PAST_LIMITS.examinedDeletions);
    }
    for (const { place, revision } of deletions.reverse()) {
      const deleted = await past.reportAfter({ span, revision }, since);
      if (deleted === undefined) return report();
      if (found.length >= PAST_LIMITS.listedDeletions || seen.size >= PAST_LIMITS.examinedDeletions)
        return report('older deletions are not shown');
      if (seen.has(place.key)) continue;
      seen.add(place.key);
      const before = { span, revision: revision - 1 };
      if (!(await survey.reaches(place.definition, before))) continue;
      const value = await valueAt(before, place.key);
      const object = (value && (await objects.shown(place.definition, value))) ?? {};
      if (typeof object === 'string') {
        unreadable.add(`some ${resourceText(objectName(place))} are left out: ${object}`);
        continue;
      }
      const uid = object.metadata?.uid;
      if (uid === undefined || hasController(object) || !labels.matches(object.metadata?.labels ?? {})) continue;
      const current = await objects.at(past.now, place);
      if (current !== undefined && hasHadUid(current, uid) && !isUnfinished(current)) continue;
      // The content of a deleted namespace is listed only for that namespace.
      if (namespace === '' && place.namespace !== '' && !(await objects.isSameNamespace(place.namespace, before)))
        continue;
      found.push({ ...objectName(place), uid, deleted });
    }
    if (past.isUntil({ span, revision: span.from }, since)) return report();
  }
  return report(past.endText());
}

/** Endpoints and IPAddresses come back with their Service. */
const isListed = (place: Pick<Located, 'definition'>, namespace: string): boolean =>
  !isKind(place, 'Endpoints', 'IPAddress', 'Lease') &&
  (namespace === '' || place.definition.scope === 'Namespaced' || isKind(place, 'Namespace'));
