import type { Json, JsonObject } from './json-value.ts';
import type { ObjectMeta } from './meta-v1.ts';

// Defined in a separate file, because the shapes that ObjectMeta is derived from also need them.
export type { Json, JsonObject };

/**
 * A decoded API object of any kind, with typed metadata. A built-in object can be cast to the type of its kind
 * (`object as Namespace`); the content of a custom resource is described only by its schema.
 */
export type KubeObject = JsonObject & { apiVersion?: string; kind?: string; metadata?: ObjectMeta };

export const isObject = (value: Json | undefined): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
export const isArray = (value: Json | undefined): value is Json[] => Array.isArray(value);
export const isString = (value: Json | undefined): value is string => typeof value === 'string';

/** The type of a value as the messages of Go's JSON decoder name it. */
export function jsonTypeOf(value: Json): string {
  if (value === null) return 'null';
  if (isArray(value)) return 'array';
  if (typeof value === 'bigint') return 'number';
  return typeof value === 'boolean' ? 'bool' : typeof value;
}

/**
 * Returns an object's own property. Use it for every name that a client chooses: `constructor` and `__proto__` of an
 * empty object are undefined.
 */
export const ownOf = <T>(object: { readonly [name: string]: T }, name: string): T | undefined =>
  Object.hasOwn(object, name) ? object[name] : undefined;

/** Sets an object's own property. Plain assignment to `__proto__` would replace the prototype instead. */
export function setOwn<T>(object: { [name: string]: T }, name: string, value: T): void {
  if (name === '__proto__') {
    Object.defineProperty(object, name, { value, enumerable: true, configurable: true, writable: true });
  } else object[name] = value;
}

/** Object.assign for objects whose names a client chooses. */
export function assignOwn(target: JsonObject, source: JsonObject): void {
  for (const [name, value] of Object.entries(source)) setOwn(target, name, value);
}

/** The value at a path of property names, undefined as soon as one is missing. */
export function at(value: Json | undefined, ...path: readonly string[]): Json | undefined {
  let current = value;
  for (const name of path) {
    if (!isObject(current)) return undefined;
    current = ownOf(current, name);
  }
  return current;
}

/** Returns the string at a path, or '' if it is missing or not a string. */
export function textAt(value: Json | undefined, ...path: readonly string[]): string {
  const found = at(value, ...path);
  return typeof found === 'string' ? found : '';
}
