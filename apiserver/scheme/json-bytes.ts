/**
 * Finds one value in JSON bytes without decoding the rest. The bytes are well-formed JSON without spaces between tokens
 * (as JSON.stringify writes it); positions are byte offsets.
 */

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;
const COMMA = 0x2c;

export interface Span {
  readonly start: number;
  readonly end: number;
}

/** Returns the value of property `name` of the object that starts at `start`, or undefined if it has none. */
export function findProperty(bytes: Buffer, start: number, name: string): Span | undefined {
  const at = valueStart(bytes, start, name);
  return at < 0 ? undefined : { start: at, end: skipValue(bytes, at) };
}

/** Returns the values of the object that starts at `start`. Their names are byte strings, with escapes as written. */
export function propertiesOf(bytes: Buffer, start: number): readonly (Span & { readonly name: string })[] {
  const properties = [];
  for (let position = start + 1; bytes[position] === QUOTE; ) {
    const keyEnd = skipString(bytes, position);
    const end = skipValue(bytes, keyEnd + 1);
    properties.push({ name: bytes.toString('latin1', position + 1, keyEnd - 1), start: keyEnd + 1, end });
    position = bytes[end] === COMMA ? end + 1 : end;
  }
  return properties;
}

/** Returns the string at a path of property names, or '' if there is none. */
export function textAt(bytes: Buffer, path: readonly string[]): string {
  let at = 0;
  for (const name of path) at = bytes[at] === OPEN_OBJECT ? valueStart(bytes, at, name) : -1;
  return bytes[at] === QUOTE ? (JSON.parse(bytes.toString('utf8', at, skipString(bytes, at))) as string) : '';
}

/** Returns the offset of a property's value, or -1. */
function valueStart(bytes: Buffer, start: number, name: string): number {
  let position = start + 1;
  while (bytes[position] === QUOTE) {
    const keyEnd = skipString(bytes, position);
    if (keyEnd - position - 2 === name.length && startsWithAt(bytes, name, position + 1)) return keyEnd + 1;
    const valueEnd = skipValue(bytes, keyEnd + 1);
    position = bytes[valueEnd] === COMMA ? valueEnd + 1 : valueEnd;
  }
  return -1;
}

/** Reports whether the bytes from `start` on begin with `text`, which is ASCII. */
export function startsWithAt(bytes: Buffer, text: string, start: number): boolean {
  for (let i = 0; i < text.length; i++) if (bytes[start + i] !== text.charCodeAt(i)) return false;
  return true;
}

/** Returns the offset after the value at `start`; beyond the end of `bytes` for an unclosed object or list. */
export function skipValue(bytes: Buffer, start: number): number {
  const first = bytes[start];
  if (first === QUOTE) return skipString(bytes, start);
  if (first !== OPEN_OBJECT && first !== OPEN_ARRAY) return skipScalar(bytes, start);
  let depth = 0;
  for (let position = start; position < bytes.length; position++) {
    const byte = bytes[position];
    if (byte === QUOTE) position = skipString(bytes, position) - 1;
    else if (byte === OPEN_OBJECT || byte === OPEN_ARRAY) depth++;
    else if ((byte === CLOSE_OBJECT || byte === CLOSE_ARRAY) && --depth === 0) return position + 1;
  }
  return bytes.length + 1;
}

/** Most strings end within this many bytes, which are scanned inline because `indexOf` is a native call. */
const SHORT_BYTES = 64;

function skipString(bytes: Buffer, start: number): number {
  let position = start + 1;
  for (const last = Math.min(bytes.length, position + SHORT_BYTES); position < last; position++) {
    const byte = bytes[position];
    if (byte === QUOTE) return position + 1;
    if (byte === BACKSLASH) position++;
  }
  for (let end = bytes.indexOf(QUOTE, position); end >= 0; end = bytes.indexOf(QUOTE, end + 1)) {
    let backslashes = 0;
    while (bytes[end - 1 - backslashes] === BACKSLASH) backslashes++;
    if (backslashes % 2 === 0) return end + 1;
  }
  return bytes.length;
}

function skipScalar(bytes: Buffer, start: number): number {
  let end = start;
  for (; end < bytes.length; end++) {
    const byte = bytes[end];
    if (byte === COMMA || byte === CLOSE_OBJECT || byte === CLOSE_ARRAY) break;
  }
  return end;
}
