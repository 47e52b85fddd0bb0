import { Duration, Timestamp } from './times.ts';
import {
  Data,
  type Dictionary,
  isDictionary,
  List,
  type Opaque,
  Optional,
  TypeValue,
  typeNameOf,
  Uint,
  type Value,
} from './values.ts';

/**
 * Implements CEL equality: numbers compare by value across types, set and map lists ignore order, and other different
 * types are never equal.
 */
export function equal(a: Value, b: Value): boolean {
  if (a === b) return true;
  if (a === null || b === null) return false;
  if (isNumber(a) && isNumber(b)) return compareNumbers(a, b) === 0;
  if (typeof a !== 'object' || typeof b !== 'object') return false;
  if (a instanceof Uint8Array) return b instanceof Uint8Array && Buffer.compare(a, b) === 0;
  if (a instanceof Timestamp) return b instanceof Timestamp && a.nanos === b.nanos;
  if (a instanceof Duration) return b instanceof Duration && a.nanos === b.nanos;
  if (a instanceof TypeValue) return b instanceof TypeValue && a.name === b.name;
  if (a instanceof Optional) {
    if (!(b instanceof Optional)) return false;
    return a.value === undefined || b.value === undefined ? a.value === b.value : equal(a.value, b.value);
  }
  if (a instanceof List) return b instanceof List && equalLists(a, b);
  if (isDictionary(a)) return isDictionary(b) && equalMaps(a, b);
  if (b instanceof List || isDictionary(b) || typeNameOf(a) !== typeNameOf(b)) return false;
  return (a as Opaque).equals(b as Opaque);
}

function equalLists(a: List, b: List): boolean {
  if (a.size !== b.size) return false;
  const { type } = a;
  if (type === undefined) return a.values().every((item, i) => equal(item, b.at(i)));
  const others = b.values();
  if (type.listType === 'map') {
    const byKey = new Map(others.map((item) => [keyOf(item, type.mapKeys), item]));
    return a.values().every((item) => {
      const other = byKey.get(keyOf(item, type.mapKeys));
      return other !== undefined && equal(item, other);
    });
  }
  return a.values().every((item) => others.some((other) => equal(item, other)));
}

/** Returns the key that identifies an item in a list of type `map`. */
export const keyOf = (item: Value, keys: readonly string[] = []): string =>
  item instanceof Data ? JSON.stringify(keys.map((key) => String(item.json[key]))) : '';

const equalMaps = (a: Dictionary, b: Dictionary): boolean =>
  a.size === b.size &&
  a.keys().every((key) => {
    const [one, other] = [a.get(key), b.get(key)];
    return one !== undefined && other !== undefined && equal(one, other);
  });

export const isNumber = (value: Value): value is bigint | number | Uint =>
  typeof value === 'bigint' || typeof value === 'number' || value instanceof Uint;

/**
 * Returns a negative number, zero or a positive number, or NaN if an operand is NaN. An integer is compared with a
 * double as the nearest double.
 */
export function compareNumbers(a: bigint | number | Uint, b: bigint | number | Uint): number {
  const [one, other] = [a instanceof Uint ? a.value : a, b instanceof Uint ? b.value : b];
  const [left, right] = typeof one === typeof other ? [one, other] : [Number(one), Number(other)];
  return left < right ? -1 : left > right ? 1 : left <= right ? 0 : Number.NaN;
}

/** Returns the order of two values of one type, or undefined if they have none. */
export function compare(a: Value, b: Value): number | undefined {
  if (isNumber(a) && isNumber(b)) return compareNumbers(a, b);
  // By code points, as Go compares the bytes of UTF-8.
  if (typeof a === 'string' && typeof b === 'string')
    return a === b ? 0 : Buffer.compare(Buffer.from(a), Buffer.from(b));
  if (typeof a === 'boolean' && typeof b === 'boolean') return Number(a) - Number(b);
  if (a instanceof Uint8Array && b instanceof Uint8Array) return Buffer.compare(a, b);
  if ((a instanceof Timestamp && b instanceof Timestamp) || (a instanceof Duration && b instanceof Duration))
    return a.nanos < b.nanos ? -1 : a.nanos > b.nanos ? 1 : 0;
  return undefined;
}
