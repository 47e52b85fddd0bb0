import { type FieldError, fieldInvalid, fieldRequired } from '../../errors.ts';
import { sameJson } from '../../patch/json-patch.ts';
import type { Json } from '../../scheme/json.ts';
import { dns1123Subdomain, pathSegment } from '../../scheme/names.ts';
import type { Schema } from '../../scheme/schema.ts';
import { goForm } from './go-form.ts';

/** Validation rules that many kinds share, with kube-apiserver's messages. Source: apimachinery pkg/api/validation. */

/** Validates that a number, if set, is not negative. */
export const nonNegative = (value: number | undefined | null, field: string): readonly FieldError[] =>
  value === undefined || value === null || value >= 0
    ? []
    : [fieldInvalid(field, value, 'must be greater than or equal to 0')];

/** Rejects a changed value. `schema`: the schema of the value, if it is an object. */
export const immutable = (next: unknown, old: unknown, field: string, schema: Schema = {}): readonly FieldError[] =>
  same(next, old) ? [] : [fieldInvalid(field, goForm(next, schema), 'field is immutable')];

/** Whether two parts of objects are equal; an absent part equals null. */
export const same = (a: unknown, b: unknown): boolean => sameJson((a ?? null) as Json, (b ?? null) as Json);

const PERCENT = '[0-9]+%';
const PERCENT_RE = /^[0-9]+%$/;

/** Validates a non-negative integer or a percentage. */
export function countOrPercent(value: number | string | undefined, field: string): readonly FieldError[] {
  if (typeof value !== 'string') return nonNegative(value, field);
  if (PERCENT_RE.test(value)) return [];
  const form = `(e.g. '1%',  or '93%', regex used for validation is '${PERCENT}')`;
  return [
    fieldInvalid(field, value, `a valid percent string must be a numeric string followed by an ending '%' ${form}`),
  ];
}

/** The number of a percentage; undefined for anything else. */
export const percentOf = (value: number | string | undefined): number | undefined =>
  typeof value === 'string' && PERCENT_RE.test(value) ? Number(value.slice(0, -1)) : undefined;

/** The number in a count or a percentage; 0 for any other text. */
export const sizeOf = (value: number | string | undefined): number => percentOf(value) ?? (Number(value) || 0);

/** Validates that a percentage does not exceed 100%. */
export const atMostAll = (value: number | string | undefined, field: string): readonly FieldError[] =>
  (percentOf(value) ?? 0) > 100 ? [fieldInvalid(field, value, 'must not be greater than 100%')] : [];

const HTTP_PATH = "[A-Za-z0-9/\\-._~%!$&'()*+,;=:]+";
const HTTP_PATH_RE = /^[A-Za-z0-9/\-._~%!$&'()*+,;=:]+$/;

/** `acme.io/controller`. Source: IsDomainPrefixedPath. */
export function domainPrefixedPath(value: string, field: string): readonly FieldError[] {
  if (value === '') return [fieldRequired(field, '')];
  const slash = value.indexOf('/');
  if (slash < 1 || slash === value.length - 1)
    return [fieldInvalid(field, value, 'must be a domain-prefixed path (such as "acme.io/foo")')];
  const host = value.slice(0, slash);
  const path = value.slice(slash + 1);
  const errors = dns1123Subdomain(host).map((text) => fieldInvalid(field, host, text));
  if (!HTTP_PATH_RE.test(path))
    errors.push(fieldInvalid(field, path, `Invalid path (regex used for validation is '${HTTP_PATH}')`));
  return errors;
}

/** Validates a name as a DNS subdomain, and a generateName only as the start of a path segment. */
export const nameWithAnyPrefix = (name: string, isPrefix: boolean): readonly string[] =>
  isPrefix ? pathSegment(name, true) : dns1123Subdomain(name);
