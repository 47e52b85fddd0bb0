import { ownOf } from '../scheme/json.ts';
import { countWork } from '../scheme/work.ts';
import { escapedName } from './schema-types.ts';
import { Duration, Timestamp } from './times.ts';
import { DYN } from './types.ts';
import {
  Data,
  type Dictionary,
  isDictionary,
  isKey,
  keyId,
  List,
  type Opaque,
  Optional,
  TypeValue,
  typeNameOf,
  Uint,
  type Value,
  valueFrom,
} from './values.ts';

/**
 * Implements CEL equality: numbers compare by value across types, set and map lists ignore order, and other different
 * types are never equal.
 */
export function equal(a: Value, b: Value): boolean {
  if (typeof a === 'string' && typeof b === 'string' && a.length === b.length) countWork(a.length >> 9);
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
  if (a instanceof Data && b instanceof Data && a.type.fields !== undefined) return equalObjects(a, b);
  if (isDictionary(a)) return isDictionary(b) && equalMaps(a, b);
  if (b instanceof List || isDictionary(b) || typeNameOf(a) !== typeNameOf(b)) return false;
  return (a as Opaque).equals(b as Opaque);
}

function equalLists(a: List, b: List): boolean {
  if (a.size !== b.size) return false;
  const { type } = a;
  if (type?.listType === undefined) return a.values().every((item, i) => equal(item, b.at(i)));
  const others = b.values();
  if (type.listType === 'map') {
    const byKey = new Map(others.map((item) => [keyOf(item, type.mapKeys), item]));
    return a.values().every((item) => {
      const other = byKey.get(keyOf(item, type.mapKeys));
      return other !== undefined && equal(item, other);
    });
  }
  return hasAll(a.values(), others) && hasAll(others, a.values());
}

function hasAll(items: readonly Value[], wanted: readonly Value[]): boolean {
  const keys = new Set(items.filter(isKey).map(keyId));
  return wanted.every((one) => {
    if (isKey(one)) return keys.has(keyId(one));
    countWork(items.length);
    return items.some((item) => equal(item, one));
  });
}

/** Returns the key that identifies an item in a list of type `map`. */
export const keyOf = (item: Value, keys: readonly string[] = []): string =>
  item instanceof Data ? JSON.stringify(keys.map((key) => String(item.json[key]))) : '';

/** Fields that expressions cannot read are compared too, so `self == oldSelf` also protects preserved unknown fields. */
function equalObjects(a: Data, b: Data): boolean {
  if (a.size !== b.size) return false;
  countWork(2 * a.size);
  return Object.entries(a.json).every(([name, one]) => {
    if (one === undefined) return true;
    const other = ownOf(b.json, name);
    countWork(name.length >> 2);
    const key = escapedName(name);
    const field = a.type.fields?.get(key ?? '');
    if (field !== undefined && (one === null || other === null)) return one === (other ?? null);
    // Kubernetes compares an unknown field only if both objects have it.
    if (other === undefined) return field === undefined && key !== undefined && !a.type.untyped?.fields?.has(key);
    return equal(valueFrom(one, field?.type ?? DYN), valueFrom(other, field?.type ?? DYN));
  });
}

const equalMaps = (a: Dictionary, b: Dictionary): boolean =>
  a.size === b.size &&
  a.keys().every((key) => {
    const one = a.get(key);
    const other = b.get(key);
    return one !== undefined && other !== undefined && equal(one, other);
  });

export const isNumber = (value: Value): value is bigint | number | Uint =>
  typeof value === 'bigint' || typeof value === 'number' || value instanceof Uint;

/**
 * Returns a negative number, zero or a positive number, or NaN if an operand is NaN. An integer is compared with a
 * double as the nearest double.
 */
export function compareNumbers(a: bigint | number | Uint, b: bigint | number | Uint): number {
  const one = a instanceof Uint ? a.value : a;
  const other = b instanceof Uint ? b.value : b;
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
