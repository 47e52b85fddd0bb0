import { fieldSchema, formBySchema, isAtomic, itemSchema, listKeys } from '../../../../apiserver/apply/parts.ts';
import type { Json } from '../../../../apiserver/scheme/json.ts';
import { type Schema, shapeOf } from '../../../../apiserver/scheme/schema.ts';

/** A type of structured-merge-diff, or a reference to one. */
export interface RealType {
  readonly name?: string;
  readonly namedType?: string;
  readonly elementRelationship?: string;
  readonly scalar?: string;
  readonly list?: {
    readonly elementType: RealType;
    readonly elementRelationship: string;
    readonly keys?: readonly string[];
  };
  readonly map?: {
    readonly fields?: readonly Field[];
    readonly elementType?: RealType;
    readonly elementRelationship?: string;
  };
}

interface Field {
  readonly name: string;
  readonly type: RealType;
  readonly default?: Json;
}

export type Types = ReadonlyMap<string | undefined, RealType>;

export const resolve = (types: Types, type: RealType): RealType => types.get(type.namedType) ?? type;

/** A known difference: 1.38 makes this type atomic, and Keelson has the one of earlier releases. */
const isEventSeries = ({ type }: Field): boolean => type.namedType?.endsWith('.EventSeries') ?? false;

/** Returns the fields that both types have. `api-types.test.ts` compares the sets of fields. */
export const commonFields = ({ map }: RealType, schema: Schema): readonly (Field & { readonly schema: Schema })[] =>
  (map?.fields ?? []).flatMap((field) => {
    const own = shapeOf(schema).properties?.[field.name];
    return own === undefined || isEventSeries(field) ? [] : [{ ...field, schema: own }];
  });

/** Yields the parts of a type that Keelson divides among managers in another way. */
export function* ownershipDifferences(types: Types, type: RealType, schema: Schema, path: string): Iterable<string> {
  const real = realOwnership(types, type);
  const own = ownOwnership(schema);
  if (real !== own) yield `${path}: ${own}, not ${real}`;
  if (real !== own || real === 'atomic') return;
  const found = resolve(types, type);
  const { name = path, list, map } = found;
  for (const field of commonFields(found, schema))
    yield* ownershipDifferences(types, field.type, field.schema, `${name}.${field.name}`);
  if (list) yield* ownershipDifferences(types, list.elementType, itemSchema(schema), `${path}[]`);
  if (map?.elementType && resolve(types, map.elementType).scalar !== 'untyped')
    yield* ownershipDifferences(types, map.elementType, fieldSchema(schema, '') ?? {}, `${path}[]`);
}

const keysText = (keys: readonly string[], defaultOf: (key: string) => Json | undefined): string =>
  `keys(${keys.toSorted().map((key) => `${key}=${JSON.stringify(defaultOf(key) ?? null)}`)})`;

function realOwnership(types: Types, type: RealType): string {
  const { name, list, map } = resolve(types, type);
  // kube-apiserver overrides this type when it reads its OpenAPI document (kube-openapi schemaconv).
  if (name?.endsWith('.RawExtension')) return 'atomic';
  if (map) return (type.elementRelationship ?? map.elementRelationship) === 'atomic' ? 'atomic' : 'granular';
  if (list?.elementRelationship !== 'associative') return 'atomic';
  const fields = resolve(types, list.elementType).map?.fields;
  return keysText(list.keys ?? [], (key) => fields?.find((field) => field.name === key)?.default);
}

function ownOwnership(schema: Schema): string {
  const form = formBySchema(schema);
  if (isAtomic(schema, form)) return 'atomic';
  if (form === 'map') return 'granular';
  const { properties } = shapeOf(itemSchema(schema));
  return keysText(listKeys(schema) ?? [], (key) => properties?.[key]?.default ?? properties?.[key]?.unset);
}
