import { isArray, isObject, type Json, type JsonObject } from '../scheme/json.ts';
import type { Schema } from '../scheme/schema.ts';
import { type FieldSet, fieldSet, insert } from './field-set.ts';
import {
  fieldSchema,
  formBySchema,
  formOf,
  isAtomic,
  isBare,
  isNamed,
  itemSchema,
  itemsOf,
  listKeys,
} from './parts.ts';
import { fieldElement, type PathElement } from './path-element.ts';

/** Returns all fields that an object sets. Source: structured-merge-diff typed/tofieldset.go. Errors: ItemError. */
export function fieldsOf(schema: Schema, object: JsonObject): FieldSet {
  const set = fieldSet();
  collect(set, [], schema, object);
  return set;
}

function collect(set: FieldSet, path: PathElement[], schema: Schema, value: Json): void {
  const form = formOf(value) ?? formBySchema(schema);
  if (isAtomic(schema, form)) insert(set, path);
  else if (isObject(value)) collectFields(set, path, schema, value);
  else if (isArray(value)) collectItems(set, path, schema, value);
}

function collectFields(set: FieldSet, path: PathElement[], schema: Schema, object: JsonObject): void {
  for (const name in object) {
    const value = object[name];
    if (value === undefined) continue;
    path.push(fieldElement(name));
    collect(set, path, fieldSchema(schema, name) ?? {}, value);
    // A struct field is implied by its contents, whereas a map key is owned in its own right.
    if (value === null || (isObject(value) && isBare(value)) || !isNamed(schema, name)) insert(set, path);
    path.pop();
  }
}

function collectItems(set: FieldSet, path: PathElement[], schema: Schema, list: readonly Json[]): void {
  for (const [element, items] of itemsOf(schema, listKeys(schema) ?? [], list as Json[])) {
    path.push(element);
    if (items.length === 1) collect(set, path, itemSchema(schema), items[0] as Json);
    insert(set, path);
    path.pop();
  }
}
