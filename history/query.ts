import { badRequest } from '../apiserver/errors.ts';
import type { Access } from './access.ts';
import type { Located, Named, PastObjects } from './objects.ts';
import type { Past } from './past.ts';

/** The services of one request about the past. */
export interface PastQuery {
  readonly past: Past;
  readonly objects: PastObjects;
  readonly access: Access;
}

/**
 * Returns the place of a named object, and authorizes `verb` in the resource's real scope: a permission in a namespace
 * never covers a cluster-scoped object. Errors: ApiError 400, 403, 404.
 */
export async function authorizedPlace({ objects, access }: PastQuery, named: Named, verb: string): Promise<Located> {
  const place = objects.locate(await objects.resource(named), named.namespace, named.name);
  if (place.definition.scope === 'Namespaced' && place.namespace === '')
    throw badRequest(`${named.resource} are namespaced: name a namespace`);
  await access.demand(verb, place);
  return place;
}
