import { ApiError, badRequest } from '../apiserver/errors.ts';
import { changesSince } from './changes.ts';
import { deletedSince } from './deleted.ts';
import { diffSince } from './diff.ts';
import { objectHistory } from './object-history.ts';
import type { Named } from './objects.ts';
import { isSet, limitOf, momentOf, selectionOf } from './parameters.ts';
import type { PastQuery } from './query.ts';

/** A request that only reads the past. An API server and the reader of an archive respond to it alike. */
export interface PastReading {
  readonly operation: 'history' | 'diff' | 'deleted';
  /** The object of a history. */
  readonly named: Named;
  readonly parameters: URLSearchParams;
}

/** Any of the responses in reports.ts. */
export type Noted = { readonly notes: readonly string[] };

/** Returns the report that a request asks for. Errors: ApiError. */
export async function readPast(query: PastQuery, { operation, named, parameters }: PastReading): Promise<Noted> {
  const since = momentOf(parameters, 'since');
  switch (operation) {
    case 'history':
      return objectHistory(query, named, {
        since,
        limit: limitOf(parameters),
        withStatus: isSet(parameters, 'status', 'true'),
      });
    case 'diff':
      if (since === undefined) throw badRequest('the parameter since is required');
      if (isSet(parameters, 'each', 'true')) return changesSince(query, parameters);
      return diffSince(query, parameters.get('namespace') ?? '', since);
    case 'deleted':
      return deletedSince(query, selectionOf(parameters));
  }
}

/**
 * Adds what the work could not see to its report, or to its claim that an object or a point does not exist. `notes` is
 * called after the work. Errors: those of the work.
 */
export async function withNotes(work: Promise<Noted>, notes: () => readonly string[]): Promise<object> {
  try {
    const report = await work;
    return { ...report, notes: [...report.notes, ...notes()] };
  } catch (error) {
    if (!(error instanceof ApiError && [404, 410].includes(error.code))) throw error;
    throw new ApiError(error.code, error.reason, [error.message, ...notes()].join('; '), error.details);
  }
}
