import type { ResourceDefinition } from '../registry/definition.ts';
import { PAST_LIMITS } from './limits.ts';
import { isKind, type Located, objectName } from './objects.ts';
import { type Moment, pointReport } from './past.ts';
import type { PastQuery } from './query.ts';
import type { DeletedReport } from './reports.ts';
import { keysUnder, type Point } from './span.ts';
import { Survey } from './survey.ts';
import { isUnfinished } from './undelete/item.ts';

/**
 * Lists the deleted objects of one namespace or of the whole cluster, and the deleted namespaces: since a moment, or in
 * the live history. Objects with a controller are left out, because they come back with it. Errors: ApiError.
 */
export async function deletedSince(
  query: PastQuery,
  {
    namespace,
    since,
    prefix,
  }: { readonly namespace: string; readonly since: Moment | undefined; readonly prefix: string },
): Promise<DeletedReport> {
  const { past, objects } = query;
  const survey = await Survey.begin(query, namespace);
  const found: DeletedReport['objects'][number][] = [];
  const seen = new Set<string>();
  const report = (...notes: readonly string[]): DeletedReport => ({
    objects: found,
    notes: [...survey.notes(), ...notes],
  });
  const isEarlier = (point: Point): boolean => {
    if (since === undefined) return point.revision <= past.live.from;
    return point.revision <= ('revision' in since ? since.revision : (point.span.revisionAt(since.timeMs) ?? 0));
  };
  for await (const end of past.spans()) {
    const { span } = end;
    const resources = await objects.resources(end, { span, revision: span.from });
    const byPath = new Map(resources.map((definition) => [definition.storagePath, definition]));
    const deletions: { readonly place: Located; readonly revision: number }[] = [];
    for await (const { key, revision } of span.changes(keysUnder(`${prefix}/`), { deletionsOnly: true })) {
      const definition = resourceOf(byPath, key.slice(prefix.length + 1));
      const place = definition && objects.locateKey(definition, key);
      if (place === undefined || revision > end.revision || !isListed(place, namespace)) continue;
      if (await survey.mayRead(place.definition, end)) deletions.push({ place, revision });
      if (deletions.length > 2 * PAST_LIMITS.examinedDeletions) deletions.splice(0, PAST_LIMITS.examinedDeletions);
    }
    for (const { place, revision } of deletions.reverse()) {
      if (isEarlier({ span, revision })) return report();
      if (found.length >= PAST_LIMITS.listedDeletions || seen.size >= PAST_LIMITS.examinedDeletions)
        return report('older deletions are not shown');
      if (seen.has(place.key)) continue;
      seen.add(place.key);
      const before = { span, revision: revision - 1 };
      if (!(await survey.reaches(place.definition, before))) continue;
      const { uid, ownerReferences = [] } = (await objects.at(before, place))?.metadata ?? {};
      if (uid === undefined || ownerReferences.some(({ controller }) => controller === true)) continue;
      const current = await objects.at(past.now, place);
      if (current?.metadata?.uid === uid && !isUnfinished(current)) continue;
      // The content of a deleted namespace is listed only for that namespace.
      if (namespace === '' && place.namespace !== '' && !(await objects.isSameNamespace(place.namespace, before)))
        continue;
      found.push({ ...objectName(place), uid, deleted: pointReport({ span, revision }) });
    }
    if (isEarlier({ span, revision: span.from })) return report();
  }
  return report(past.endText());
}

function resourceOf(byPath: ReadonlyMap<string, ResourceDefinition>, path: string): ResourceDefinition | undefined {
  const [first = '', second = ''] = path.split('/', 2);
  return byPath.get(`${first}/${second}`) ?? byPath.get(first);
}

/** Endpoints and IPAddresses come back with their Service. */
const isListed = (place: Located, namespace: string): boolean =>
  !isKind(place, 'Endpoints', 'IPAddress', 'Lease') &&
  (namespace === '' || place.namespace === namespace || isKind(place, 'Namespace'));
