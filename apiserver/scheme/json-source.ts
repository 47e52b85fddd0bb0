import { readJson } from './exact-json.ts';
import type { Json } from './json.ts';
import { SCHEME_LIMITS } from './limits.ts';

/**
 * JSON as it was written, with the details that JSON.parse loses: repeated names, their order and the spelling of
 * numbers.
 */
export type Source =
  | { readonly type: 'object'; readonly members: readonly (readonly [name: string, value: Source])[] }
  | { readonly type: 'array'; readonly items: readonly Source[] }
  | { readonly type: 'scalar'; readonly text: string };

const SEPARATORS = /[\s,:]*/y;
const WORD = /[^\s,\]}]+/y;

/** Reads a text that JSON.parse has accepted and whose depth is bounded. */
export function readSource(text: string): Source {
  let at = 0;
  const skip = (pattern: RegExp): string => {
    pattern.lastIndex = at;
    pattern.test(text);
    at = pattern.lastIndex;
    return text.charAt(at);
  };
  const scalar = (): string => {
    const start = at;
    if (text[at] === '"') at = endOfString(text, at) + 1;
    else skip(WORD);
    return text.slice(start, at);
  };
  const value = (): Source => {
    const first = skip(SEPARATORS);
    if (first !== '{' && first !== '[') return { type: 'scalar', text: scalar() };
    const members: [string, Source][] = [];
    const items: Source[] = [];
    at++;
    while (!']}'.includes(skip(SEPARATORS))) {
      if (first === '{') members.push([JSON.parse(scalar()) as string, value()]);
      else items.push(value());
    }
    at++;
    return first === '{' ? { type: 'object', members } : { type: 'array', items };
  };
  return value();
}

/** Returns the value of a source; the last of equal names counts. */
export function sourceValue(source: Source): Json {
  if (source.type === 'scalar') return readJson(source.text);
  if (source.type === 'array') return source.items.map(sourceValue);
  return Object.fromEntries(source.members.map(([name, inner]) => [name, sourceValue(inner)]));
}

/** Returns the offset of the closing quote of the string that begins at `start`, or the length of the text. */
export function endOfString(text: string, start: number): number {
  let end = start;
  for (;;) {
    end = text.indexOf('"', end + 1);
    if (end < 0) return text.length;
    let backslashes = 0;
    while (text.charCodeAt(end - 1 - backslashes) === 0x5c) backslashes++;
    if (backslashes % 2 === 0) return end;
  }
}

/** `spec` and `ports` are `spec.ports`. A very long path is cut, because each of many errors repeats it. */
export function memberPath(path: string, name: string): string {
  const left = SCHEME_LIMITS.maxPathLength - path.length;
  if (left < 0) return path;
  const shown = name.length > left ? `${name.slice(0, left)}...` : name;
  return path === '' ? shown : `${path}.${shown}`;
}
