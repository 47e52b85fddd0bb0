import type { JSONSchemaProps } from '../api/apiextensions/crd-schema.ts';
import { objectMeta } from '../scheme/meta-v1.ts';
import type { Schema } from '../scheme/schema.ts';

/**
 * Returns the Schema of an openAPIV3Schema at the root of a custom resource: with apiVersion, kind and metadata in
 * place.
 */
export function rootSchemaOf(props: JSONSchemaProps | undefined): Schema {
  const schema = schemaOf(props);
  const restricted = metadataRestrictions(props);
  return {
    ...schema,
    type: 'object',
    properties: {
      ...schema.properties,
      apiVersion: { type: 'string', ...schema.properties?.['apiVersion'] },
      kind: { type: 'string', ...schema.properties?.['kind'] },
      metadata:
        restricted === undefined
          ? objectMeta
          : { ...objectMeta, properties: { ...objectMeta.properties, ...restricted } },
    },
  };
}

/** Returns the restrictions that a schema adds to name and generateName. */
function metadataRestrictions(props: JSONSchemaProps | undefined): Record<string, Schema> | undefined {
  const properties = props?.properties?.['metadata']?.properties;
  if (properties === undefined) return undefined;
  const found: Record<string, Schema> = {};
  for (const name of ['name', 'generateName']) {
    const narrowed = properties[name];
    if (narrowed === undefined) continue;
    // Without the facts of protobuf: these are the CRD's rules.
    const { proto: _, ...known } = objectMeta.properties?.[name] ?? {};
    found[name] = { ...known, ...schemaOf(narrowed) };
  }
  return found;
}

const SCALARS = [
  'description',
  'type',
  'format',
  'title',
  'nullable',
  'pattern',
  'minimum',
  'maximum',
  'exclusiveMinimum',
  'exclusiveMaximum',
  'multipleOf',
  'minLength',
  'maxLength',
  'minItems',
  'maxItems',
  'uniqueItems',
  'minProperties',
  'maxProperties',
  'required',
  'enum',
  'default',
] as const;

const EXTENSIONS = {
  'x-kubernetes-preserve-unknown-fields': 'preserveUnknownFields',
  'x-kubernetes-embedded-resource': 'embeddedResource',
  'x-kubernetes-int-or-string': 'intOrString',
  'x-kubernetes-list-type': 'listType',
  'x-kubernetes-list-map-keys': 'listMapKeys',
  'x-kubernetes-map-type': 'mapType',
} as const satisfies Partial<Record<keyof JSONSchemaProps, keyof Schema>>;

/** The keywords that are copied, with their names in a Schema. */
const COPIED = new Map<string, string>([
  ...SCALARS.map((name) => [name, name] as const),
  ...Object.entries(EXTENSIONS),
]);

/** Returns the Schema of JSONSchemaProps that passed validation. */
export function schemaOf(props: JSONSchemaProps | undefined): Schema {
  if (props === undefined) return {};
  const schema: Record<string, unknown> = {};
  for (const keyword in props) {
    const name = COPIED.get(keyword);
    const value = props[keyword as keyof JSONSchemaProps];
    if (name === undefined || value === undefined || value === null) continue;
    // Bounds are floats, however large; only a default is a value of its own type.
    schema[name] = typeof value === 'bigint' && name !== 'default' ? Number(value) : value;
  }
  const { properties, items, additionalProperties: values, not } = props;
  if (properties !== undefined)
    schema['properties'] = Object.fromEntries(
      Object.entries(properties).map(([name, property]) => [name, schemaOf(property)]),
    );
  if (typeof items === 'object') schema['items'] = Array.isArray(items) ? {} : schemaOf(items);
  if (values !== undefined) schema['additionalProperties'] = typeof values === 'object' ? schemaOf(values) : values;
  for (const name of ['allOf', 'anyOf', 'oneOf'] as const)
    if (props[name] !== undefined) schema[name] = props[name].map(schemaOf);
  if (not !== undefined) schema['not'] = schemaOf(not);
  return Object.freeze(schema) as Schema;
}
