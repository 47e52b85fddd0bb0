import type { Json } from '../scheme/json.ts';
import { isAmong } from '../scheme/lists.ts';
import type { Schema } from '../scheme/schema.ts';
import { CEL_LIMITS } from './limits.ts';
import {
  BOOL,
  BYTES,
  DOUBLE,
  DURATION,
  DYN,
  type Field,
  INT,
  RESERVED_WORDS,
  STRING,
  TIMESTAMP,
  type Type,
} from './types.ts';

/**
 * Returns the type of the data that a schema describes, or undefined if its shape is unknown and expressions cannot
 * access it. With `isResource`, the type includes apiVersion, kind and the names in metadata. Source: apiserver
 * pkg/cel/common/schemas.go.
 */
export function typeOfSchema(schema: Schema, isResource = false): Type | undefined {
  const type = shapeOf(schema, isResource);
  return type === undefined ? undefined : asSelf(type);
}

/**
 * Returns the type of the objects of a kind, whose schema has apiVersion, kind and metadata. Messages name its parts
 * `Pod.spec`.
 */
export const typeOfKind = (schema: Schema, kind: string): Type => named(shapeOf(schema) ?? DYN, kind);

/** Returns the type of `self` for a rule on this node. Object names are relative to it. */
export function asSelf(type: Type): Type {
  objects = (objects + 1) % Number.MAX_SAFE_INTEGER;
  return named(type, `selfType${objects}`);
}

let objects = 0;

/** Objects of two places are of two types, however alike they are: each is named by its place. */
function named(type: Type, name: string): Type {
  if (type.kind === 'list') return { ...type, element: named(type.element ?? DYN, `${name}.@idx`) };
  if (type.kind === 'map') return { ...type, value: named(type.value ?? DYN, `${name}.@elem`) };
  if (type.kind !== 'object') return type;
  const fields = [...(type.fields ?? [])].map(
    ([key, field]) => [key, { ...field, type: named(field.type, `${name}.${key}`) }] as const,
  );
  return { ...type, name, fields: new Map(fields) };
}

/**
 * Returns why data does not fit the type of its schema, as it may not after the schema has changed. Source: apiserver
 * pkg/cel/common/valuesunstructured.go.
 */
export function mismatchOf(json: Json, { kind, isNullable }: Type): string | undefined {
  if (json === null) return isNullable ? undefined : 'got null for schema with nullable=false';
  const found = goJsonType(json);
  const unless = (fits: boolean, wanted: string) => (fits ? undefined : `expected ${wanted}, got ${found}`);
  switch (kind) {
    case 'dyn':
      return found === 'string' || found === 'int64'
        ? undefined
        : 'expected XIntOrString value to be either a string or integer';
    case 'object':
    case 'map':
      return found.startsWith('map') ? undefined : 'expected a map for the provided schema with type=object';
    case 'list':
      return Array.isArray(json) ? undefined : 'expected an array for the provided schema with type=array';
    case 'bool':
      return unless(found === 'bool', 'bool');
    case 'int':
      return unless(found === 'int64', 'int');
    case 'double':
      return unless(found === 'int64' || found === 'float64', 'float');
    default:
      return unless(found === 'string', 'string');
  }
}

function goJsonType(json: Json): string {
  if (typeof json === 'string') return 'string';
  if (typeof json === 'boolean') return 'bool';
  if (typeof json === 'object') return Array.isArray(json) ? '[]interface {}' : 'map[string]interface {}';
  return typeof json === 'bigint' || Number.isInteger(json) ? 'int64' : 'float64';
}

function shapeOf(schema: Schema, isResource = false): Type | undefined {
  const type = nonNullShapeOf(schema, isResource);
  return type !== undefined && schema.nullable ? { ...type, isNullable: true } : type;
}

function nonNullShapeOf(schema: Schema, isResource: boolean): Type | undefined {
  if (isIntOrString(schema)) return { ...DYN, minBytes: 1, maxSize: textSize(schema) };
  // A recursive schema is infinite.
  if (schema.lazy !== undefined) return DYN;
  const type = isResource ? 'object' : schema.type;
  switch (type) {
    case 'array':
      return listType(schema);
    case 'object':
      return isObject(schema.additionalProperties) && !isResource
        ? mapType(schema, schema.additionalProperties)
        : objectType(isResource ? withResourceFields(schema) : schema);
    case 'string':
      return textType(schema);
    case 'boolean':
      return { ...BOOL, minBytes: 4 };
    case 'number':
      return { ...DOUBLE, minBytes: 1 };
    case 'integer':
      return { ...INT, minBytes: 1 };
    default:
      return undefined;
  }
}

/** Built-in shapes mark it with their format, CRDs with a dedicated field. */
const isIntOrString = ({ intOrString, type, format }: Schema): boolean =>
  intOrString === true || (type === undefined && format === 'int-or-string');

const isObject = (schema: Schema | boolean | undefined): schema is Schema => typeof schema === 'object';

function listType({ items, maxItems, listType: order, listMapKeys }: Schema): Type | undefined {
  const element = items === undefined ? undefined : shapeOf(items, items.embeddedResource === true);
  if (element === undefined) return undefined;
  const most = Math.floor((CEL_LIMITS.requestBytes - 2) / ((element.minBytes ?? 0) + 1));
  return {
    kind: 'list',
    element,
    minBytes: 2,
    maxSize: Math.max(0, maxItems ?? most),
    ...(order === 'set' || order === 'map' ? { listType: order } : {}),
    ...(listMapKeys === undefined ? {} : { mapKeys: listMapKeys }),
  };
}

function mapType({ maxProperties }: Schema, values: Schema): Type | undefined {
  const value = shapeOf(values, values.embeddedResource === true);
  if (value === undefined) return undefined;
  const most = Math.floor((CEL_LIMITS.requestBytes - 2) / ((value.minBytes ?? 0) + 6));
  return { kind: 'map', key: STRING, value, minBytes: 2, maxSize: Math.max(0, maxProperties ?? most) };
}

function objectType({ properties = {}, required = [] }: Schema): Type {
  const fields = new Map<string, Field>();
  const untyped = new Map<string, Field>();
  let minBytes = 2;
  for (const [name, schema] of Object.entries(properties)) {
    const type = shapeOf(schema, schema.embeddedResource === true);
    const key = escapedName(name);
    if (key !== undefined) (type === undefined ? untyped : fields).set(key, { name, type: type ?? DYN });
    if (type === undefined) continue;
    if (isAmong(required, name) && schema.default === undefined)
      minBytes += Buffer.byteLength(name) + (type.minBytes ?? 0) + 4;
  }
  return { kind: 'object', fields, minBytes, ...(untyped.size > 0 && { untyped: { fields: untyped } }) };
}

const TEXT: Schema = { type: 'string' };

const MAX_NAME_CHARS = 253;

/** Names are limited by their validation, or by the schema. Source: apiextensions-apiserver WithTypeAndObjectMeta (1.37). */
function withResourceFields(schema: Schema): Schema {
  const { apiVersion, kind, metadata: declared } = schema.properties ?? {};
  const names = declared?.properties ?? {};
  // A schema that declares all of them also shows its other fields of metadata.
  if ([apiVersion, kind, names['name'], names['generateName']].every((one) => one?.type === 'string')) return schema;
  const nameOf = (field: string, most: number): Schema => ({
    ...TEXT,
    maxLength: Math.min(names[field]?.maxLength ?? most, most),
  });
  const metadata: Schema = {
    type: 'object',
    properties: { name: nameOf('name', MAX_NAME_CHARS), generateName: nameOf('generateName', MAX_NAME_CHARS - 1) },
  };
  return { ...schema, type: 'object', properties: { ...schema.properties, apiVersion: TEXT, kind: TEXT, metadata } };
}

function textType(schema: Schema): Type {
  switch (schema.format) {
    case 'byte':
      return { ...BYTES, minBytes: 2, maxSize: Math.max(0, schema.maxLength ?? CEL_LIMITS.requestBytes - 2) };
    case 'duration':
      return { ...DURATION, minBytes: 3, maxSize: 32 };
    case 'date':
      return { ...TIMESTAMP, minBytes: 12, maxSize: 12 };
    case 'date-time':
      return { ...TIMESTAMP, minBytes: 21, maxSize: 32 };
    default:
      return { ...STRING, minBytes: 2, maxSize: textSize(schema) };
  }
}

/** Returns the size in bytes. A character may take four. */
function textSize({ maxLength, enum: values, intOrString }: Schema): number {
  if (maxLength !== undefined) return 4 * Math.max(0, maxLength);
  if (intOrString === true || values === undefined || values.length === 0) return CEL_LIMITS.requestBytes - 2;
  return Math.max(0, ...values.map((value) => (typeof value === 'string' ? Buffer.byteLength(value) : 0)));
}

const ESCAPES: Readonly<Record<string, string>> = {
  __: '__underscores__',
  '.': '__dot__',
  '-': '__dash__',
  '/': '__slash__',
};

/**
 * Escapes a property name for expressions. Returns undefined if that is impossible. Source: apiserver
 * pkg/cel/escaping.go.
 */
export function escapedName(name: string): string | undefined {
  if (RESERVED_WORDS.has(name)) return `__${name}__`;
  if (!/^[A-Za-z_./-][A-Za-z0-9_./-]*$/.test(name)) return undefined;
  return name.replace(/__|[./-]/g, (part) => ESCAPES[part] ?? part);
}
