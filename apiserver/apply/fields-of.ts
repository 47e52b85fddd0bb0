import { isArray, isObject, type Json, type JsonObject } from '../scheme/json.ts';
import type { Schema } from '../scheme/schema.ts';
import { type FieldSet, SetBuilder } from './field-set.ts';
import {
  elementOfField,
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
import type { PathElement } from './path-element.ts';

/** Returns all fields that an object sets. Source: structured-merge-diff typed/tofieldset.go. Errors: ItemError. */
export function fieldsOf(schema: Schema, object: JsonObject): FieldSet {
  const path: PathElement[] = [];
  const found = new SetBuilder(path);
  collect(found, path, schema, object);
  return found.set;
}

function collect(found: SetBuilder, path: PathElement[], schema: Schema, value: Json): void {
  const form = formOf(value) ?? formBySchema(schema);
  if (isAtomic(schema, form)) found.add();
  else if (isObject(value)) collectFields(found, path, schema, value);
  else if (isArray(value)) collectItems(found, path, schema, value);
}

function collectFields(found: SetBuilder, path: PathElement[], schema: Schema, object: JsonObject): void {
  for (const name in object) {
    const value = object[name];
    if (value === undefined) continue;
    path.push(elementOfField(schema, name));
    collect(found, path, fieldSchema(schema, name) ?? {}, value);
    // A struct field is implied by its contents, whereas a map key is owned in its own right.
    if (value === null || (isObject(value) && isBare(value)) || !isNamed(schema, name)) found.add();
    path.pop();
    found.stepBack();
  }
}

function collectItems(found: SetBuilder, path: PathElement[], schema: Schema, list: readonly Json[]): void {
  for (const [element, items] of itemsOf(schema, listKeys(schema) ?? [], list as Json[])) {
    path.push(element);
    if (items.length === 1) collect(found, path, itemSchema(schema), items[0] as Json);
    found.add();
    path.pop();
    found.stepBack();
  }
}
