import type { Availability } from './features.ts';
import type { Json, JsonObject } from './json-value.ts';
import type { Release } from './releases.ts';

/**
 * The one description of a shape: a structural OpenAPI v3 schema (exactly the fields a CRD may use) plus, for built-in
 * kinds, the facts of the protobuf encoding. Decoding, pruning, defaulting, validation, protobuf, OpenAPI documents,
 * strategic merge and `kubectl explain` all walk this record. Frozen once built; a definition may be shared by many
 * kinds and may be recursive (through `lazy`). Writes drop a property of a built-in shape that is not available, unless
 * the stored object uses the feature.
 */
export interface Schema extends Availability {
  /**
   * The definition's name (`io.k8s.api.core.v1.ConfigMap`) when it stands on its own in OpenAPI documents; referred to
   * by $ref there.
   */
  readonly name?: string;
  readonly description?: string;
  readonly type?: 'object' | 'array' | 'string' | 'integer' | 'number' | 'boolean';
  /** int32, int64, byte, date-time, int-or-string, double … */
  readonly format?: string;
  readonly title?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly items?: Schema;
  readonly additionalProperties?: Schema | boolean;
  readonly enum?: readonly Json[];
  readonly default?: Json;
  readonly nullable?: boolean;
  readonly pattern?: string;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly exclusiveMinimum?: boolean;
  readonly exclusiveMaximum?: boolean;
  readonly multipleOf?: number;
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly uniqueItems?: boolean;
  readonly minProperties?: number;
  readonly maxProperties?: number;
  readonly allOf?: readonly Schema[];
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
  readonly not?: Schema;

  // x-kubernetes-*
  readonly preserveUnknownFields?: boolean;
  readonly embeddedResource?: boolean;
  readonly intOrString?: boolean;
  readonly listType?: 'atomic' | 'set' | 'map';
  readonly listMapKeys?: readonly string[];
  readonly mapType?: 'atomic' | 'granular';
  readonly patchStrategy?: string;
  readonly patchMergeKey?: string;
  /** x-kubernetes-group-version-kind, on the definitions of kinds. */
  readonly groupVersionKinds?: readonly { readonly group: string; readonly version: string; readonly kind: string }[];

  /** x-kubernetes-selectable-fields, on the published definitions of custom kinds. */
  readonly selectableFields?: readonly string[];
  /** On the root of a custom kind whose CRD sets spec.preserveUnknownFields: nothing is pruned at any depth. */
  readonly keepsAllFields?: boolean;
  /** On the root of a custom kind: returns its schema for OpenAPI documents, with all keywords that the CRD has. */
  readonly published?: (dialect: 'v2' | 'v3') => JsonObject;

  /**
   * Resolves the shape later, for recursion (JSONSchemaProps). Settings of the property (`description`, `proto`, patch
   * strategy …) may accompany it; `shapeOf` returns those of the shape.
   */
  readonly lazy?: () => Schema;
  /**
   * On a property that uses a named shape: that shape as it was defined. The property holds a copy of its fields, with
   * its own description, default and patch strategy.
   */
  readonly definition?: Schema;

  /** The protobuf encoding of the value. Absent in the schemas of CRDs, which have none. */
  readonly proto?: ProtoField;
  /**
   * On a property of a built-in shape: its value when it is unset, because Kubernetes' encoder always writes the
   * property (a non-pointer struct, a field without `omitempty`). If absent, the property is omitted. `{}` of a message
   * is completed by the message's own properties.
   */
  readonly unset?: Json;
  /** Replaces `unset` and `default` on a property with `since` or `until`. Only the releases that have it fill it in. */
  readonly whereServed?: Pick<Schema, 'unset' | 'default'>;
  /** Settings of a built-in shape or property that replace the others in later releases. */
  readonly later?: { readonly since: Release } & Pick<Schema, 'name' | 'enum' | 'required'>;
  readonly go?: GoField;
}

/** How a field of kube-apiserver's internal type, which its messages print, differs from the property. */
export interface GoField {
  readonly name?: string;
  /** It follows this property of the same shape. */
  readonly after?: string;
  /** It is among the first fields of this property of the same shape. */
  readonly within?: string;
  readonly isOmitted?: boolean;
}

/**
 * The protobuf encoding of one property. Only on `properties` entries: the number belongs to the property, not to the
 * shape.
 */
export interface ProtoField {
  readonly number: number;
  /**
   * message: `schema` itself (properties carry numbers); map: map<string, V> from additionalProperties; the rest as
   * named. time/micro-time: Timestamp{seconds=1,nanos=2}; raw-json: a message with `raw` bytes =1 holding JSON
   * (RawExtension, JSON, FieldsV1); int-or-string: {type=1,intVal=2,strVal=3}; quantity: {string=1}; duration:
   * {duration=1 (ns)}; string-list: {items=1} (verbs in extra …).
   */
  readonly type:
    | 'string'
    | 'bytes'
    | 'bool'
    | 'int32'
    | 'int64'
    | 'double'
    | 'message'
    | 'map'
    | 'time'
    | 'micro-time'
    | 'raw-json'
    | 'int-or-string'
    | 'quantity'
    | 'duration'
    | 'string-list'
    | 'json-schema-or-bool'
    | 'json-schema-or-array'
    | 'json-schema-or-strings';
  readonly repeated?: boolean;
  /**
   * The numbers of the embedded structs, outermost first, that contain the field in protobuf although JSON has it here.
   */
  readonly inside?: readonly number[];
  /**
   * Not a pointer in Kubernetes' own types, so absent equals the zero value: it is written even when zero, and a zero
   * value that is read is dropped (unless the property is required).
   */
  readonly always?: boolean;
}

/** The schema itself, or the one that a lazy schema refers to. */
export function shapeOf(schema: Schema): Schema {
  return schema.lazy === undefined ? schema : schema.lazy();
}

const tables = new WeakMap<Schema, ReadonlyMap<string, Schema>>();

/** Returns the properties of a shape as a Map, in which names that a client chose are looked up safely and quickly. */
export function propertiesOf(schema: Schema): ReadonlyMap<string, Schema> | undefined {
  let table = tables.get(schema);
  if (table === undefined && schema.properties !== undefined)
    tables.set(schema, (table = new Map(Object.entries(schema.properties))));
  return table;
}
