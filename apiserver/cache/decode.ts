import { readJson } from '../scheme/exact-json.ts';
import { isArray, type Json, type KubeObject } from '../scheme/json.ts';
import { FROM_STORE, parseWithFieldSets } from '../scheme/shared-field-sets.ts';

/** Decodes served bytes to an object that its readers can share. */
export const decodeFrozen = (bytes: Buffer): KubeObject =>
  deepFreeze(parseWithFieldSets(bytes.toString('utf8'), readJson, FROM_STORE) as KubeObject);

function deepFreeze<T extends Json>(value: T): T {
  // A frozen value is frozen down to its leaves.
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return value;
  if (isArray(value)) for (const item of value) deepFreeze(item);
  else for (const name in value) deepFreeze(value[name] as Json);
  return Object.freeze(value);
}
