import { copyJson } from '../scheme/defaults.ts';
import { isArray, isObject, type Json, type JsonObject, ownOf, setOwn } from '../scheme/json.ts';

/**
 * Applies a JSON merge patch as evanphx/json-patch v4 does: RFC 7386, except that objects in a list of the patch lose
 * their null members too. Neither argument is changed; the result shares the untouched parts of `target`.
 */
export function applyMergePatch(target: Json | undefined, patch: Json): Json {
  if (!isObject(target)) return withoutNulls(patch);
  if (!isObject(patch)) return copyJson(patch);
  const result: JsonObject = { ...target };
  for (const name in patch) {
    const value = patch[name];
    if (value === null) delete result[name];
    else if (value !== undefined) setOwn(result, name, applyMergePatch(ownOf(result, name), value));
  }
  return result;
}

/** Returns a copy without null members, at any depth. Null items of lists stay. */
export function withoutNulls(value: Json): Json {
  if (isArray(value)) return value.map(withoutNulls);
  if (!isObject(value)) return value;
  const result: JsonObject = {};
  for (const name in value) {
    const inner = value[name];
    if (inner !== null && inner !== undefined) setOwn(result, name, withoutNulls(inner));
  }
  return result;
}
