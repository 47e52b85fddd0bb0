/** Parses the parameters of the requests about the past. Errors: ApiError 400. */

import { badRequest } from '../apiserver/errors.ts';
import { parseLabelSelector } from '../apiserver/selectors/label-selector.ts';
import { isRevisionText } from '../base/revision-text.ts';
import { ALLOWABLE } from './harms.ts';
import { PAST_LIMITS } from './limits.ts';
import type { Moment } from './past.ts';
import type { Harm } from './reports.ts';
import type { Selection } from './undelete/select.ts';

/** Returns the objects and the period that a request selects. */
export const selectionOf = (parameters: URLSearchParams): Selection => ({
  namespace: parameters.get('namespace') ?? '',
  labels: parseLabelSelector(parameters.get('labelSelector') ?? ''),
  since: momentOf(parameters, 'since'),
  until: momentOf(parameters, 'until'),
});

/** Returns a revision or a time. */
export function momentOf(parameters: URLSearchParams, name: string): Moment | undefined {
  const text = parameters.get(name);
  if (text === null) return undefined;
  if (isRevisionText(text)) return { revision: Number(text) };
  const timeMs = /^\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-]\d\d:\d\d)$/.test(text) ? Date.parse(text) : Number.NaN;
  if (Number.isNaN(timeMs)) throw badRequest(`the parameter ${name} must be a revision or a time in RFC 3339`);
  return { timeMs };
}

/** Returns the harms that a request allows. */
export function allowedOf(parameters: URLSearchParams): readonly Harm[] {
  const words = new Set(parameters.get('allow')?.split(','));
  const allowed = ALLOWABLE.filter((harm) => words.has(harm));
  if (allowed.length < words.size) throw badRequest(`the parameter allow must list some of ${ALLOWABLE.join(',')}`);
  return allowed;
}

/** Returns the timeline that a request names. */
export function timelineOf(parameters: URLSearchParams): number | undefined {
  const text = parameters.get('timeline');
  if (text === null) return undefined;
  if (/^[1-9]\d{0,15}$/.test(text)) return Number(text);
  throw badRequest('the parameter timeline must be a positive integer');
}

/** Returns the number of versions in a history. */
export function limitOf(parameters: URLSearchParams): number {
  const limit = Number(parameters.get('limit') ?? PAST_LIMITS.versions);
  if (Number.isInteger(limit) && limit >= 1 && limit <= PAST_LIMITS.maxVersions) return limit;
  throw badRequest(`the parameter limit must be from 1 to ${PAST_LIMITS.maxVersions}`);
}

/** Reports whether a parameter is present. `only` is its one valid value. */
export function isSet(parameters: URLSearchParams, name: string, only: string): boolean {
  if (parameters.getAll(name).some((text) => text !== only)) throw badRequest(`the parameter ${name} must be ${only}`);
  return parameters.has(name);
}
