import type { Admission } from '../../admission/plugin.ts';
import { ApiError, badRequest } from '../../errors.ts';
import { admitValidation, nothingToUndo, type Undo } from '../../registry/admit.ts';
import type { Catalog } from '../../registry/catalog.ts';
import { copyObject } from '../../registry/object-meta.ts';
import type { RequestContext } from '../../request.ts';
import { PAST_LIMITS } from '../limits.ts';
import { expires, type Named, objectName } from '../objects.ts';
import { type Moment, pointReport } from '../past.ts';
import { authorizedPlace, type PastQuery } from '../query.ts';
import { resourceText, type UndeleteReport } from '../reports.ts';
import type { Point } from '../span.ts';
import { Allocations, type Pools } from './allocations.ts';
import { collect } from './collect.ts';
import { decide } from './decide.ts';
import type { Item } from './item.ts';
import { restorePoint } from './restore-point.ts';
import { Writer, type WriterParts } from './writer.ts';

export interface UndeleteOptions {
  readonly at: Moment | undefined;
  readonly dryRun: boolean;
  /** Restores the other objects although some names are taken. */
  readonly skipExisting: boolean;
  readonly skipAdmission: boolean;
}

export interface UndeleteParts extends Pick<WriterParts, 'store' | 'clock' | 'signal'> {
  readonly catalog: Catalog;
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
  const { past, access, objects } = query;
  const { catalog, dryRun, context } = options;
  past.usesArchive = true;
  const root = await authorizedPlace(query, named, 'undelete');
  if (expires(root.definition)) throw badRequest(`${named.resource} expire and cannot be undeleted`);
  await access.demand('create', { ...root, name: '' });
  if (options.skipAdmission) await access.demand('*', EVERYTHING);
  const point = await restorePoint(query, root, options.at);
  const items = await collect(query, root, point);
  await authorize(query, items, point);
  await decide(query, items, { catalog, point, isExplicit: options.at !== undefined });
  const [first] = items;
  if (first?.outcome === 'skipped' || first?.outcome === 'failed')
    throw new ApiError(409, 'Conflict', `cannot undelete ${titleOf(first)}: ${first.notes.join('; ')}`);
  // The root is usually written last, so a rejection must be known now.
  if (first?.todo === 'create') await admit(first, { ...options, dryRun: true });
  const blocked = !options.skipExisting && items.some(({ outcome }) => outcome === 'conflict');
  const allocations = new Allocations(options.pools);
  context.audit?.annotate('undelete.keelson/revision', String(point.revision));
  if (dryRun || blocked) {
    for (const item of items) if (item.todo === 'create') await allocations.reserve(item, { dryRun: true });
  } else {
    try {
      await new Writer({ ...options, objects, allocations, admit: (item) => admit(item, options) }, items).run();
    } finally {
      context.audit?.annotate('undelete.keelson/restored', restoredText(items));
    }
  }
  return {
    point: pointReport(point),
    dryRun,
    blocked,
    objects: items.map((item) => ({ ...objectName(item), uid: item.uid, outcome: item.outcome, notes: item.notes })),
  };
}

/** Checks every object before anything is written or named. Errors: ApiError 403. */
async function authorize({ access }: PastQuery, items: readonly Item[], point: Point): Promise<void> {
  for (const item of items) {
    const isCovered = await access.reaches('undelete', item, point);
    await access.demand('undelete', isCovered ? item : { ...item, namespace: '' });
    await access.demand('create', { ...item, name: '' });
  }
}

/** Runs validating admission as for a POST by the caller. The object was mutated when it was first created. */
async function admit(item: Item, parts: UndeleteOptions & UndeleteParts): Promise<Undo> {
  if (parts.skipAdmission) return nothingToUndo;
  const { catalog, dryRun, context } = parts;
  const { namespace, name, object } = item;
  const { group, plural: resource } = item.definition;
  const version = object.apiVersion?.split('/').at(-1) ?? '';
  const definition = catalog.lookup(group, version, resource) ?? { ...item.definition, version };
  const info = { ...context.info, verb: 'create', group, version, resource, namespace, name: '', parts: [resource] };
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
