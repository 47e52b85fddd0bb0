import type { Admission } from '../../apiserver/admission/plugin.ts';
import { ApiError, badRequest } from '../../apiserver/errors.ts';
import { admitValidation } from '../../apiserver/registry/admit.ts';
import type { Catalog } from '../../apiserver/registry/catalog.ts';
import type { Charge } from '../../apiserver/registry/charge.ts';
import { copyObject } from '../../apiserver/registry/object-meta.ts';
import type { RequestContext } from '../../apiserver/request.ts';
import type { Features } from '../../apiserver/scheme/features.ts';
import { consequenceLines } from '../harms.ts';
import { Allocations, type Pools } from '../in-store/allocations.ts';
import { Writer, type WriterParts } from '../in-store/writer.ts';
import { PAST_LIMITS } from '../limits.ts';
import { expires, type Named, objectName } from '../objects.ts';
import { type Moment, pointReport } from '../past.ts';
import { authorizedPlace, type PastQuery } from '../query.ts';
import { type Harm, type PointReport, resourceText, type UndeleteReport } from '../reports.ts';
import { conflictAdvice } from './advice.ts';
import { Collection, type Root } from './collect.ts';
import { type DecideOptions, decide } from './decide.ts';
import type { Item } from './item.ts';
import { restorePoint } from './restore-point.ts';
import { type Selection, select } from './select.ts';

export interface UndeleteOptions {
  readonly at: Moment | undefined;
  readonly dryRun: boolean;
  /** Restores the other objects although some names are taken. */
  readonly skipExisting: boolean;
  readonly skipAdmission: boolean;
  readonly allowed: readonly Harm[];
}

export interface UndeleteParts extends Pick<WriterParts, 'store' | 'clock' | 'signal'> {
  readonly catalog: Catalog;
  readonly features: Features;
  readonly admission: Admission;
  readonly pools: Pools;
  readonly context: RequestContext;
}

const EVERYTHING = { definition: { group: '*', version: '*', plural: '*' }, namespace: '', name: '' };

/**
 * Restores an object and everything that was deleted with it. The caller needs the verbs `undelete` and `create` for
 * every object, and validating admission treats each as the caller's own creation. Errors: ApiError.
 */
export async function undelete(
  query: PastQuery,
  named: Named,
  options: UndeleteOptions & UndeleteParts,
): Promise<UndeleteReport> {
  const { past, access } = query;
  past.usesArchive = true;
  const place = await authorizedPlace(query, named, 'undelete');
  if (expires(place.definition)) throw badRequest(`${named.resource} expire and cannot be undeleted`);
  await access.demand('create', { ...place, name: '' });
  if (options.skipAdmission) await access.demand('*', EVERYTHING);
  const point = await restorePoint(query, place, options.at);
  const collection = new Collection(query, [place.key]);
  await collection.add([{ place, point }]);
  const root = collection.items.get(place.key);
  await decide(query, collection.items, decideOptions(root, options));
  if (root?.outcome === 'skipped' || root?.outcome === 'failed')
    throw new ApiError(
      409,
      'Conflict',
      `cannot undelete ${titleOf(root)}: ${[...root.notes, ...consequenceLines(root.verdict ?? {})].join('; ')}`,
    );
  // The root is usually written last, so a rejection must be known now.
  if (root?.todo === 'create') await admit(root, { ...options, dryRun: true });
  return restore(
    query,
    { items: [...collection.items.values()], named: root, point: pointReport(point), notes: [] },
    options,
  );
}

/**
 * Restores the objects of a selection, each like a named one and with the same permissions. Only those that the caller
 * may list are selected. Errors: ApiError.
 */
export async function undeleteSelection(
  query: PastQuery,
  selection: Selection,
  options: UndeleteOptions & UndeleteParts,
): Promise<UndeleteReport> {
  const { past, access } = query;
  if (options.at !== undefined) throw badRequest('the parameter at needs a resource and a name');
  if (selection.labels.everything && selection.since === undefined)
    throw badRequest('a selection needs the parameter since or labelSelector');
  if (options.skipAdmission) await access.demand('*', EVERYTHING);
  const { roots, notes } = await select(query, selection);
  const collection = new Collection(
    query,
    roots.map(({ place }) => place.key),
  );
  let point: PointReport | undefined;
  let batch: Root[] = [];
  for (const { place, revision } of roots) {
    let span = batch[0]?.point.span;
    if (span === undefined || revision > span.to) {
      await collection.add(batch);
      batch = [];
      ({ span } = await past.locate({ revision }));
    }
    point ??= pointReport({ span, revision });
    batch.push({ place, point: { span, revision } });
  }
  await collection.add(batch);
  await decide(query, collection.items, decideOptions(undefined, options));
  const items = [...collection.items.values()];
  return restore(query, { items, named: undefined, point: point ?? pointReport(past.now), notes }, options);
}

const decideOptions = (named: Item | undefined, options: UndeleteOptions & UndeleteParts): DecideOptions => ({
  catalog: options.catalog,
  features: options.features,
  named,
  allowed: options.allowed,
  isExplicit: options.at !== undefined,
  tryAdmission: (item) => admit(item, { ...options, dryRun: true }),
});

interface Plan extends Pick<UndeleteReport, 'point' | 'notes'> {
  readonly items: readonly Item[];
  readonly named: Item | undefined;
}

async function restore(
  query: PastQuery,
  plan: Plan,
  options: UndeleteOptions & UndeleteParts,
): Promise<UndeleteReport> {
  const { items, named, point } = plan;
  const { dryRun, context } = options;
  const blocked = !options.skipExisting && items.some(({ outcome }) => outcome === 'conflict');
  const advice = await conflictAdvice(query, items, { isBlocked: blocked });
  const allocations = new Allocations(options.pools, options.clock);
  context.audit?.annotate('undelete.keelson/revision', String(point.revision));
  if (dryRun || blocked) {
    for (const item of items) if (item.todo === 'create') await allocations.reserve(item, { dryRun: true });
  } else {
    const parts = { ...options, objects: query.objects, allocations, named };
    try {
      await new Writer({ ...parts, admit: (item) => admit(item, options) }, items).run();
    } finally {
      context.audit?.annotate('undelete.keelson/restored', restoredText(items));
    }
  }
  return {
    point,
    dryRun,
    blocked,
    objects: items.map((item) => ({
      ...objectName(item),
      uid: item.uid,
      outcome: item.outcome,
      notes: item.notes,
      ...item.verdict,
    })),
    notes: [...plan.notes, ...advice],
  };
}

/** Runs validating admission as for a POST by the caller. The object was mutated when it was first created. */
async function admit(item: Item, parts: UndeleteOptions & UndeleteParts): Promise<Charge | undefined> {
  if (parts.skipAdmission) return undefined;
  const { catalog, dryRun, context } = parts;
  const { namespace, name, object } = item;
  const { group, plural: resource } = item.definition;
  const version = object.apiVersion?.split('/').at(-1) ?? '';
  const definition = catalog.lookup(group, version, resource) ?? { ...item.definition, version };
  const request = { isResourceRequest: true, verb: 'create', group, version, resource, namespace, name: '' };
  const info = { ...context.info, ...request, parts: [resource] };
  const options = { dryRun, context: { ...context, info } };
  const target = { definition, namespace, name, subresource: '', options };
  return admitValidation(parts, target, { operation: 'CREATE', object: copyObject(object) });
}

const titleOf = (item: Item): string =>
  [resourceText(objectName(item)), ...(item.namespace === '' ? [] : [item.namespace]), item.name].join('/');

function restoredText(items: readonly Item[]): string {
  const written = items.filter(({ outcome, todo }) => outcome === 'restored' && todo !== 'create');
  const more = written.length - PAST_LIMITS.auditedObjects;
  return [...written.slice(0, PAST_LIMITS.auditedObjects).map(titleOf), ...(more > 0 ? [`${more} more`] : [])].join(
    ', ',
  );
}
