import {
  type FieldError,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  fieldTooFew,
  fieldTooLong,
  fieldTooMany,
  fieldTooShort,
  fieldTypeInvalid,
} from '../errors.ts';
import { sortedJson } from './exact-json.ts';
import type { Availability } from './features.ts';
import { formatAccepts, formatOf } from './formats.ts';
import { goFloat, withSortedKeys } from './go-text.ts';
import { isArray, isObject, type Json, type JsonObject } from './json.ts';
import { memberPath } from './json-source.ts';
import { matches } from './patterns.ts';
import type { Schema } from './schema.ts';
import { countWork } from './work.ts';

/**
 * Validates one value against its schema, without the values inside of it. Source: kube-openapi pkg/validation/validate
 * and errors.
 */

/** How a value below its minimum size is reported. */
export type Wording = 'invalid' | 'too few';

/** Returns the wording of the served release. */
export const wordingOf = (serves: (availability: Availability) => boolean): Wording =>
  serves({ since: '1.38' }) ? 'too few' : 'invalid';

/** Errors that belong to no field. */
export const NO_FIELD = '<nil>';
const inBody = (path: string, text: string): string => `${path} in body ${text}`;
const fieldAt = (path: string): string => (path === '' ? NO_FIELD : path);

/** Returns undefined if the type matches. */
export function typeError(value: Json, schema: Schema, path: string): FieldError | undefined {
  const wanted = schema.intOrString ? ['integer', 'string'] : schema.type === undefined ? [] : [schema.type];
  const refuse = (type: string, found: string): FieldError =>
    fieldTypeInvalid(fieldAt(path), found, inBody(path, `must be of type ${type}: ${JSON.stringify(found)}`));
  if (value === null) {
    return wanted.length === 0 || schema.nullable === true ? undefined : refuse(wanted.join(','), 'null');
  }
  const found = typeOf(value);
  const fits = wanted.includes(found) || (found === 'integer' && wanted.includes('number'));
  const format = formatOf(schema);
  if (format !== '' && !fits && found !== 'string' && found !== 'array') {
    return refuse(format, found === 'integer' ? 'int64' : found === 'number' ? 'float64' : '');
  }
  const isNumeric = wanted.includes('integer') || wanted.includes('number');
  // A value with a format is only validated by the format, so a list passes here, as on kube-apiserver.
  if (format !== '' && !isNumeric && (found === 'string' || found === 'array')) return undefined;
  return fits || wanted.length === 0 ? undefined : refuse(wanted.join(','), found);
}

function typeOf(value: Exclude<Json, null>): string {
  if (isArray(value)) return 'array';
  if (typeof value === 'bigint') return 'integer';
  // An integer outside the safe range was written as a fraction or with an exponent.
  if (typeof value === 'number') return Number.isSafeInteger(value) ? 'integer' : 'number';
  return typeof value;
}

/** Returns the error of the first rule that a string violates. */
export function textError(value: string, schema: Schema, path: string, wording: Wording): FieldError | undefined {
  const { minLength, maxLength, pattern } = schema;
  const length = minLength === undefined && maxLength === undefined ? 0 : runes(value);
  if (maxLength !== undefined && length > maxLength) return fieldTooLong(path, maxLength);
  if (minLength !== undefined && length < minLength)
    return wording === 'too few'
      ? fieldTooShort(path, minLength)
      : fieldInvalid(path, value, inBody(path, `should be at least ${minLength} chars long`));
  if (pattern !== undefined && pattern !== '' && !matches(pattern, value))
    return fieldInvalid(path, value, inBody(path, `should match '${pattern}'`));
  return undefined;
}

/** Returns the error of a string that does not have its schema's format. */
export function formatError(value: string, format: string, path: string): FieldError | undefined {
  if (formatAccepts(format, value)) return undefined;
  return fieldTypeInvalid(path, value, inBody(path, `must be of type ${format}: ${JSON.stringify(value)}`));
}

/** Characters, as Go counts them. */
function runes(value: string): number {
  countWork(value.length >> 2);
  let count = 0;
  for (const _ of value) count++;
  return count;
}

/** Returns the errors of all rules that a number violates. */
export function numberErrors(value: number | bigint, schema: Schema, path: string): readonly FieldError[] {
  const errors: FieldError[] = [];
  const isInRange = (number: number | bigint, what: string): boolean => {
    const text = rangeFault(number, schema);
    if (text !== undefined) errors.push(fieldInvalid(NO_FIELD, '', `${what} value must be of ${text} in ${path}`));
    return text === undefined;
  };
  // An integer is compared as an integer, which ignores the fraction of a bound.
  const limit = (bound: number, what: string): number =>
    isInRange(bound, what) && isWhole(value) ? Math.trunc(bound) : bound;
  const refuse = (text: string): void => {
    errors.push(fieldInvalid(path, value, inBody(path, text)));
  };
  isInRange(value, 'Checked');
  if (schema.multipleOf !== undefined) {
    const factor = limit(schema.multipleOf, 'MultipleOf');
    if (factor <= 0)
      errors.push(
        fieldInvalid(path, factor, `factor MultipleOf declared for ${path} must be positive: ${goFloat(factor)}`),
      );
    else if (!isMultiple(value, factor)) refuse(`should be a multiple of ${goFloat(factor)}`);
  }
  if (schema.maximum !== undefined) {
    const maximum = limit(schema.maximum, 'Maximum boundary');
    const isExclusive = schema.exclusiveMaximum === true;
    if (isExclusive ? value >= maximum : value > maximum)
      refuse(`should be less than ${isExclusive ? '' : 'or equal to '}${printed(maximum, value)}`);
  }
  if (schema.minimum !== undefined) {
    const minimum = limit(schema.minimum, 'Minimum boundary');
    const isExclusive = schema.exclusiveMinimum === true;
    if (isExclusive ? value <= minimum : value < minimum)
      refuse(`should be greater than ${isExclusive ? '' : 'or equal to '}${printed(minimum, value)}`);
  }
  return errors;
}

/** The type or format that a number does not fit; undefined when it fits. */
function rangeFault(value: number | bigint, schema: Schema): string | undefined {
  const format = formatOf(schema);
  const named = format === '' ? '(default format)' : `with format ${format}`;
  if (schema.type === 'integer' && !schema.intOrString) {
    const fits =
      format === 'int32'
        ? value >= -2147483648 && value <= 2147483647 && isWhole(value)
        : isWhole(value) && value >= -(2 ** 63) && value < 2 ** 63;
    return fits ? undefined : `type integer ${named}`;
  }
  if (schema.type === 'number' && format === 'float' && !Number.isFinite(Math.fround(Number(value))))
    return `type number ${named}`;
  return undefined;
}

const isWhole = (value: number | bigint): boolean => typeof value === 'bigint' || Number.isInteger(value);

function isMultiple(value: number | bigint, factor: number): boolean {
  if (typeof value === 'bigint' && Number.isInteger(factor)) return value % BigInt(factor) === 0n;
  const quotient = factor < 1 ? (1 / factor) * Number(value) : Number(value) / factor;
  // Decimal fractions are not exact in binary: 1.15 / 0.01 is a little less than 115.
  const nearest = Math.round(quotient);
  return Number.isSafeInteger(nearest) && (quotient === nearest || Math.abs(quotient / nearest - 1) < 1e-9);
}

/** Formats a bound for a message: as an integer if the value is one. */
const printed = (bound: number, value: number | bigint): string =>
  isWhole(value) && Number.isInteger(bound) ? BigInt(bound).toString() : goFloat(bound);

/** Returns the error of a value that is not in the enum. Null never matches. */
export function enumError(value: Json, allowed: readonly Json[] | undefined, path: string): FieldError | undefined {
  if (allowed === undefined || allowed.length === 0) return undefined;
  let known = enums.get(allowed);
  if (known === undefined) enums.set(allowed, (known = new Set(allowed.map((one) => sortedJson(one)))));
  const text = sortedJson(value);
  countWork(typeof value === 'object' ? 2 * text.length : text.length >> 4);
  if (value !== null && known.has(text)) return undefined;
  // kube-apiserver converts a number to the type of each allowed value, which drops the fraction for an integer.
  if (typeof value === 'number' && known.has(String(Math.trunc(value)))) return undefined;
  const texts = allowed.map((one) => (typeof one === 'string' ? one : sortedJson(one)));
  return fieldNotSupported(fieldAt(path), withSortedKeys(value), texts);
}
const enums = new WeakMap<readonly Json[], ReadonlySet<string>>();

/** Validates the length of a list. */
export function listErrors(
  value: readonly Json[],
  schema: Schema,
  path: string,
  wording: Wording,
): readonly FieldError[] {
  const errors: FieldError[] = [];
  const { minItems, maxItems } = schema;
  if (minItems !== undefined && value.length < minItems)
    errors.push(
      wording === 'too few'
        ? fieldTooFew(path, value.length, minItems)
        : fieldInvalid(path, value.length, inBody(path, `should have at least ${minItems} items`)),
    );
  if (maxItems !== undefined && value.length > maxItems) errors.push(fieldTooMany(path, value.length, maxItems));
  return errors;
}

/** Validates the size of an object, its required properties and, if no others are allowed, its unknown ones. */
export function objectErrors(value: JsonObject, schema: Schema, path: string, wording: Wording): readonly FieldError[] {
  const errors: FieldError[] = [];
  const { minProperties, maxProperties, properties } = schema;
  const names = Object.keys(value);
  if (minProperties !== undefined && names.length < minProperties)
    errors.push(
      wording === 'too few'
        ? fieldTooFew(fieldAt(path), names.length, minProperties)
        : fieldInvalid(fieldAt(path), names.length, inBody(path, `should have at least ${minProperties} properties`)),
    );
  if (maxProperties !== undefined && names.length > maxProperties)
    errors.push(fieldTooMany(fieldAt(path), names.length, maxProperties));
  if (schema.additionalProperties === false) {
    for (const name of names)
      if (properties === undefined || !Object.hasOwn(properties, name))
        errors.push(fieldInvalid(fieldAt(path), name, `${path}.${name} in body is a forbidden property`));
  }
  for (const name of schema.required ?? [])
    if (!Object.hasOwn(value, name) || value[name] === undefined)
      errors.push(fieldRequired(memberPath(path, name), ''));
  return errors;
}

/** Returns the error of a value that was validated alone, with the path at which the value is. */
export const below = (path: string, error: FieldError): FieldError => ({
  ...error,
  field: error.field === NO_FIELD || error.field === '' ? path : `${path}.${error.field.replace(/^\./, '')}`,
});

/** Equality of values; a number and a bigint are equal when they are the same number. */
export function equalJson(a: Json | undefined, b: Json | undefined): boolean {
  countWork(2);
  if (a === b) return true;
  if (isArray(a)) return isArray(b) && a.length === b.length && a.every((item, i) => equalJson(item, b[i]));
  if (!isObject(a) || !isObject(b)) return false;
  const names = Object.keys(a);
  return (
    names.length === Object.keys(b).length &&
    names.every((name) => Object.hasOwn(b, name) && equalJson(a[name], b[name]))
  );
}
