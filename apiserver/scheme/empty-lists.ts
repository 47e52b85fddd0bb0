import type { Json, JsonObject } from './json.ts';

const EMPTY = Symbol('empty lists and maps');
const RAW_TEXT = Symbol('text of a RawExtension');
type Noting = { [EMPTY]?: Readonly<Record<string, Json>>; [RAW_TEXT]?: string };

/**
 * Records that a request body had an empty list or map where the decoded object has nothing. Go distinguishes the two
 * until the object is written: in messages, and where a default applies only to absent values. The note is not a
 * property, so encoders, comparisons and patches do not see it.
 */
export function noteEmpty(owner: JsonObject, name: string, value: Json): void {
  note(owner, { ...(owner as Noting)[EMPTY], [name]: value });
}

const note = (owner: JsonObject, value: Readonly<Record<string, Json>>): void => {
  Object.defineProperty(owner, EMPTY, { value, configurable: true });
};

/** The empty list or map that the body had there; undefined when it had none. */
export const emptyAt = (owner: object, name: string): Json | undefined => (owner as Noting)[EMPTY]?.[name];

/** Attaches the text from which a RawExtension was parsed; see raw-extension.ts. */
export function noteRawText(value: JsonObject, text: string): void {
  Reflect.defineProperty(value, RAW_TEXT, { value: text, configurable: true });
}

export const rawTextOf = (value: JsonObject): string | undefined => (value as Noting)[RAW_TEXT];

export function copyNotes(from: JsonObject, to: JsonObject): void {
  const notes = (from as Noting)[EMPTY];
  if (notes !== undefined) note(to, notes);
  const text = rawTextOf(from);
  if (text !== undefined) noteRawText(to, text);
}
