import { applyPatch } from '../../../../apiserver/apply/apply-patch.ts';
import { NO_FIELDS } from '../../../../apiserver/apply/field-set.ts';
import type { ManagedKind } from '../../../../apiserver/apply/managed-kind.ts';
import { fieldSchema, itemSchema } from '../../../../apiserver/apply/parts.ts';
import { trackUpdate } from '../../../../apiserver/apply/track-update.ts';
import { ApiError } from '../../../../apiserver/errors.ts';
import type { ResourceDefinition } from '../../../../apiserver/registry/definition.ts';
import { apiVersionOf } from '../../../../apiserver/scheme/decode.ts';
import type { Json, JsonObject, KubeObject } from '../../../../apiserver/scheme/json.ts';
import type { Schema } from '../../../../apiserver/scheme/schema.ts';
import { finish } from '../../../../apiserver/scheme/steps.ts';
import type { Random } from '../../../../base/random.ts';
import { commonFields, type RealType, resolve, type Types } from './types.ts';

export interface Write {
  readonly manager: string;
  readonly operation: 'update' | 'apply' | 'force';
  readonly object: KubeObject;
}

export interface Outcome {
  readonly object?: JsonObject;
  readonly conflicts?: readonly string[];
  readonly failed?: true;
}

const SCALARS: Readonly<Record<string, readonly Json[]>> = { numeric: [1, 2, 3], boolean: [true, false] };
/** The parts of metadata that clients manage. */
const METADATA = ['labels', 'finalizers', 'ownerReferences'];

/** Returns the writes of three managers to one object. They use the same few fields, so that they conflict. */
export function historyOf(random: Random, types: Types, definition: ResourceDefinition): readonly Write[] {
  const { schema, kind } = definition;
  const generate = generatorOf(random, types, { type: { namedType: schema.name ?? '' }, schema });
  return Array.from({ length: 10 }, (_, i) => {
    const operation = i === 0 ? 'apply' : random.pick(['update', 'apply', 'force', 'force'] as const);
    const content = generate(operation) as KubeObject;
    const object = {
      ...content,
      apiVersion: apiVersionOf(definition),
      kind,
      metadata: { ...content.metadata, name: 'a', uid: 'a' },
    };
    return { manager: random.pick(['a', 'a', 'b', 'c']), operation, object };
  });
}

type Generate = (operation: Write['operation']) => Json;

function generatorOf(
  random: Random,
  types: Types,
  { type, schema, keys = [] }: { readonly type: RealType; readonly schema: Schema; readonly keys?: readonly string[] },
): Generate {
  const found = resolve(types, type);
  const { name = '', scalar, list, map } = found;
  if (scalar !== undefined) return () => random.pick(SCALARS[scalar] ?? ['a', 'b', 'c']);
  if (list !== undefined) {
    const { elementType, keys: itemKeys = [] } = list;
    const item = generatorOf(random, types, { type: elementType, schema: itemSchema(schema), keys: itemKeys });
    const keyOf = (one: Json): string => JSON.stringify(itemKeys[0] ? (one as JsonObject)[itemKeys[0]] : one);
    return (operation) => {
      const items = Array.from({ length: random.between(0, 3) }, () => item(operation));
      // An update may store duplicates, but an apply with duplicates fails.
      return operation === 'update' || random.chance(0.02)
        ? items
        : [...new Map(items.map((one) => [keyOf(one), one])).values()];
    };
  }
  const entry = map?.elementType;
  const all = entry
    ? ['a', 'b'].map((key) => ({ name: key, type: entry, schema: fieldSchema(schema, key) ?? {} }))
    : commonFields(found, schema).filter((field) => !name.endsWith('.ObjectMeta') || METADATA.includes(field.name));
  const fields = all
    // The schema in client-go is not kube-apiserver's for these: see `realOwnership`.
    .filter((field) => !field.type.namedType?.endsWith('.RawExtension'))
    .filter((field) => keys.includes(field.name) || random.chance((field.type.scalar ? 2 : 4) / all.length))
    .map((field) => [field.name, generatorOf(random, types, field)] as const);
  return (operation) => {
    const object: JsonObject = {};
    for (const [key, generate] of fields) {
      if (key === keys[0] || random.chance(0.7)) object[key] = generate(operation);
      else if (operation !== 'update' && random.chance(0.1)) object[key] = null;
    }
    return object;
  };
}

/** Does with Keelson what `go/apply` does with upstream's libraries. */
export function play(definition: ResourceDefinition, history: readonly Write[]): readonly Outcome[] {
  const { group, kind, schema } = definition;
  const apiVersion = apiVersionOf(definition);
  const managed: ManagedKind = {
    group,
    kind,
    apiVersion,
    schema,
    subresource: '',
    reset: NO_FIELDS,
    schemaChanges: false,
    empty: () => ({ apiVersion, kind }),
    inVersion: (object) => ({ object, schema }),
  };
  let live: KubeObject | undefined;
  return structuredClone(history).map(({ manager, operation, object }) => {
    const writer = { manager, time: '2026-01-01T00:00:00Z', force: operation === 'force' };
    try {
      if (operation === 'update') finish(trackUpdate(managed, live, object, writer));
      live = operation === 'update' ? object : finish(applyPatch(managed, live, object, writer));
      return { object: live };
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      const conflicts = error.details?.causes?.map(({ field, message }) => `${field}: ${message}`);
      return conflicts === undefined ? { failed: true } : { conflicts };
    }
  });
}
