import { isArray, isObject, type Json, type JsonObject, setOwn } from '../scheme/json.ts';
import type { Schema } from '../scheme/schema.ts';
import { below, type FieldSet, hasMember, isEmpty } from './field-set.ts';
import { elementOfField, fieldSchema, isAtomic, isBare, isNamed, itemElement, itemSchema, listKeys } from './parts.ts';
import type { PathElement } from './path-element.ts';

/**
 * Returns a copy of the object without the fields of a set. Atomic values keep their contents; maps and lists that lose
 * all their contents become null. Source: structured-merge-diff typed/remove.go.
 */
export const removeFields = (schema: Schema, object: JsonObject, fields: FieldSet): JsonObject =>
  isEmpty(fields) ? object : ((removeFrom(schema, object, fields) ?? {}) as JsonObject);

function removeFrom(schema: Schema, value: Json, fields: FieldSet): Json {
  if (isObject(value)) return isBare(value) || isAtomic(schema, 'map') ? null : fromMap(schema, value, fields);
  if (isArray(value)) return isBare(value) || isAtomic(schema, 'list') ? null : fromList(schema, value, fields);
  return value;
}

function fromMap(schema: Schema, object: JsonObject, fields: FieldSet): Json {
  const kept: JsonObject = {};
  for (const [name, value] of Object.entries(object) as [string, Json][]) {
    const element = elementOfField(schema, name);
    if (hasMember(fields, element)) continue;
    const inner = below(fields, element);
    const of = fieldSchema(schema, name) ?? {};
    setOwn(kept, name, isEmpty(inner) ? value : removeFrom(of, value, inner));
  }
  return isBare(kept) ? null : kept;
}

function fromList(schema: Schema, list: readonly Json[], fields: FieldSet): Json {
  const keys = listKeys(schema) ?? [];
  const kept: Json[] = [];
  for (const item of list) {
    const element = itemElement(schema, keys, item);
    if (hasMember(fields, element)) continue;
    const inner = below(fields, element);
    kept.push(isEmpty(inner) ? item : (removeFrom(itemSchema(schema), item, inner) ?? keysOnly(item, keys)));
  }
  return kept.length > 0 ? kept : null;
}

/** An item that has a manager keeps its keys when it loses all fields. kube-apiserver fails on it. */
const keysOnly = (item: Json, keys: readonly string[]): JsonObject =>
  Object.fromEntries(Object.entries(item ?? {}).filter(([name]) => keys.includes(name)));

/**
 * Adds every struct field that has members of the set below it, because removing a struct's fields removes the struct.
 * Source: fieldpath Set.EnsureNamedFieldsAreMembers.
 */
export function withNamedFields(set: FieldSet, schema: Schema): FieldSet {
  const out: { [element: PathElement]: FieldSet } = {};
  for (const element in set) {
    const inner = set[element] as FieldSet;
    if (element === '.' || isEmpty(inner)) {
      out[element] = inner;
      continue;
    }
    const name = element.startsWith('f:') ? element.slice(2) : undefined;
    const of = name === undefined ? itemSchema(schema) : (fieldSchema(schema, name) ?? {});
    const filled = withNamedFields(inner, of);
    out[element] = name !== undefined && isNamed(schema, name) ? { '.': {}, ...filled } : filled;
  }
  return out;
}
