import { isObject, type Json, type JsonObject, ownOf, setOwn } from '../scheme/json.ts';

/**
 * Applies a JSON merge patch (RFC 7386). Neither argument is changed; the result shares what the patch did not touch.
 */
export function applyMergePatch(target: Json | undefined, patch: Json): Json {
  if (!isObject(patch)) return patch;
  const result: JsonObject = isObject(target) ? { ...target } : {};
  for (const [name, value] of Object.entries(patch)) {
    if (value === null) delete result[name];
    else if (value !== undefined) setOwn(result, name, applyMergePatch(ownOf(result, name), value));
  }
  return result;
}
