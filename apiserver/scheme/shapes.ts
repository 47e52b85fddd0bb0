import type { Json, JsonObject } from './json-value.ts';
import type { ProtoField, Schema } from './schema.ts';

/**
 * The language in which built-in shapes are written:
 * `shape(name, description, { replicas: int32(1, 'Desired number of Pods.') })`. The first argument of a field is its
 * protobuf number. TypeScript derives the type of the objects from the shape:
 * `type Deployment = Infer<typeof deployment>`.
 */

declare const value: unique symbol;

/** A shape whose objects have the type `T`. */
export interface Shape<T> extends Schema {
  /** Exists for the compiler only. */
  readonly [value]?: T;
}

/** The type of a shape's objects. */
export type Infer<S> = S extends Shape<infer T> ? T : never;

/** Whether a property is present in every decoded object, or only when it was set. */
export type Presence = 'always' | 'when-set';

/** One property of a shape. */
export interface Field<T = unknown, P extends Presence = Presence> {
  readonly schema: Schema;
  readonly required: boolean;
  /** Exists for the compiler only. */
  readonly [value]?: readonly [T, P];
}

type Fields = Readonly<Record<string, Field>>;
type ValueOf<F> = F extends Field<infer T, Presence> ? T : never;
type AlwaysThere<F extends Fields> = { [K in keyof F]: F[K] extends Field<unknown, 'always'> ? K : never }[keyof F];
type ObjectOf<F extends Fields> = { -readonly [K in AlwaysThere<F>]: ValueOf<F[K]> } & {
  -readonly [K in Exclude<keyof F, AlwaysThere<F>>]?: ValueOf<F[K]> | undefined;
};
type Flat<T> = { [K in keyof T]: T[K] };

/** Options of a field. */
export interface FieldOptions extends Pick<Schema, 'since' | 'until' | 'gate' | 'go' | 'later'> {
  /** Clients must set it (OpenAPI's `required`); Kubernetes' encoder always writes it. */
  readonly required?: boolean;
  /** Clients must set it, yet Kubernetes' encoder leaves it out when it is empty (`omitempty`). */
  readonly omitted?: boolean;
  /** Clients may leave it out, but Kubernetes' encoder always writes it (no `omitempty`). */
  readonly written?: boolean;
  /** Absent and zero are different things (a pointer in Kubernetes' types). */
  readonly optional?: boolean;
  /** A timestamp that is omitted when it is unset (`omitzero`). */
  readonly omitZero?: boolean;
  readonly default?: Json;
  /** The allowed values. For a list or map, they apply to its elements. */
  readonly enum?: readonly string[];
  readonly listType?: 'atomic' | 'set' | 'map';
  readonly listMapKeys?: readonly string[];
  readonly mapType?: 'atomic' | 'granular';
  /** Strategic merge of a list: by this key, or `true` for a list of plain values. */
  readonly merge?: string | true;
  /** Strategic merge keeps only the keys that the patch names (unions). */
  readonly retainKeys?: boolean;
  /** Strategic merge replaces the whole object. */
  readonly replaced?: boolean;
}

/** A field that some releases lack may always be absent. */
type OfSomeReleases = { readonly since: string } | { readonly until: string };
type Written<O> = O extends { readonly omitted: true } | OfSomeReleases
  ? false
  : O extends { readonly required: true } | { readonly written: true }
    ? true
    : false;
/** Strings and numbers are present when the encoder always writes them. */
type PlainPresence<O> = Written<O> extends true ? 'always' : 'when-set';
/** Structs are present unless they are pointers. */
type StructPresence<O> = O extends { readonly optional: true } | { readonly omitZero: true } | OfSomeReleases
  ? PlainPresence<O>
  : 'always';
/** A list or map that is always written is null when it is empty. */
type Collection<T, O> = Written<O> extends true ? T | null : T;

/** A pointer that is always written is null when it was not set. */
type Pointer<T, O> = O extends { readonly optional: true; readonly written: true } ? T | null : T;

/** The elements of lists and maps. */
export type Element =
  | 'string'
  | 'bytes'
  | 'string-list'
  | 'raw-json'
  | 'quantity'
  | 'int32'
  | 'int64'
  | 'bool'
  | 'time'
  | Schema;
type ElementValue<E> = E extends 'string' | 'bytes' | 'quantity' | 'time'
  ? string
  : E extends 'int32' | 'int64'
    ? number
    : E extends 'bool'
      ? boolean
      : E extends 'string-list'
        ? string[]
        : E extends 'raw-json'
          ? Json
          : E extends Shape<infer T>
            ? unknown extends T
              ? JsonObject
              : T
            : never;

interface ShapeOptions extends Pick<Schema, 'later'> {
  readonly kinds?: readonly KindName[];
  readonly mapType?: 'atomic';
}

/** A named object shape. */
export function shape<const F extends Fields>(
  name: string,
  description: string,
  fields: F,
  options: ShapeOptions = {},
): Shape<Flat<ObjectOf<F>>> {
  return objectSchema(name, description, fields, options);
}

/** Fields that other shapes embed with `inline`; typed as they are written. */
export const fields = <const F extends Fields>(of: F): F => of;

/**
 * The fields of a struct that Kubernetes embeds. In JSON they are among those of the embedding shape; in protobuf they
 * are in a separate message with this number.
 */
export function inline<const F extends Fields>(number: number, of: F): F {
  const entries = Object.entries(of).map(([name, field]) => {
    const proto = field.schema.proto as ProtoField;
    const schema = Object.freeze({ ...field.schema, proto: { ...proto, inside: [number, ...(proto.inside ?? [])] } });
    return [name, { ...field, schema }] as const;
  });
  return Object.fromEntries(entries) as unknown as F;
}

/** Fields of every kind. */
interface TypeMeta {
  apiVersion: string;
  kind: string;
}

export interface KindName {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
}

/** The shape of a kind. `N` has its name as literal types. */
export interface KindShape<T, N extends KindName = KindName> extends Shape<T> {
  readonly groupVersionKinds: readonly [N];
}

/** A kind: apiVersion, kind and then its fields. */
export function kind<const F extends Fields, const N extends KindName>(
  name: string,
  gvk: N,
  description: string,
  fields: F,
): KindShape<Flat<TypeMeta & ObjectOf<F>>, N> {
  return objectSchema(name, description, { ...TYPE_META, ...fields }, { kinds: [gvk] }) as KindShape<never, N>;
}

/** In protobuf, apiVersion and kind are in the envelope and not in the message, so they have no number. */
const TYPE_META: Fields = {
  apiVersion: {
    required: false,
    schema: {
      type: 'string',
      description: "API group and version of the object's schema, such as `apps/v1`, or `v1` for the core group.",
    },
  },
  kind: {
    required: false,
    schema: { type: 'string', description: 'Kind of the object, in CamelCase, such as Deployment. Immutable.' },
  },
};

function objectSchema(name: string, description: string, fields: Fields, options: ShapeOptions): Schema {
  const entries = Object.entries(fields);
  const required = entries.filter(([, field]) => field.required).map(([property]) => property);
  return Object.freeze({
    name,
    description,
    type: 'object',
    properties: Object.freeze(Object.fromEntries(entries.map(([property, field]) => [property, field.schema]))),
    ...(required.length > 0 ? { required } : {}),
    ...(options.kinds ? { groupVersionKinds: options.kinds } : {}),
    ...(options.mapType ? { mapType: options.mapType } : {}),
    ...(options.later ? { later: options.later } : {}),
  } satisfies Schema);
}

/** Strings, numbers and booleans. `zero`: Go's value for an unset field. */
const plain =
  <T extends Json>(type: ProtoField['type'], base: Schema, zero: T) =>
  <const O extends FieldOptions = Record<never, never>>(
    number: number,
    description: string,
    options?: O,
  ): Field<Pointer<T, O>, PlainPresence<O>> =>
    place(base, { number, type, ...(options?.optional ? {} : { always: true }) }, description, options, zero);

export const text = plain('string', { type: 'string' }, '' as string);
export const bool = plain('bool', { type: 'boolean' }, false as boolean);
export const int32 = plain('int32', { type: 'integer', format: 'int32' }, 0 as number);
export const int64 = plain('int64', { type: 'integer', format: 'int64' }, 0 as number);
export const double = plain('double', { type: 'number', format: 'double' }, 0 as number);

/** Structs of Kubernetes that are plain values in JSON: always written unless they are pointers. */
const struct =
  <T extends Json, Z extends Json>(type: ProtoField['type'], base: Schema, zero: Z) =>
  <const O extends FieldOptions = Record<never, never>>(
    number: number,
    description: string,
    options?: O,
  ): Field<StructPresence<O> extends 'always' ? T | Z : T, StructPresence<O>> =>
    place(base, { number, type, ...(options?.optional ? {} : { always: true }) }, description, options, zero, true);

/** The shape of a timestamp. */
export const TIME: Schema = {
  name: 'io.k8s.apimachinery.pkg.apis.meta.v1.Time',
  description: 'A timestamp in RFC 3339 format, with a precision of seconds.',
  type: 'string',
  format: 'date-time',
};
export const MICRO_TIME: Schema = {
  name: 'io.k8s.apimachinery.pkg.apis.meta.v1.MicroTime',
  description: 'A timestamp in RFC 3339 format, with a precision of microseconds.',
  type: 'string',
  format: 'date-time',
};
const INT_OR_STRING: Schema = {
  name: 'io.k8s.apimachinery.pkg.util.intstr.IntOrString',
  description: 'Either a 32-bit integer or a string, such as a port number or name, or a count or percentage.',
  format: 'int-or-string',
  oneOf: [{ type: 'integer' }, { type: 'string' }],
};
export const QUANTITY: Schema = {
  name: 'io.k8s.apimachinery.pkg.api.resource.Quantity',
  description:
    'A number with an optional decimal suffix (m, k, M, G), binary suffix (Ki, Mi, Gi) or exponent (e3), such ' +
    'as `500m` or `2Gi`.',
  oneOf: [{ type: 'string' }, { type: 'number' }],
};
const RAW_EXTENSION: Schema = {
  name: 'io.k8s.apimachinery.pkg.runtime.RawExtension',
  description: 'An embedded object of any kind, which is stored without being interpreted.',
  type: 'object',
};

/** Timestamps, in seconds or microseconds; null when unset. */
export const time = struct<string, null>('time', TIME, null);
export const microTime = struct<string, null>('micro-time', MICRO_TIME, null);
/** A number of seconds, such as `10s`. */
export const duration = struct<string, string>('duration', { type: 'string' }, '0s');
/** An integer or a string. */
export const intOrString = struct<number | string, number>('int-or-string', INT_OR_STRING, 0);
/** A decimal number with a suffix, in canonical form. */
export const quantity = struct<string, string>('quantity', QUANTITY, '0');
/** An object of any kind, kept as it is. */
export const rawExtension = struct<JsonObject, null>('raw-json', RAW_EXTENSION, null);

/** Bytes, base64 in JSON. */
export function bytes<const O extends FieldOptions = Record<never, never>>(
  number: number,
  description: string,
  options?: O,
): Field<Collection<string, O>, PlainPresence<O>> {
  return place(elementSchema('bytes'), { number, type: 'bytes' }, description, options, null);
}

/** Any JSON value, kept as it is; `of` names it. */
export function rawJson<const O extends FieldOptions = Record<never, never>>(
  number: number,
  of: Schema,
  description: string,
  options?: O,
): Field<Json, PlainPresence<O>> {
  return place(of, { number, type: 'raw-json' }, description, options, null);
}

/** An object of a fixed shape. */
export function message<T, const O extends FieldOptions = Record<never, never>>(
  number: number,
  of: Shape<T>,
  description: string,
  options?: O,
): Field<Pointer<unknown extends T ? JsonObject : T, O>, StructPresence<O>> {
  const proto: ProtoField = { number, type: 'message', ...(options?.optional ? {} : { always: true }) };
  return place(of, proto, description, options, {}, true);
}

/** A field whose wire form is one of JSONSchemaProps' unions. */
export function union(
  number: number,
  type: 'json-schema-or-bool' | 'json-schema-or-array',
  of: Schema,
  text: string,
): Field<Json, 'when-set'> {
  return place(of, { number, type }, text, {}, null);
}

/** A list of strings, numbers or objects. */
export function list<const E extends Element, const O extends FieldOptions = Record<never, never>>(
  number: number,
  of: E,
  description: string,
  options?: O,
): Field<Collection<ElementValue<E>[], O>, PlainPresence<O>> {
  const { enum: known, ...facts }: FieldOptions = options ?? {};
  const items = { ...elementSchema(of), ...(known === undefined ? {} : { enum: known }) };
  return place({ type: 'array', items }, { number, type: elementType(of), repeated: true }, description, facts, null);
}

/** An object with arbitrary keys. */
export function map<const E extends Element, const O extends FieldOptions = Record<never, never>>(
  number: number,
  of: E,
  description: string,
  options?: O,
): Field<Collection<{ [key: string]: ElementValue<E> }, O>, PlainPresence<O>> {
  // A map entry is a message of its own: key = 1, value = 2.
  const { enum: known, ...facts }: FieldOptions = options ?? {};
  const value: Schema = {
    ...elementSchema(of),
    ...(known === undefined ? {} : { enum: known }),
    proto: { number: 2, type: elementType(of), always: true },
  };
  return place({ type: 'object', additionalProperties: value }, { number, type: 'map' }, description, facts, null);
}

/** A list kind: metadata and items. */
export function listKind(of: Schema, listMeta: Schema): Schema {
  const gvk = of.groupVersionKinds?.[0];
  const name = `${of.name}List`;
  return kind(
    name,
    { group: gvk?.group ?? '', version: gvk?.version ?? '', kind: `${gvk?.kind ?? ''}List` },
    `A list of ${gvk?.kind} objects.`,
    {
      metadata: message(
        1,
        listMeta,
        'Standard list metadata, such as the resource version and the token for the next page.',
      ),
      items: list(2, of, 'Objects in the list.', { required: true }),
    },
  );
}

function elementSchema(of: Element): Schema {
  switch (of) {
    case 'string':
      return { type: 'string' };
    case 'int32':
    case 'int64':
      return { type: 'integer', format: of };
    case 'bool':
      return { type: 'boolean' };
    case 'bytes':
      return { type: 'string', format: 'byte' };
    case 'string-list':
      return { type: 'array', items: { type: 'string' } };
    case 'quantity':
      return { ...QUANTITY, definition: QUANTITY, proto: { number: 0, type: 'quantity' } };
    case 'time':
      return { ...TIME, definition: TIME, proto: { number: 0, type: 'time' } };
    case 'raw-json':
      return {};
    default:
      return of.name === undefined ? of : { ...of, definition: of };
  }
}

function elementType(of: Element): ProtoField['type'] {
  if (typeof of === 'string') return of;
  if (of.proto !== undefined) return of.proto.type;
  return 'message';
}

/**
 * `zero`: the value when the field was not set; `isStruct`: Kubernetes' encoder writes it then, unless it is a pointer.
 */
function place<T, P extends Presence>(
  base: Schema,
  proto: ProtoField,
  description: string,
  options: FieldOptions = {},
  zero: Json = null,
  isStruct = false,
): Field<T, P> {
  const merge = options.merge;
  const isWritten =
    isStruct && !options.optional ? !options.omitZero : (options.required && !options.omitted) || options.written;
  const schema: { -readonly [Name in keyof Schema]: Schema[Name] } = { ...base };
  if (base.name !== undefined) schema.definition = base;
  schema.description = description;
  schema.proto = proto;
  if (isWritten || options.default !== undefined) {
    const filled: { unset?: Json; default?: Json } =
      (options.since ?? options.until) ? (schema.whereServed = {}) : schema;
    if (isWritten) filled.unset = options.optional ? null : zero;
    if (options.default !== undefined) filled.default = options.default;
  }
  if (options.enum) schema.enum = options.enum;
  if (options.listType) schema.listType = options.listType;
  if (options.listMapKeys) schema.listMapKeys = options.listMapKeys;
  if (options.mapType) schema.mapType = options.mapType;
  if (options.since) schema.since = options.since;
  if (options.until) schema.until = options.until;
  if (options.gate) schema.gate = options.gate;
  if (options.go) schema.go = options.go;
  if (options.later) schema.later = options.later;
  if (options.replaced) schema.patchStrategy = 'replace';
  else if (merge !== undefined) schema.patchStrategy = options.retainKeys ? 'merge,retainKeys' : 'merge';
  else if (options.retainKeys) schema.patchStrategy = 'retainKeys';
  if (typeof merge === 'string') schema.patchMergeKey = merge;
  return { schema: Object.freeze(schema), required: options.required ?? false };
}
