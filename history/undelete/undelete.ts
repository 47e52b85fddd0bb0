import { ApiError, badRequest } from '../../apiserver/errors.ts';
import { consequenceLines } from '../harms.ts';
import { expires, type Located, type Named, objectName } from '../objects.ts';
import { allowedOf, isSet, momentOf, selectionOf } from '../parameters.ts';
import { type Moment, pointReport } from '../past.ts';
import { authorizedPlace, type PastQuery } from '../query.ts';
import type { PointReport, UndeleteReport } from '../reports.ts';
import type { Point } from '../span.ts';
import { conflictAdvice } from './advice.ts';
import { Collection, type CollectOptions, type Root } from './collect.ts';
import { type DecideOptions, decide } from './decide.ts';
import { type Item, titleOf } from './item.ts';
import { restorePoint } from './restore-point.ts';
import { type Selection, select } from './select.ts';

export interface UndeleteParts extends Pick<DecideOptions, 'catalog' | 'features' | 'writer'>, CollectOptions {
  /** Is asked before anything is written. Errors: any, which end the undelete. */
  readonly confirm?: ((plan: UndeleteReport) => Promise<void>) | undefined;
}

interface Options extends UndeleteParts, Pick<DecideOptions, 'allowed'> {
  readonly at: Moment | undefined;
  readonly dryRun: boolean;
  /** Restores the other objects although some names are taken. */
  readonly skipExisting: boolean;
}

/** The objects of a request that are deleted, or were at one time. */
interface Found extends Pick<UndeleteReport, 'point' | 'notes'> {
  readonly items: ReadonlyMap<string, Item>;
  readonly named?: Item | undefined;
}

const optionsOf = (parameters: URLSearchParams, parts: UndeleteParts): Options => ({
  ...parts,
  at: momentOf(parameters, 'at'),
  dryRun: isSet(parameters, 'dryRun', 'All'),
  allowed: allowedOf(parameters),
  skipExisting: isSet(parameters, 'skipExisting', 'true'),
});

/**
 * Restores the named object, or else those that the parameters select, and everything that was deleted with them. The
 * caller needs the verbs `undelete` and `create` for every object. Errors: ApiError.
 */
export async function undelete(
  query: PastQuery,
  { named, parameters }: { readonly named: Named | undefined; readonly parameters: URLSearchParams },
  parts: UndeleteParts,
): Promise<UndeleteReport> {
  const options = optionsOf(parameters, parts);
  if (named === undefined) return restore(query, await findSelected(query, selectionOf(parameters), options), options);
  if (parameters.has('labelSelector') || parameters.has('until'))
    throw badRequest('the parameters labelSelector and until cannot be combined with a name');
  return restore(query, await findNamed(query, named, options), options);
}

/** Like `undelete`, for objects of one point that the caller has chosen. */
export async function undeleteAll(
  query: PastQuery,
  request: {
    readonly places: readonly Located[];
    readonly point: Point;
    readonly notes: readonly string[];
    readonly parameters: URLSearchParams;
  },
  parts: UndeleteParts,
): Promise<UndeleteReport> {
  const { places, point, notes } = request;
  const collection = new Collection(query, places, parts.writer.limits);
  await collection.add(places.map((place) => ({ place, point })));
  const found = { items: collection.items, point: pointReport(point), notes };
  return restore(query, found, optionsOf(request.parameters, parts));
}

async function findNamed(query: PastQuery, named: Named, options: Options): Promise<Found> {
  query.past.usesArchive = true;
  const place = await authorizedPlace(query, named, 'undelete');
  if (expires(place.definition)) throw badRequest(`${named.resource} expire and cannot be undeleted`);
  await query.access.demand('create', { ...place, name: '' });
  const point = await restorePoint(query, place, options.at);
  const collection = new Collection(query, [place], options.writer.limits);
  await collection.add([{ place, point }], options);
  return { items: collection.items, named: collection.items.get(place.key), point: pointReport(point), notes: [] };
}

/** Selects only the objects that the caller may list. */
async function findSelected(query: PastQuery, selection: Selection, options: Options): Promise<Found> {
  const { past } = query;
  if (options.at !== undefined) throw badRequest('the parameter at needs a resource and a name');
  if (selection.labels.everything && selection.since === undefined)
    throw badRequest('a selection needs the parameter since or labelSelector');
  const { roots, notes } = await select(query, selection);
  const places = roots.map(({ place }) => place);
  const collection = new Collection(query, places, options.writer.limits);
  let point: PointReport | undefined;
  let batch: Root[] = [];
  for (const { place, revision } of roots) {
    let span = batch[0]?.point.span;
    if (span === undefined || revision > span.to) {
      await collection.add(batch, options);
      batch = [];
      ({ span } = await past.locate({ revision }));
    }
    point ??= pointReport({ span, revision });
    batch.push({ place, point: { span, revision } });
  }
  await collection.add(batch, options);
  return { items: collection.items, point: point ?? pointReport(past.now), notes };
}

async function restore(query: PastQuery, found: Found, options: Options): Promise<UndeleteReport> {
  const { named, point } = found;
  const { dryRun, writer, confirm } = options;
  await decide(query, found.items, { ...options, named, isExplicit: options.at !== undefined });
  if (named?.outcome === 'skipped' || named?.outcome === 'failed') {
    const reasons = [...named.notes, ...consequenceLines(named.verdict ?? {})];
    throw new ApiError(409, 'Conflict', `cannot undelete ${titleOf(named)}: ${reasons.join('; ')}`);
  }
  // The root is usually written last, so a rejection must be known now.
  if (named?.todo === 'create') await writer.tryCreate(named);
  const items = [...found.items.values()];
  const blocked = !options.skipExisting && items.some(({ outcome }) => outcome === 'conflict');
  const plan = { items, named, revision: point.revision };
  const notes = [
    ...found.notes,
    ...(await conflictAdvice(query, items, { isBlocked: blocked })),
    ...(await writer.prepare(plan, { isShown: dryRun || blocked || confirm !== undefined })),
  ];
  const report = (more: readonly string[] = []): UndeleteReport => ({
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
    notes: [...notes, ...more],
  });
  if (dryRun || blocked) return report();
  if (items.some(({ todo }) => todo !== 'nothing')) await confirm?.({ ...report(), dryRun: true });
  return report(await writer.write(plan));
}
