import { isArray, isObject, type Json, type JsonObject } from './json.ts';
import { memberPath } from './json-source.ts';
import { SCHEME_LIMITS } from './limits.ts';
import { type Schema, shapeOf } from './schema.ts';

/**
 * Drops, in place, the fields that a structural schema does not know, and returns their paths (`spec.x`, at most
 * SCHEME_LIMITS.maxReportedFaults). apiVersion, kind and metadata of the object itself and of embedded resources always
 * stay. Source: apiextensions pkg/apiserver/schema/pruning.
 */
export function prune(object: JsonObject, schema: Schema): readonly string[] {
  const dropped: string[] = [];
  if (schema.keepsAllFields !== true) visitObject(object, shapeOf(schema), { path: '', isResource: true }, dropped);
  return dropped.sort();
}

/** Like `prune`, for a value that is a resource only if its schema says so. */
export function pruneValue(value: Json, schema: Schema): readonly string[] {
  const dropped: string[] = [];
  visit(value, schema, { path: '' }, dropped);
  return dropped.sort();
}

const RESOURCE_FIELDS: ReadonlySet<string> = new Set(['apiVersion', 'kind', 'metadata']);

interface Place {
  readonly path: string;
  readonly isResource?: boolean;
  /** The value is an item of a list that preserves unknown fields, which then applies to the item, too. */
  readonly isPreserved?: boolean;
}

function visit(value: Json, lazy: Schema, place: Place, dropped: string[]): void {
  const schema = shapeOf(lazy);
  if (isObject(value)) visitObject(value, schema, place, dropped);
  if (!isArray(value)) return;
  const isPreserved = place.isPreserved === true || schema.preserveUnknownFields === true;
  for (const [i, item] of value.entries())
    if (typeof item === 'object')
      visit(item, schema.items ?? ANY, { path: `${place.path}[${i}]`, isPreserved }, dropped);
}

const ANY: Schema = {};

function visitObject(object: JsonObject, schema: Schema, place: Place, dropped: string[]): void {
  const { properties, additionalProperties: additional } = schema;
  const isResource = place.isResource === true || schema.embeddedResource === true;
  // With `additionalProperties: false` other fields stay, so that validation rejects them.
  const keepsOthers = place.isPreserved === true || schema.preserveUnknownFields === true || additional !== undefined;
  for (const name of Object.keys(object)) {
    if (isResource && RESOURCE_FIELDS.has(name)) continue;
    const property = properties !== undefined && Object.hasOwn(properties, name) ? properties[name] : additional;
    const value = object[name];
    const path = memberPath(place.path, name);
    if (typeof property === 'object') {
      if (typeof value === 'object') visit(value, property, { path }, dropped);
    } else if (!keepsOthers) {
      delete object[name];
      if (dropped.length < SCHEME_LIMITS.maxReportedFaults) dropped.push(path);
    }
  }
}
