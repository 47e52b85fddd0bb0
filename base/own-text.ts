/** V8 copies a shorter substring or concatenation. */
const MIN_SHARED_LENGTH = 13;

/**
 * Returns a copy of `text` that shares no memory with it. V8 represents a substring as a pointer into its parent, so a
 * short name that is cut from a request would keep the whole request alive.
 */
export function ownText(text: string): string {
  // Joining writes a new flat string, which also compares faster than a substring.
  return text.length < MIN_SHARED_LENGTH ? text : [text.charAt(0), text.slice(1)].join('');
}

/** `V` if it consists only of primitives, arrays and records. */
export type Plain<V> = V extends (...args: never[]) => unknown
  ? never
  : V extends object
    ? { readonly [Name in keyof V]: Plain<V[Name]> }
    : V;

/** Returns a deep copy of `value` with copies of its strings. Property names need none, because V8 interns them. */
export const ownData = <V>(value: V & Plain<V>): V => copyOf(value) as V;

function copyOf(value: unknown): unknown {
  if (typeof value === 'string') return ownText(value);
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(copyOf);
  const copy = Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, copyOf(inner)]));
  return Object.getPrototypeOf(value) === null ? Object.setPrototypeOf(copy, null) : copy;
}

/** Estimates the memory of plain data. A character counts two bytes, which is the most that V8 uses. */
export function dataBytes(value: unknown): number {
  if (typeof value === 'string') return 24 + 2 * value.length;
  if (typeof value !== 'object' || value === null) return 16;
  if (Array.isArray(value)) return value.reduce<number>((sum, item) => sum + dataBytes(item), 48);
  return Object.entries(value).reduce((sum, [name, inner]) => sum + name.length + dataBytes(inner), 48);
}
