import { noteRawText, rawTextOf } from './empty-lists.ts';
import { readJson, sortedJson, writeJson } from './exact-json.ts';
import { isArray, isObject, type Json, type JsonObject, ownOf } from './json.ts';
import type { Schema } from './schema.ts';

/**
 * Kubernetes keeps a RawExtension as bytes, and clients compare those bytes: the controller manager finds a DaemonSet's
 * revision that way. Decoded objects hold the parsed value, with its text attached as a note. Encoders write the text
 * while it still matches the value.
 */

/** The properties that lead to RawExtensions; lists on the way are implied. `true` marks a RawExtension. */
export type RawPaths = true | { readonly [name: string]: RawPaths };

/** Reports whether a field is a RawExtension, and not one of the raw fields that Kubernetes re-encodes. */
export const isRawExtension = ({ name }: Schema): boolean => name === 'io.k8s.apimachinery.pkg.runtime.RawExtension';

const known = new WeakMap<object, RawPaths | undefined>();

/** Returns the paths to the RawExtensions of a built-in shape, or undefined if it has none. */
export function rawPathsOf(schema: Schema): RawPaths | undefined {
  if (isRawExtension(schema)) return true;
  const { properties } = schema.items ?? schema;
  if (properties === undefined) return undefined;
  if (!known.has(properties)) {
    let paths: Record<string, RawPaths> | undefined;
    for (const name in properties) {
      const property = properties[name];
      const below = property?.proto && rawPathsOf(property);
      if (below !== undefined) paths = { ...paths, [name]: below };
    }
    known.set(properties, paths);
  }
  return known.get(properties);
}

/** Attaches their texts to the RawExtensions of an object that was parsed from `text`. */
export function noteRawTexts(object: JsonObject, text: string, schema: Schema): void {
  const paths = rawPathsOf(schema);
  if (paths !== undefined) scan(text, skipSpace(text, 0), object, paths);
}

/** Attaches the text of one RawExtension to its value. Line breaks are removed, because a watch event is one line. */
export function keepRawText(value: Json | undefined, text: string): void {
  if (!isObject(value)) return;
  const lines = text.split(/[\r\n]/);
  noteRawText(value, lines.map((line) => line.trim()).join(''));
}

/** Gives each RawExtension of `next` the text of an equal one in `old`, so that an update does not re-encode it. */
export function inheritRawTexts(next: JsonObject, old: JsonObject, schema: Schema): void {
  const paths = rawPathsOf(schema);
  if (paths === undefined) return;
  const texts = new Map(rawValues(old, paths).map((value) => [goText(value), rawText(value)]));
  for (const value of rawValues(next, paths)) {
    const text = texts.get(goText(value));
    if (text !== undefined) keepRawText(value, text);
  }
}

/** Returns the text of a RawExtension. A value without a matching text is encoded as Go encodes a map. */
export function rawText(value: Json): string {
  const text = isObject(value) ? rawTextOf(value) : undefined;
  return text !== undefined && sortedJson(readJson(text)) === sortedJson(value) ? text : goText(value);
}

/** Returns the JSON text of a value, with the RawExtensions at `paths` in their own texts. */
export function writeWithRawTexts(value: Json, paths: RawPaths | undefined): string {
  if (paths === true) return rawText(value);
  if (paths === undefined || typeof value !== 'object' || value === null) return writeJson(value);
  if (isArray(value)) return `[${value.map((item) => writeWithRawTexts(item, paths)).join(',')}]`;
  const members = Object.entries(value).flatMap(([name, inner]) =>
    inner === undefined ? [] : `${JSON.stringify(name)}:${writeWithRawTexts(inner, ownOf(paths, name))}`,
  );
  return `{${members.join(',')}}`;
}

function rawValues(value: Json | undefined, paths: RawPaths): Json[] {
  if (paths === true) return value === undefined ? [] : [value];
  if (isArray(value)) return value.flatMap((item) => rawValues(item, paths));
  return isObject(value) ? Object.entries(paths).flatMap(([name, below]) => rawValues(value[name], below)) : [];
}

/** Keys are sorted, and characters with a meaning in HTML are escaped. */
const goText = (value: Json): string =>
  sortedJson(value).replace(/[<>&\u2028\u2029]/g, (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** Walks the well-formed JSON value at `start` together with its parsed form. Returns the offset after it. */
function scan(text: string, start: number, value: Json | undefined, paths: RawPaths | undefined): number {
  const first = text[start];
  if (paths === undefined || paths === true || (first !== '{' && first !== '[')) {
    const end = endOfValue(text, start);
    if (paths === true) keepRawText(value, text.slice(start, end));
    return end;
  }
  let at = skipSpace(text, start + 1);
  for (let index = 0; at < text.length && text[at] !== '}' && text[at] !== ']'; index++) {
    if (first === '[') at = scan(text, at, isArray(value) ? value[index] : undefined, paths);
    else {
      const nameEnd = endOfValue(text, at);
      const name = JSON.parse(text.slice(at, nameEnd)) as string;
      const inner = isObject(value) ? ownOf(value, name) : undefined;
      at = scan(text, skipSpace(text, skipSpace(text, nameEnd) + 1), inner, ownOf(paths, name));
    }
    at = skipSpace(text, at);
    if (text[at] === ',') at = skipSpace(text, at + 1);
  }
  return at + 1;
}

function endOfValue(text: string, start: number): number {
  let depth = 0;
  for (let at = start; at < text.length; at++) {
    const char = text[at];
    if (char === '"') {
      for (at++; at < text.length && text[at] !== '"'; at++) if (text[at] === '\\') at++;
      if (depth === 0) return at + 1;
    } else if (char === '{' || char === '[') depth++;
    else if (depth === 0 && (char === ',' || char === '}' || char === ']')) return at;
    else if ((char === '}' || char === ']') && --depth === 0) return at + 1;
  }
  return text.length;
}

function skipSpace(text: string, start: number): number {
  let at = start;
  while (text.charCodeAt(at) <= 0x20) at++;
  return at;
}
