import { integerMismatch } from './decode-typed.ts';
import { isObject, type Json, type JsonObject, ownOf, setOwn } from './json.ts';
import { memberPath, type Source, sourceValue } from './json-source.ts';
import { SCHEME_LIMITS } from './limits.ts';
import { type Schema, shapeOf } from './schema.ts';

/** The parts of decoding a built-in kind that depend on how the JSON was written. Source: sigs.k8s.io/json. */

/**
 * Returns the value of a body that repeats names. As in Go, a repeated object is merged into the earlier one. Unknown
 * fields are dropped, and are added to `faults` together with the repeated names, in the order of the body.
 */
export function mergeDuplicates(root: Source, shape: Schema, faults: string[]): Json {
  const found: string[] = [];
  const report = (what: string, path: string): void => {
    if (found.length < SCHEME_LIMITS.maxReportedFaults) found.push(`${what} field "${path}"`);
  };
  const walk = (source: Source, schema: Schema, path: string, earlier: Json | undefined): Json => {
    const { items, properties, additionalProperties } = shapeOf(schema);
    if (source.type === 'array' && items !== undefined) {
      const before = Array.isArray(earlier) ? earlier : [];
      return source.items.map((item, i) => walk(item, items, `${path}[${i}]`, before[i]));
    }
    if (source.type !== 'object' || (properties ?? additionalProperties) === undefined) {
      // Null leaves a non-pointer value unchanged.
      return sourceValue(source) ?? (schema.proto?.always === true ? (earlier ?? null) : null);
    }
    const object: JsonObject = isObject(earlier) ? earlier : {};
    const counts = new Map<string, number>();
    for (const [name, inner] of source.members) {
      const member = memberOf(schema, name);
      const at = memberPath(path, name);
      counts.set(name, (counts.get(name) ?? 0) + 1);
      if (counts.get(name) === (member === undefined ? 1 : 2))
        report(member === undefined ? 'unknown' : 'duplicate', at);
      if (member !== undefined) setOwn(object, name, walk(inner, member, at, properties && ownOf(object, name)));
    }
    return object;
  };
  const value = walk(root, shape, '', undefined);
  faults.push(...new Set(found));
  return value;
}

/** The location of a value: the schema, the innermost named shape and the path, as Go's messages name them. */
export interface SchemaPlace {
  readonly schema: Schema;
  readonly owner: string;
  readonly path: string;
}

export const rootPlace = (schema: Schema): SchemaPlace => ({ schema, owner: schema.name ?? '', path: '' });

/** Returns the place of a member or item; undefined when the schema has none. */
export function placeBelow({ schema, owner, path }: SchemaPlace, name: string): SchemaPlace | undefined {
  const shape = shapeOf(schema);
  const inner = shape.items ?? memberOf(schema, name);
  if (inner === undefined) return undefined;
  if (shape.properties === undefined) return { schema: inner, owner, path };
  return { schema: inner, owner: shape.name ?? owner, path: memberPath(path, name) };
}

/** Go does not accept `1.0` or `1e2` as an integer. Errors: TypeMismatch. */
export function checkIntegers(source: Source, place: SchemaPlace | undefined): void {
  if (place === undefined) return;
  if (source.type === 'object')
    for (const [name, inner] of source.members) checkIntegers(inner, placeBelow(place, name));
  else if (source.type === 'array') for (const item of source.items) checkIntegers(item, placeBelow(place, ''));
  else if (/^-?\d+[.eE]/.test(source.text)) {
    const { type, format = 'int64' } = shapeOf(place.schema);
    if (type === 'integer') throw integerMismatch(source.text, place, format);
    if (format === 'int-or-string') throw integerMismatch(source.text, place, 'int32');
  }
}

function memberOf(schema: Schema, name: string): Schema | undefined {
  const { properties, additionalProperties } = shapeOf(schema);
  if (properties !== undefined) return ownOf(properties, name);
  return typeof additionalProperties === 'object' ? additionalProperties : undefined;
}
