import { BoundedMap } from '../../base/bounded-map.ts';
import { readJson, writeJson } from '../scheme/exact-json.ts';
import { isArray, isObject, type Json, type JsonObject } from '../scheme/json.ts';
import { countWork } from '../scheme/work.ts';

/**
 * One step of a path to a field, as FieldsV1 writes it: `f:<name>`, `k:{"name":"web"}` for an item of a list with keys,
 * `v:"x"` for an item of a set, `i:<index>`. Equal steps are equal strings: keys are sorted, and values are written as
 * Go writes them.
 */
export type PathElement = string;

const KNOWN_BYTES = 2 * 1024 * 1024;
/** Cached path elements by field name, because every object uses the same ones. */
const known = new BoundedMap<PathElement>(KNOWN_BYTES, { maxEntryBytes: 1024 });

export const fieldElement = (name: string): PathElement => known.derive(name, elementOf);

const elementOf = (name: string): PathElement => `f:${name}`;

export const valueElement = (value: Json): PathElement => `v:${goJson(value)}`;

/** `fields` must not be empty. */
export function keyElement(fields: readonly (readonly [name: string, value: Json])[]): PathElement {
  const sorted = fields.length === 1 ? fields : [...fields].sort(([a], [b]) => compareTexts(a, b));
  return `k:{${sorted.map(([name, value]) => `${goJson(name)}:${goJson(value)}`).join(',')}}`;
}

/** Go's encoder also escapes HTML special characters. */
function goJson(value: Json): string {
  if (typeof value === 'string' && /^[\w ./:-]*$/.test(value)) return `"${value}"`;
  const text = writeJson(value);
  return /[<>&\u2028\u2029]/.test(text)
    ? text.replace(/[<>&\u2028\u2029]/g, (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`)
    : text;
}

/**
 * Canonicalizes an external path element. Returns undefined for an unknown type, which callers skip. Errors:
 * SyntaxError.
 */
export function readElement(text: string): PathElement | undefined {
  if (text.length < 2 || text[1] !== ':') throw new SyntaxError(`${JSON.stringify(text)} is not a path element`);
  countWork(text[0] === 'f' ? 30 : 130 + 4 * text.length);
  switch (text[0]) {
    case 'f':
      return text;
    case 'v':
      return valueElement(readJson(text.slice(2)));
    case 'k': {
      const keys = readJson(text.slice(2));
      if (!isObject(keys)) throw new SyntaxError(`${JSON.stringify(text)} has no keys`);
      return keyElement(Object.entries(keys) as [string, Json][]);
    }
    case 'i':
      if (!/^i:[+-]?\d+$/.test(text)) throw new SyntaxError(`${JSON.stringify(text)} has no index`);
      return `i:${Number(text.slice(2))}`;
    default:
      return undefined;
  }
}

/** Formats an element for messages: `.replicas`, `[name="web"]`, `[="x"]`, `[0]`. */
export function elementText(element: PathElement): string {
  const content = element.slice(2);
  switch (element[0]) {
    case 'f':
      return `.${content}`;
    case 'v':
      return `[=${valueText(readJson(content))}]`;
    case 'k':
      return `[${Object.entries(readJson(content) as JsonObject)
        .map(([name, value]) => `${name}=${valueText(value as Json)}`)
        .join(',')}]`;
    default:
      return `[${content}]`;
  }
}

function valueText(value: Json): string {
  if (isArray(value)) return `[${value.map(valueText).join(',')}]`;
  if (!isObject(value)) return writeJson(value);
  return `{${Object.entries(value)
    .map(([name, inner]) => `${name}=${valueText(inner as Json)}`)
    .join(';')}}`;
}

const TYPES = 'fkvi';

/**
 * Sorts steps as FieldsV1 and messages have them: names, keys, values, indices. Source: fieldpath PathElement.Compare.
 */
export function sortElements(elements: PathElement[]): readonly PathElement[] {
  if (elements.length < 2 || elements.every((element) => element[0] === 'f')) return elements.sort();
  return elements
    .map((element) => {
      const type = element.charAt(0);
      const text = element.slice(2);
      const value = type === 'f' ? text : readJson(text);
      return {
        element,
        rank: TYPES.indexOf(type),
        value,
        keys: type === 'k' ? Object.entries(value as JsonObject) : [],
      };
    })
    .sort((a, b) => a.rank - b.rank || compareKeys(a.keys, b.keys) || compareValues(a.value, b.value))
    .map(({ element }) => element);
}

type Keys = readonly (readonly [name: string, value: Json | undefined])[];

function compareKeys(keysA: Keys, keysB: Keys): number {
  for (const [i, [name, value]] of keysA.entries()) {
    const other = keysB[i];
    if (other === undefined) return 1;
    const order = compareTexts(name, other[0]) || compareValues(value as Json, other[1] as Json);
    if (order !== 0) return order;
  }
  return keysA.length - keysB.length;
}

/** Orders numbers before strings, and strings before booleans. Source: value.Compare. */
function compareValues(a: Json, b: Json): number {
  const rankA = rankOf(a);
  const rankB = rankOf(b);
  if (rankA !== rankB) return rankA - rankB;
  if (typeof a === 'string') return compareTexts(a, b as string);
  return typeof a === 'object' || b === null || typeof b === 'object' ? 0 : Number(a > b) - Number(a < b);
}

const rankOf = (value: Json): number =>
  ['number', 'bigint'].includes(typeof value) ? 0 : typeof value === 'string' ? 1 : typeof value === 'boolean' ? 2 : 3;

const compareTexts = (a: string, b: string): number => (a === b ? 0 : a < b ? -1 : 1);
