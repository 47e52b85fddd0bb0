import { tooLarge } from '../errors.ts';
import { copyNotes } from './empty-lists.ts';
import { writeJson } from './exact-json.ts';
import { isArray, isObject, type Json, type JsonObject, ownOf, setOwn } from './json.ts';
import { SCHEME_LIMITS } from './limits.ts';
import { type Schema, shapeOf } from './schema.ts';
import { countWork } from './work.ts';

/**
 * Fills absent properties that have a `default`, in place, from the outside in (a default object gets its own
 * defaults). A null that may not be null counts as absent when there is a default. Source: apiextensions
 * pkg/apiserver/schema/defaulting. Errors: ApiError 413 if the defaults add too much.
 */
export function applyDefaults(value: Json, schema: Schema): void {
  fill(value, schema, { addedCharacters: 0 });
}

/** Counts the characters that defaults have added: a large default in each item of a long list would exhaust memory. */
interface Growth {
  addedCharacters: number;
}

const defaultSizes = new WeakMap<Schema, number>();

function defaultOf(schema: Schema, growth: Growth): Json {
  const value = schema.default ?? null;
  let size = defaultSizes.get(schema);
  if (size === undefined) defaultSizes.set(schema, (size = writeJson(value).length));
  countWork(12 + (size >> 2));
  growth.addedCharacters += size + PROPERTY_CHARACTERS;
  if (growth.addedCharacters > SCHEME_LIMITS.maxDefaultedCharacters)
    throw tooLarge(`the defaults of the schema add more than ${SCHEME_LIMITS.maxDefaultedCharacters} characters`);
  return copyJson(value);
}

/** An allowance for the name of each property that is added. */
const PROPERTY_CHARACTERS = 16;

function fill(value: Json, lazy: Schema, growth: Growth): void {
  if (!hasDefaults(lazy)) return;
  const schema = shapeOf(lazy);
  if (isArray(value)) {
    const items = schema.items;
    if (items === undefined) return;
    for (let i = 0; i < value.length; i++) {
      if (value[i] === null && !mayBeNull(items) && items.default !== undefined) value[i] = defaultOf(items, growth);
      fill(value[i] as Json, items, growth);
    }
  } else if (isObject(value)) defaultProperties(value, schema, growth);
}

/** Whether a shape has a default, in itself or below. */
function hasDefaults(schema: Schema): boolean {
  // Only lazy shapes contain themselves.
  if (schema.lazy !== undefined) return reachesDefault(schema);
  if (schema.default !== undefined) return !isOmittedZero(schema);
  let known = withDefaults.get(schema);
  if (known === undefined) {
    const { items, additionalProperties } = schema;
    known =
      defaultedProperties(schema).length > 0 ||
      (items !== undefined && hasDefaults(items)) ||
      (typeof additionalProperties === 'object' && hasDefaults(additionalProperties));
    withDefaults.set(schema, known);
  }
  return known;
}
const withDefaults = new WeakMap<Schema, boolean>();

/** Like `hasDefaults`, for a shape that contains itself. */
function reachesDefault(lazy: Schema): boolean {
  let known = withDefaults.get(lazy);
  if (known !== undefined) return known;
  const reached = new Set([lazy]);
  for (const schema of reached) {
    const { properties = {}, items, additionalProperties } = shapeOf(schema);
    for (const inner of [...Object.values(properties), items, additionalProperties])
      if (typeof inner === 'object') reached.add(inner);
  }
  known = [...reached].some((schema) => schema.default !== undefined && !isOmittedZero(schema));
  withDefaults.set(lazy, known);
  return known;
}

/** A built-in field that is not a pointer and defaults to its zero value is left out, like every zero (omitempty). */
const isOmittedZero = ({ proto, default: value }: Schema): boolean => proto?.always === true && !value;

/** The properties that can get a default, in themselves or below: few of those that a shape has. */
function defaultedProperties(schema: Schema): readonly (readonly [string, Schema])[] {
  let known = defaulted.get(schema);
  if (known === undefined) {
    known = Object.entries(schema.properties ?? {}).filter(([, property]) => hasDefaults(property));
    defaulted.set(schema, known);
  }
  return known;
}
const defaulted = new WeakMap<Schema, readonly (readonly [string, Schema])[]>();

/** Returns a deep copy. */
export function copyJson<T extends Json>(value: T): T {
  if (typeof value !== 'object' || value === null) return value;
  if (isArray(value)) return value.map((item) => copyJson(item)) as T;
  const copy: JsonObject = {};
  for (const name in value) {
    const inner = value[name] as Json;
    setOwn(copy, name, typeof inner === 'object' ? copyJson(inner) : inner);
  }
  copyNotes(value, copy);
  return copy as T;
}

function defaultProperties(object: JsonObject, schema: Schema, growth: Growth): void {
  if (schema.properties !== undefined) {
    for (const [name, property] of propertiesToFill(object, schema)) {
      const value = ownOf(object, name);
      if (property.default !== undefined && (value === undefined || (value === null && !mayBeNull(property)))) {
        setOwn(object, name, defaultOf(property, growth));
      }
      const now = ownOf(object, name);
      if (typeof now === 'object' && now !== null) fill(now, property, growth);
    }
  }
  const additional = schema.additionalProperties;
  if (typeof additional !== 'object') return;
  for (const name of Object.keys(object)) {
    if (schema.properties !== undefined && Object.hasOwn(schema.properties, name)) continue;
    if (object[name] === null && !mayBeNull(additional) && additional.default !== undefined) {
      object[name] = defaultOf(additional, growth);
    }
    fill(object[name] as Json, additional, growth);
  }
}

/** Of many properties with defaults further down, only those that the object has are visited. */
function propertiesToFill(object: JsonObject, schema: Schema): readonly (readonly [string, Schema])[] {
  const all = defaultedProperties(schema);
  if (all.length <= FEW_PROPERTIES) return all;
  let own = withOwnDefault.get(schema);
  if (own === undefined) withOwnDefault.set(schema, (own = all.filter(([, one]) => one.default !== undefined)));
  const present = Object.keys(object).flatMap((name) => {
    const property = ownOf(schema.properties ?? {}, name);
    return property === undefined || property.default !== undefined ? [] : [[name, property] as const];
  });
  return own.concat(present);
}
const withOwnDefault = new WeakMap<Schema, readonly (readonly [string, Schema])[]>();
const FEW_PROPERTIES = 16;

const mayBeNull = (schema: Schema): boolean => shapeOf(schema).nullable === true;

/**
 * Drops, in place, null properties that are not nullable and have no default. Nulls in lists are kept, because dropping
 * them would shift the other items. Source: apiextensions PruneNonNullableNullsWithoutDefaults, run before defaults are
 * applied.
 */
export function dropNulls(value: Json, lazy: Schema, only?: 'untyped'): void {
  const schema = shapeOf(lazy);
  if (isArray(value)) {
    if (schema.items !== undefined) for (const item of value) dropNulls(item, schema.items, only);
    return;
  }
  if (!isObject(value)) return;
  const additional = typeof schema.additionalProperties === 'object' ? schema.additionalProperties : undefined;
  for (const name in value) {
    const inner = value[name];
    if (typeof inner !== 'object') continue;
    const known = schema.properties !== undefined && Object.hasOwn(schema.properties, name);
    const property = known ? schema.properties?.[name] : additional;
    if (property === undefined) continue;
    if (inner !== null) dropNulls(inner, property, only);
    else if (only === 'untyped' && (property.type !== undefined || property.intOrString)) continue;
    else if (!mayBeNull(property) && property.default === undefined) delete value[name];
  }
}
