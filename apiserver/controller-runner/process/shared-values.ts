import { isArray, isObject, type Json, ownOf, setOwn } from '../../scheme/json.ts';

/**
 * Freezes a value that was just decoded, after replacing each of its parts with the equal part of `first` or `second`.
 * The Pods of one workload, and the versions of one object, then keep one copy of the values that they have in common.
 * The models must be results of this function. Objects are equal only if their fields have the same order.
 */
export function shareValues(value: Json, first: Json | undefined, second: Json | undefined): Json {
  // Equal strings are not necessarily the same string in memory.
  if (typeof value !== 'object' || value === null) return value === first ? first : value === second ? second : value;
  if (isArray(value)) {
    const a = isArray(first) ? first : undefined;
    const b = isArray(second) ? second : undefined;
    let isFirst = a?.length === value.length;
    let isSecond = b?.length === value.length;
    for (let i = 0; i < value.length; i++) {
      const item = shareValues(value[i] ?? null, a?.[i], b?.[i]);
      value[i] = item;
      isFirst &&= item === a?.[i];
      isSecond &&= item === b?.[i];
    }
    return (isFirst ? a : isSecond ? b : undefined) ?? (Object.freeze(value) as Json);
  }
  const a = isObject(first) ? first : undefined;
  const b = isObject(second) ? second : undefined;
  let isFirst = a !== undefined;
  let isSecond = b !== undefined;
  const names = Object.keys(value);
  for (const name of names) {
    const inA = a && ownOf(a, name);
    const inB = b && ownOf(b, name);
    const field = shareValues(value[name] ?? null, inA, inB);
    setOwn(value, name, field);
    isFirst &&= field === inA;
    isSecond &&= field === inB;
  }
  if (isFirst && a !== undefined && hasFields(a, names)) return a;
  return isSecond && b !== undefined && hasFields(b, names) ? b : Object.freeze(value);
}

function hasFields(object: object, names: readonly string[]): boolean {
  let count = 0;
  for (const name in object) if (name !== names[count++]) return false;
  return count === names.length;
}
