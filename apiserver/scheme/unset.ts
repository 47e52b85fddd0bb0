import { copyJson } from './defaults.ts';
import type { Json, JsonObject } from './json.ts';
import { type Schema, shapeOf } from './schema.ts';

/**
 * Fills, in place, the properties of a built-in shape that Kubernetes' encoder always writes: `status: {}`,
 * `creationTimestamp: null`. Afterwards, objects from JSON, YAML and protobuf are identical, and match those that
 * kube-apiserver returns.
 */
export function fillUnset(object: JsonObject, schema: Schema): void {
  for (const [name, value] of unsetOf(schema)) object[name] ??= copyJson(value);
}

type Unset = readonly (readonly [name: string, value: Json])[];
const known = new WeakMap<Schema, Unset>();

/**
 * Returns the properties to fill, with complete values: an object includes the properties that its own shape always
 * writes.
 */
function unsetOf(lazy: Schema): Unset {
  const schema = shapeOf(lazy);
  const found = known.get(schema);
  if (found !== undefined) return found;
  const unset: [string, Json][] = [];
  for (const [name, property] of Object.entries(schema.properties ?? {})) {
    if (property.unset === undefined) continue;
    unset.push([
      name,
      property.proto?.type === 'message' && property.unset !== null ? zeroOf(property) : property.unset,
    ]);
  }
  known.set(schema, unset);
  return unset;
}

function zeroOf(schema: Schema): JsonObject {
  const zero: JsonObject = {};
  fillUnset(zero, schema);
  return zero;
}
