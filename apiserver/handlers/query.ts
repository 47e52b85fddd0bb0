import { ApiError, badRequest } from '../errors.ts';

/**
 * Query parameters as meta/v1 reads them. Source: apimachinery pkg/conversion/queryparams, pkg/runtime/conversion.go.
 */

/** Returns true for any value except `false` and `0`, and undefined if the parameter is absent. */
export function flag(query: URLSearchParams, name: string): boolean | undefined {
  const text = query.get(name);
  return text === null ? undefined : text.toLowerCase() !== 'false' && text !== '0';
}

/** Parses an integer parameter. Returns undefined if it is absent or empty. Errors: ApiError 400. */
export function integer(query: URLSearchParams, name: string): number | undefined {
  const text = query.get(name);
  if (text === null || text === '') return undefined;
  if (!/^[+-]?\d{1,19}$/.test(text))
    throw badRequest(`strconv.ParseInt: parsing ${JSON.stringify(text)}: invalid syntax`);
  return Number(text);
}

export const text = (query: URLSearchParams, name: string): string => query.get(name) ?? '';

/** Parses a resourceVersion. Returns undefined for ''. Errors: ApiError 400. */
export function revision(version: string): number | undefined {
  return revisionOr(version, (why) => badRequest(`invalid resource version: ${why}`));
}

/** Like `revision`, for a watch, whose errors kube-apiserver does not classify. Errors: ApiError 500. */
export function watchRevision(version: string): number | undefined {
  return revisionOr(version, (why) => new ApiError(500, '', why));
}

function revisionOr(version: string, refusal: (why: string) => ApiError): number | undefined {
  if (version === '') return undefined;
  const number = /^\d{1,20}$/.test(version) ? Number(version) : undefined;
  if (number !== undefined && Number.isSafeInteger(number)) return number;
  const quoted = JSON.stringify(version);
  const why = number === undefined ? 'invalid syntax' : 'value out of range';
  throw refusal(`resourceVersion: Invalid value: ${quoted}: strconv.ParseUint: parsing ${quoted}: ${why}`);
}
