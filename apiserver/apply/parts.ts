import { isArray, isObject, type Json, type JsonObject, ownOf } from '../scheme/json.ts';
import { objectMeta } from '../scheme/meta-v1.ts';
import { type Schema, shapeOf } from '../scheme/schema.ts';
import { fieldElement, keyElement, type PathElement, valueElement } from './path-element.ts';

/**
 * How an object is divided among its managers: the fields of maps and structs, the items of lists with keys and of sets
 * are owned one by one, all else as a whole. Source: kube-openapi schemaconv, which derives the same from OpenAPI
 * documents.
 */
export type Form = 'map' | 'list' | 'whole';

/** The schema of undescribed parts: maps are owned by field, and everything else atomically. */
const UNKNOWN: Schema = Object.freeze({});
export const RAW_EXTENSION = 'io.k8s.apimachinery.pkg.runtime.RawExtension';

/**
 * Returns a value's form, or undefined for null and absent values, which take the form of the value they are compared
 * with.
 */
export function formOf(value: Json | undefined): Form | undefined {
  if (value === undefined || value === null) return undefined;
  return isArray(value) ? 'list' : isObject(value) ? 'map' : 'whole';
}

/** Returns the form that a schema prescribes, for cases without a value to infer it from. */
export function formBySchema(schema: Schema): Form {
  const { type, properties, additionalProperties } = shapeOf(schema);
  if (type === 'array') return 'list';
  return type === 'object' || properties !== undefined || additionalProperties !== undefined ? 'map' : 'whole';
}

/** Reports whether a map or list belongs to one manager as a whole. */
export function isAtomic(schema: Schema, form: Form): boolean {
  const shape = shapeOf(schema);
  if (form === 'map') return (schema.mapType ?? shape.mapType) === 'atomic' || shape.name === RAW_EXTENSION;
  return form === 'whole' || listKeys(shape) === undefined;
}

const SET: readonly string[] = [];

/** Returns the keys of a list's items: none for a set, and undefined for an atomic list. */
export function listKeys(schema: Schema): readonly string[] | undefined {
  const { listType, listMapKeys, patchStrategy, patchMergeKey } = shapeOf(schema);
  if (listType === 'map') return listMapKeys ?? SET;
  if (listType === 'set') return SET;
  if (listType === 'atomic' || patchStrategy?.startsWith('merge') !== true) return undefined;
  return patchMergeKey === undefined ? SET : [patchMergeKey];
}

/** The fields of every embedded resource, whatever its schema says about them. */
const OF_RESOURCES: Readonly<Record<string, Schema>> = {
  apiVersion: { type: 'string' },
  kind: { type: 'string' },
  metadata: objectMeta,
};

function namedSchema({ properties, embeddedResource }: Schema, name: string): Schema | undefined {
  return (embeddedResource ? ownOf(OF_RESOURCES, name) : undefined) ?? (properties && ownOf(properties, name));
}

/** Returns true for a field that the schema names, as opposed to a key of a map. */
export function isNamed(schema: Schema, name: string): boolean {
  return namedSchema(shapeOf(schema), name) !== undefined;
}

/** Returns the path element of a field. The keys of maps are data, and would only displace other cached elements. */
export const elementOfField = (schema: Schema, name: string): PathElement =>
  isNamed(schema, name) ? fieldElement(name) : `f:${name}`;

/** Returns the schema of a field or of a map's value, or undefined if there may be no such field. */
export function fieldSchema(schema: Schema, name: string): Schema | undefined {
  const shape = shapeOf(schema);
  const named = namedSchema(shape, name);
  if (named !== undefined) return named;
  const { properties, additionalProperties, preserveUnknownFields } = shape;
  if (typeof additionalProperties === 'object') return additionalProperties;
  const isOpen =
    additionalProperties === true || preserveUnknownFields === true || Object.keys(properties ?? {}).length === 0;
  return isOpen && additionalProperties !== false ? UNKNOWN : undefined;
}

export const itemSchema = (schema: Schema): Schema => shapeOf(schema).items ?? UNKNOWN;

/** Thrown for a list item that cannot be identified. */
export class ItemError extends Error {
  override readonly name = 'ItemError';
}

/** Returns the path element of an item in a set or in a list with keys. Errors: ItemError. */
export function itemElement(schema: Schema, keys: readonly string[], item: Json): PathElement {
  return keys.length === 0 ? setElement(item) : keyedElement(itemSchema(schema), keys, item);
}

function setElement(item: Json): PathElement {
  if (isObject(item)) throw new ItemError("associative list without keys has an element that's a map type");
  if (isArray(item)) throw new ItemError('not supported: associative list with lists as elements');
  if (item === null) throw new ItemError("associative list without keys has an element that's an explicit null");
  return valueElement(item);
}

function keyedElement(schema: Schema, keys: readonly string[], item: Json): PathElement {
  if (item === null) throw new ItemError('associative list with keys may not have a null element');
  if (!isObject(item)) throw new ItemError('associative list with keys may not have non-map elements');
  const found: [string, Json][] = [];
  for (const key of keys) {
    const { default: byDefault, unset } = ownOf(shapeOf(schema).properties ?? {}, key) ?? {};
    const given = ownOf(item, key);
    const value = given === undefined ? (byDefault ?? unset ?? undefined) : given;
    // An item that lacks this key is distinct from one that has it.
    if (value !== undefined) found.push([key, value]);
  }
  if (found.length === 0) {
    const names = keys.map((key) => JSON.stringify(key)).join(' ');
    throw new ItemError(
      `associative list with keys has an element that omits all key fields [${names}] (and doesn't have default values for any key fields)`,
    );
  }
  return keyElement(found);
}

/** Groups a list's items by their identity, in order. Errors: ItemError. */
export function itemsOf(schema: Schema, keys: readonly string[], list: Json | undefined): Map<PathElement, Json[]> {
  const items = new Map<PathElement, Json[]>();
  if (!isArray(list)) return items;
  for (const item of list) {
    const element = itemElement(schema, keys, item);
    const same = items.get(element);
    if (same === undefined) items.set(element, [item]);
    else same.push(item);
  }
  return items;
}

/** Reports whether the value is null, absent, or an empty map or list. */
export function isBare(value: Json | undefined): boolean {
  if (value === undefined || value === null) return true;
  if (isArray(value)) return value.length === 0;
  if (!isObject(value)) return false;
  for (const name in value) if ((value as JsonObject)[name] !== undefined) return false;
  return true;
}
