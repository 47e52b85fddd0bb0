import { BASELINE_FEATURES, type Features, isAvailable } from './features.ts';
import { isArray, isObject, type Json, type JsonObject } from './json.ts';
import type { Release } from './releases.ts';
import type { Schema } from './schema.ts';

/**
 * A built-in shape has the fields of all releases, and stored objects are decoded with it. Requests and OpenAPI use the
 * served shape, which has the fields of one release. A gate that is off does not hide a field, as in Kubernetes.
 */

/** The properties of a shape in one release. */
interface Narrowed {
  readonly properties: Readonly<Record<string, Schema>>;
  /** The properties that the release lacks. */
  readonly missing: readonly (readonly [name: string, whole: Schema])[];
  /** The properties whose own shapes differ from the whole ones. */
  readonly changed: readonly (readonly [name: string, whole: Schema])[];
}

/** Keyed by the `properties` of a shape, which all places that use it share. */
const narrowings = new Map<Release, WeakMap<object, Narrowed>>();
const servedShapes = new Map<Release, WeakMap<Schema, Schema>>();

function remembered<K extends object, V>(all: Map<Release, WeakMap<K, V>>, release: Release): WeakMap<K, V> {
  let known = all.get(release);
  if (known === undefined) all.set(release, (known = new WeakMap()));
  return known;
}

/** Returns a built-in shape as a release has it: always the same record, and the shape itself if nothing differs. */
export function servedShape(schema: Schema, { release }: Pick<Features, 'release'> = BASELINE_FEATURES): Schema {
  const known = remembered(servedShapes, release);
  let served = known.get(schema);
  if (served === undefined) known.set(schema, (served = narrowShape(schema, release)));
  return served;
}

function narrowShape(schema: Schema, release: Release): Schema {
  const parts: { -readonly [Name in keyof Schema]: Schema[Name] } = { ...schema.whereServed };
  if (schema.later !== undefined) {
    const { since, ...settings } = schema.later;
    if (isAvailable({ release, disabledGates: [] }, { since })) Object.assign(parts, settings);
  }
  for (const part of ['items', 'additionalProperties', 'definition'] as const) {
    const whole = schema[part];
    if (typeof whole !== 'object') continue;
    const served = narrowShape(whole, release);
    if (served !== whole) parts[part] = served;
  }
  if (schema.properties !== undefined) {
    const { properties } = narrowProperties(schema.properties, release);
    if (properties !== schema.properties) {
      parts.properties = properties;
      const required = (parts.required ?? schema.required)?.filter((name) => name in properties) ?? [];
      const { required: _, ...rest } = schema;
      return { ...rest, ...parts, ...(required.length > 0 && { required }) };
    }
  }
  return Object.keys(parts).length === 0 ? schema : { ...schema, ...parts };
}

function narrowProperties(whole: Readonly<Record<string, Schema>>, release: Release): Narrowed {
  const known = remembered(narrowings, release);
  const found = known.get(whole);
  if (found !== undefined) return found;
  const properties: Record<string, Schema> = {};
  const missing: [string, Schema][] = [];
  const changed: [string, Schema][] = [];
  for (const [name, property] of Object.entries(whole)) {
    if (!isAvailable({ release, disabledGates: [] }, property)) missing.push([name, property]);
    else if ((properties[name] = narrowShape(property, release)) !== property) changed.push([name, property]);
  }
  const narrowed = { properties: missing.length + changed.length === 0 ? whole : properties, missing, changed };
  known.set(whole, narrowed);
  return narrowed;
}

/** One occurrence of a field that the served release lacks. */
export interface UnservedField {
  readonly parent: JsonObject;
  readonly name: string;
  /** The field carries no information: the releases that have it write this value when it is unset. */
  readonly isUnset: boolean;
}

/** Returns the fields of an object that a release lacks. It visits only the parts that can have one. */
export function unservedFields(
  object: JsonObject,
  schema: Schema,
  { release }: Pick<Features, 'release'> = BASELINE_FEATURES,
): readonly UnservedField[] {
  const found: UnservedField[] = [];
  collect(object, schema, release, found);
  return found;
}

function collect(value: Json | undefined, schema: Schema, release: Release, found: UnservedField[]): void {
  const { items, properties, additionalProperties: values } = schema;
  if (isArray(value) && items !== undefined) for (const item of value) collect(item, items, release, found);
  if (!isObject(value)) return;
  if (typeof values === 'object') for (const inner of Object.values(value)) collect(inner, values, release, found);
  if (properties === undefined) return;
  const { missing, changed } = narrowProperties(properties, release);
  for (const [name, property] of changed) collect(value[name], property, release, found);
  for (const [name, { whereServed }] of missing) {
    const inner = value[name];
    if (inner !== undefined)
      found.push({ parent: value, name, isUnset: whereServed?.unset !== undefined && isZero(inner) });
  }
}

const isZero = (value: Json | undefined): boolean => (isObject(value) ? Object.values(value).every(isZero) : !value);

/** Reports whether an object has a value in a field that a release lacks. */
export const usesUnservedFields = (object: JsonObject, schema: Schema, features?: Features): boolean =>
  unservedFields(object, schema, features).some(({ isUnset }) => !isUnset);

/**
 * Returns a kind with the shape that a write must have. An object that a server of another release has stored keeps its
 * fields, and can be updated with them.
 */
export function writableKind<K extends { readonly schema: Schema; readonly builtIn: boolean }>(
  kind: K,
  features: Features | undefined,
  stored?: JsonObject,
): K {
  const schema = kind.builtIn ? servedShape(kind.schema, features) : kind.schema;
  if (schema === kind.schema || (stored !== undefined && usesUnservedFields(stored, kind.schema, features)))
    return kind;
  return { ...kind, schema };
}
