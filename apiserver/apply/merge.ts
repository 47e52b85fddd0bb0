import { isArray, isObject, type Json, type JsonObject, ownOf, setOwn } from '../scheme/json.ts';
import type { Schema } from '../scheme/schema.ts';
import {
  fieldSchema,
  formBySchema,
  formOf,
  isAtomic,
  isBare,
  itemElement,
  itemSchema,
  itemsOf,
  listKeys,
} from './parts.ts';
import type { PathElement } from './path-element.ts';

/**
 * Merges a patch into an object: maps by field, keyed lists and sets by item, and everything else atomically. Neither
 * argument is modified; the result shares the untouched parts. Source: structured-merge-diff typed/merge.go. Errors:
 * ItemError.
 */
export const merge = (schema: Schema, live: JsonObject, patch: JsonObject): JsonObject =>
  mergeValues(schema, live, patch) as JsonObject;

function mergeValues(schema: Schema, live: Json | undefined, patch: Json | undefined): Json | undefined {
  if (patch === undefined) return live;
  const form = formOf(patch) ?? formOf(live) ?? formBySchema(schema);
  if (live === undefined || formOf(live) !== form || isAtomic(schema, form) || (isBare(live) && isBare(patch)))
    return patch;
  return form === 'map' ? mergeMaps(schema, live, patch) : mergeLists(schema, live, patch);
}

/** Returns null if the merged map is empty on both sides. */
function mergeMaps(schema: Schema, live: Json, patch: Json): Json | undefined {
  const under = isObject(live) ? live : {};
  const over = isObject(patch) ? patch : {};
  const merged: JsonObject = { ...under };
  for (const name in over) {
    const value = mergeValues(fieldSchema(schema, name) ?? {}, ownOf(under, name), over[name]);
    if (value === undefined) delete merged[name];
    else setOwn(merged, name, value);
  }
  return isBare(merged) ? undefined : merged;
}

function mergeLists(schema: Schema, live: Json, patch: Json): Json | undefined {
  const keys = listKeys(schema) ?? [];
  const under = itemsOf(schema, keys, live);
  const over = itemsOf(schema, keys, patch);
  const merged: Json[] = [];
  const items = isArray(live) ? live : [];
  const elements =
    under.size === items.length ? [...under.keys()] : items.map((item) => itemElement(schema, keys, item));
  // Items that share a name keep their places, unless the patch names them.
  const untouched = items.filter((_, i) => !over.has(elements[i] ?? '')).values();
  for (const element of mergedOrder(elements, [...over.keys()])) {
    const [old = [], next] = [under.get(element), over.get(element)?.[0]];
    if (next === undefined) merged.push(untouched.next().value ?? null);
    else {
      // Items that share a name are replaced together.
      const value = mergeValues(itemSchema(schema), old.length === 1 ? old[0] : undefined, next);
      if (value !== undefined) merged.push(value);
    }
  }
  return merged.length === 0 ? undefined : merged;
}

/**
 * Merges the order of two lists. The patch's items keep its order, and live-only items stay before the item that they
 * preceded.
 */
function mergedOrder(live: readonly PathElement[], patch: readonly PathElement[]): readonly PathElement[] {
  const inLive = new Set(live);
  const inPatch = new Set(patch);
  const shared = patch.filter((element) => inLive.has(element));
  const order: PathElement[] = [];
  const placed = new Set<PathElement>();
  let l = 0;
  let p = 0;
  let s = 0;
  while (l < live.length || p < patch.length) {
    const left = live[l];
    const right = patch[p];
    if (left !== undefined && right !== undefined) {
      if (left === right) {
        order.push(left);
        placed.add(left);
        l++;
        p++;
        s++;
        continue;
      }
      // The patch has it at another position.
      if (inPatch.has(left) && shared[s] !== undefined && shared[s] !== left) {
        l++;
        continue;
      }
    }
    if (left !== undefined) {
      if (!inPatch.has(left)) {
        order.push(left);
        l++;
        continue;
      }
      if (placed.has(left)) l++;
    }
    if (right !== undefined) {
      order.push(right);
      placed.add(right);
      p++;
      if (shared[s] === right) s++;
    }
  }
  return order;
}
