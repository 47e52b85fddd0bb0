import { isArray, isObject, type Json, ownOf, setOwn } from '../scheme/json.ts';
import type { Schema } from '../scheme/schema.ts';
import { fieldSchema, itemElement, itemSchema, itemsOf, listKeys } from './parts.ts';

/**
 * Returns a pruned custom resource with an empty map or list wherever pruning has left a null that the schema rejects
 * and that the patch does not have. kube-apiserver rejects such an apply.
 */
export function withoutInvalidNulls(schema: Schema, value: Json, patch: Json | undefined): Json {
  if (value === patch) return value;
  if (value === null) {
    if (schema.nullable || schema.default !== undefined) return null;
    return schema.type === 'array' ? [] : schema.type === 'object' ? {} : null;
  }
  if (isObject(value)) {
    const result = { ...value };
    for (const [name, inner] of Object.entries(value)) {
      const field = fieldSchema(schema, name);
      // Metadata has a named, built-in shape, in which null is valid.
      if (typeof inner !== 'object' || field === undefined || field.name !== undefined) continue;
      setOwn(result, name, withoutInvalidNulls(field, inner, isObject(patch) ? ownOf(patch, name) : undefined));
    }
    return result;
  }
  const keys = listKeys(schema);
  if (!isArray(value) || !keys?.length) return value;
  const applied = itemsOf(schema, keys, patch);
  const patchOf = (item: Json): Json | undefined => applied.get(itemElement(schema, keys, item))?.[0];
  return value.map((item) => withoutInvalidNulls(itemSchema(schema), item, patchOf(item)));
}
