import { randomUUID } from 'node:crypto';
import { isArray, isObject, type Json } from './json.ts';

/**
 * Converts between JSON text and values while keeping 64-bit integers exact, as Kubernetes does. An integer is a bigint
 * only if a `number` would round it. For a text without such integers, the only extra cost is a scan of the numbers in
 * the parsed value.
 */

/** Prefixes the digits of a large number where JSON.parse and JSON.stringify need a string. Clients cannot guess it. */
const MARK = `int64:${randomUUID()}:`;
const MIN_INT64 = -(2n ** 63n);
const MAX_INT64 = 2n ** 63n - 1n;

/** Errors: SyntaxError, as JSON.parse. */
export function readJson(text: string): Json {
  const value = JSON.parse(text) as Json;
  return hasRounded(value) ? readExactly(text) : value;
}

/** Any value that JSON.stringify takes, and bigints. */
export function writeJson(value: unknown, indent?: number): string {
  try {
    return JSON.stringify(value, null, indent);
  } catch (error) {
    if (!(error instanceof TypeError)) throw error; // A bigint is the only type in these values that JSON.stringify rejects.
  }
  const marked = JSON.stringify(
    value,
    (_name, inner: unknown) => (typeof inner === 'bigint' ? `${MARK}${inner}` : inner),
    indent,
  );
  return marked.replace(new RegExp(`"${MARK}(-?\\d+)"`, 'g'), '$1');
}

/** JSON with the names of each object in order, as Go writes maps. Equal values have equal texts. */
export function sortedJson(value: Json): string {
  if (isArray(value)) return `[${value.map(sortedJson).join(',')}]`;
  if (!isObject(value)) return typeof value === 'bigint' ? String(value) : JSON.stringify(value);
  const members = Object.keys(value)
    .sort()
    .flatMap((name) => (value[name] === undefined ? [] : [`${JSON.stringify(name)}:${sortedJson(value[name])}`]));
  return `{${members.join(',')}}`;
}

/** Converts an integer or its digits: to a bigint if it fits in 64 bits and a `number` would round it. */
export function wholeNumber(digits: string | bigint): number | bigint {
  const rounded = Number(digits);
  if (Number.isSafeInteger(rounded) || Math.abs(rounded) > 2 ** 63) return rounded;
  const exact = BigInt(digits);
  return exact >= MIN_INT64 && exact <= MAX_INT64 ? exact : rounded;
}

function hasRounded(value: Json): boolean {
  if (typeof value === 'number') return value > Number.MAX_SAFE_INTEGER || value < Number.MIN_SAFE_INTEGER;
  if (isArray(value)) return value.some(hasRounded);
  if (!isObject(value)) return false;
  for (const name in value) {
    const inner = value[name];
    if (typeof inner !== 'string' && inner !== undefined && hasRounded(inner)) return true;
  }
  return false;
}

/** A string of JSON, or digits of a whole number that may be too large. */
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|(?<![\d.eE+-])-?\d{16,}(?![\d.eE])/g;

function readExactly(text: string): Json {
  const marked = text.replace(TOKEN, (token) =>
    token.startsWith('"') || typeof wholeNumber(token) === 'number' ? token : `"${MARK}${token}"`,
  );
  return JSON.parse(marked, (_name, inner: unknown) =>
    typeof inner === 'string' && inner.startsWith(MARK) ? BigInt(inner.slice(MARK.length)) : inner,
  ) as Json;
}
