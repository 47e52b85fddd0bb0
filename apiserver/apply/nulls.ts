import { isArray, isObject, type Json, ownOf, setOwn } from '../scheme/json.ts';
import type { Schema } from '../scheme/schema.ts';
import { fieldSchema, isBare, itemElement, itemSchema, itemsOf, listKeys } from './parts.ts';

/**
 * Returns a pruned value with null for each emptied map or list that the patch sets to null. One that the patch merely
 * omits stays empty, because its schema may not allow null.
 */
export function withAppliedNulls(schema: Schema, value: Json, patch: Json | undefined): Json {
  if (patch === null) return isBare(value) ? null : value;
  if (value === patch) return value;
  if (isObject(value) && isObject(patch)) {
    const result = { ...value };
    for (const name in patch) {
      const inner = patch[name] === null ? (ownOf(value, name) ?? null) : ownOf(value, name);
      if (typeof inner !== 'object') continue;
      setOwn(result, name, withAppliedNulls(fieldSchema(schema, name) ?? {}, inner, patch[name]));
    }
    return result;
  }
  const keys = listKeys(schema);
  if (!isArray(value) || !keys?.length) return value;
  const applied = itemsOf(schema, keys, patch);
  const patchOf = (item: Json): Json | undefined => applied.get(itemElement(schema, keys, item))?.[0];
  return value.map((item) => withAppliedNulls(itemSchema(schema), item, patchOf(item)));
}
