import { randomUUID } from 'node:crypto';
import { BoundedMap } from '../../base/bounded-map.ts';
import { writeJson } from './exact-json.ts';
import { isArray, isObject, type Json, type JsonObject } from './json.ts';
import { SCHEME_LIMITS } from './limits.ts';

/**
 * The field sets of metadata.managedFields (FieldsV1) are often larger than the rest of an object, and all objects that
 * one program writes have equal ones. Each set is kept once, frozen and with its text: objects share it, and reading or
 * writing an object neither parses nor encodes it again.
 */

/** Texts by their sets, as long as other code holds the set. */
const texts = new WeakMap<object, string>();

const byText = new BoundedMap<JsonObject>(SCHEME_LIMITS.fieldSetsBytes);

/**
 * The shared set with the same content. `set` must be in the form in which sets are stored; it is frozen when it
 * becomes the shared one.
 */
export function shareFieldSet(set: JsonObject): JsonObject {
  if (texts.has(set)) return set;
  return share(JSON.stringify(set), () => set);
}

export const isSharedFieldSet = (value: Json | undefined): value is JsonObject => isObject(value) && texts.has(value);

/** The length of a shared set's JSON. */
export const fieldSetCharacters = (set: JsonObject): number => texts.get(set)?.length ?? 0;

/** Returns the shared set that has this JSON text, if there is one. */
export const findFieldSet = (text: string): JsonObject | undefined => byText.get(text);

/** A set consists of property names, so it refers to no larger text. */
function share(text: string, create: () => JsonObject): JsonObject {
  const keep = (ownText: string): JsonObject => {
    const set = freeze(create());
    texts.set(set, ownText);
    return set;
  };
  return byText.derive(text, keep, () => text.length * SCHEME_LIMITS.fieldSetBytesPerCharacter);
}

function freeze(set: JsonObject): JsonObject {
  for (const name in set) {
    const inner = set[name];
    if (isObject(inner) && !Object.isFrozen(inner)) freeze(inner);
  }
  return Object.freeze(set);
}

/** Placeholder for a set in JSON texts. Clients cannot guess it. */
const MARK = `fields:${randomUUID()}:`;
const FIELDS = '"fieldsV1":{';

/** The options of `parseWithFieldSets` for a stored object. */
export const FROM_STORE = { objectOf: (value: Json): Json => value, learns: true } as const;

/**
 * Runs `parse` on the text of an object without its field sets, and inserts shared ones into the result. `learns`: the
 * text comes from the store, so unknown sets are cached unchanged. Errors: those of `parse`.
 */
export function parseWithFieldSets<T>(
  text: string,
  parse: (text: string) => T,
  { objectOf, learns }: { readonly objectOf: (parsed: T) => Json; readonly learns: boolean },
): T {
  const first = text.indexOf(FIELDS);
  if (first < 0) return parse(text);
  const sets: JsonObject[] = [];
  let short = '';
  let copied = 0;
  for (let at = first; at >= 0; at = text.indexOf(FIELDS, at)) {
    const start = at + FIELDS.length - 1;
    const recognized = recentAt(text, start);
    const end = recognized === undefined ? endOfObject(text, start) : start + recognized.length;
    if (end < 0) break;
    at = end;
    const set = knownSet(recognized ?? text.slice(start, end), learns);
    if (set === undefined) continue;
    if (recognized === undefined && end - start <= RECENT_CHARACTERS)
      recent = [texts.get(set) as string, ...recent.slice(0, RECENT_SETS - 1)];
    short += `${text.slice(copied, start)}"${MARK}${sets.length}"`;
    copied = end;
    sets.push(set);
  }
  if (sets.length === 0) return parse(text);
  let parsed: T;
  try {
    parsed = parse(short + text.slice(copied));
  } catch {
    // The error must report offsets in the whole text.
    return parse(text);
  }
  // Outside of metadata.managedFields a text that looks like a set may be anything.
  return restore(objectOf(parsed), sets) ? parsed : parse(text);
}

/** The texts of the sets that were read last, the latest first. Comparing with them is faster than scanning a set. */
let recent: string[] = [];
const RECENT_SETS = 16;
const RECENT_CHARACTERS = 16 * 1024;

function recentAt(text: string, start: number): string | undefined {
  const i = recent.findIndex(
    (one) => text[start + one.length - 1] === '}' && text.slice(start, start + one.length) === one,
  );
  if (i > 0) recent.unshift(...recent.splice(i, 1));
  return i < 0 ? undefined : recent[0];
}

function knownSet(text: string, learns: boolean): JsonObject | undefined {
  const known = findFieldSet(text);
  if (known !== undefined || !learns) return known;
  try {
    return share(text, () => JSON.parse(text) as JsonObject);
  } catch (error) {
    // Parsing the whole text reports the error.
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** Returns the offset after the object that begins at `start`, or -1 if it is unterminated. */
function endOfObject(text: string, start: number): number {
  let depth = 0;
  for (let i = start; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code === 0x22) {
      for (i++; i < text.length; i++) {
        const inner = text.charCodeAt(i);
        if (inner === 0x22) break;
        if (inner === 0x5c) i++;
      }
    } else if (code === 0x7b) depth++;
    else if (code === 0x7d && --depth === 0) return i + 1;
  }
  return -1;
}

/** Restores the field sets. Returns false if the marks are not in the expected places. */
function restore(value: Json, sets: readonly JsonObject[]): boolean {
  const metadata = isObject(value) ? value['metadata'] : undefined;
  const entries = isObject(metadata) ? metadata['managedFields'] : undefined;
  if (!isArray(entries)) return false;
  let next = 0;
  for (const entry of entries) {
    if (!isObject(entry) || entry['fieldsV1'] !== MARK + next) continue;
    entry['fieldsV1'] = sets[next++] as JsonObject;
  }
  return next === sets.length;
}

/** The JSON text of an object; the texts of shared field sets are put in as they are. */
export function writeWithFieldSets(object: JsonObject): string {
  const { metadata } = object;
  const entries = isObject(metadata) ? metadata['managedFields'] : undefined;
  if (!isArray(entries)) return writeJson(object);
  const sets: string[] = [];
  const marked = entries.map((entry) => {
    const set = isObject(entry) ? entry['fieldsV1'] : undefined;
    const text = isObject(set) ? texts.get(set) : undefined;
    if (text === undefined) return entry;
    sets.push(text);
    return { ...(entry as JsonObject), fieldsV1: `${MARK}${sets.length - 1}` };
  });
  const text = writeJson({ ...object, metadata: { ...(metadata as JsonObject), managedFields: marked } });
  let whole = '';
  let copied = 0;
  for (const [i, set] of sets.entries()) {
    const mark = `"${MARK}${i}"`;
    const at = text.indexOf(mark, copied);
    whole += text.slice(copied, at) + set;
    copied = at + mark.length;
  }
  return whole + text.slice(copied);
}
