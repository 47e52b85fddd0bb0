import { type FieldError, fieldDuplicate, fieldInvalid } from '../errors.ts';
import { sortedJson } from './exact-json.ts';
import { withSortedKeys } from './go-text.ts';
import { isArray, isObject, type Json, type JsonObject } from './json.ts';
import { memberPath } from './json-source.ts';
import { SCHEME_LIMITS } from './limits.ts';
import { type Schema, shapeOf } from './schema.ts';
import { countWork } from './work.ts';

/**
 * Returns the duplicates in lists that are sets or maps. An update of a value that already has some is not checked.
 * Source: apiextensions apiserver/schema/listtype.
 */
export function duplicateErrors(value: Json, schema: Schema, old?: Json): readonly FieldError[] {
  const errors: FieldError[] = [];
  visit(value, schema, '', errors);
  return errors.length > 0 && old !== undefined && duplicateErrors(old, schema).length > 0 ? [] : errors;
}

function visit(value: Json | undefined, lazy: Schema, path: string, errors: FieldError[]): void {
  if (typeof value !== 'object' || lazy.proto !== undefined) return;
  const schema = shapeOf(lazy);
  const { items, properties, additionalProperties: values } = schema;
  if (isArray(value)) {
    if (schema.listType === 'set') checkUnique(value, path, errors);
    if (schema.listType === 'map') checkKeys(value, schema, path, errors);
    if (items !== undefined) for (const [i, item] of value.entries()) visit(item, items, `${path}[${i}]`, errors);
  } else if (isObject(value)) {
    for (const name in value) {
      if (typeof value[name] !== 'object') continue;
      const known = properties !== undefined && Object.hasOwn(properties, name) ? properties[name] : undefined;
      if (known !== undefined) visit(value[name], known, memberPath(path, name), errors);
      else if (typeof values === 'object') visit(value[name], values, `${path}[${name}]`, errors);
    }
  }
}

function checkKeys(list: readonly Json[], schema: Schema, path: string, errors: FieldError[]): void {
  const other = list.findIndex((item) => item !== null && !isObject(item));
  if (other >= 0) {
    errors.push(fieldInvalid(`${path}[${other}]`, list[other], 'must be an object for an array of list-type map'));
    return;
  }
  const keys = list.map((item) => keysOf(item, schema));
  checkUnique(keys, path, errors);
}

/** Each repeated value is reported once. */
function checkUnique(list: readonly Json[], path: string, errors: FieldError[]): void {
  const times = new Map<string, number>();
  for (const [i, item] of list.entries()) {
    if (errors.length >= SCHEME_LIMITS.maxReportedFaults) return;
    const text = sortedJson(item);
    const seen = times.get(text) ?? 0;
    if (seen === 1) errors.push(fieldDuplicate(`${path}[${i}]`, withSortedKeys(item)));
    times.set(text, seen + 1);
  }
}

/** Returns the keys of a map list's item; an absent key counts with its default. */
export function keysOf(item: Json, schema: Schema): JsonObject {
  if (!isObject(item)) return {};
  const properties = schema.items === undefined ? undefined : shapeOf(schema.items).properties;
  countWork(5 * (schema.listMapKeys?.length ?? 0));
  const entries = (schema.listMapKeys ?? []).map(
    (name) => [name, Object.hasOwn(item, name) ? item[name] : properties?.[name]?.default] as const,
  );
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}
