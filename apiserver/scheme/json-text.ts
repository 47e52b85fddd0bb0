import { readJson } from './exact-json.ts';
import { isArray, isObject, type Json } from './json.ts';
import { endOfString, memberPath, readSource, type Source } from './json-source.ts';
import { SCHEME_LIMITS } from './limits.ts';
import { countJsonValues, TooManyValues } from './value-count.ts';

/** Text that is not JSON, or JSON that is not accepted. */
export class TextError extends Error {
  override readonly name = 'TextError';
}

export interface ParsedText {
  readonly value: Json;
  /** `duplicate field "a.b"`; the last of equal names counts. */
  readonly faults: readonly string[];
  /** Whether JSON repeats a name, which is known without the work of finding the `faults`. */
  readonly hasDuplicates?: boolean;
  /** Set only for JSON that has details beyond its value: repeated names, or numbers with a fraction or an exponent. */
  readonly source?: Source;
}

/**
 * Parses JSON and finds duplicate names in an object, which JSON.parse does not report. The common case costs one scan
 * for colons: if the text and the value have the same number of names, none was lost. Errors: TextError for malformed
 * text and for nesting deeper than SCHEME_LIMITS.maxDepth.
 */
export function parseJson(given: string): ParsedText {
  const text = withoutLoneSurrogates(given);
  const { names, depth, hasFloats } = measure(text);
  if (depth > SCHEME_LIMITS.maxDepth) throw new TextError(TOO_DEEP);
  let value: Json;
  try {
    value = readJson(text);
  } catch (error) {
    throw new TextError(syntaxMessage(text, error));
  }
  const hasDuplicates = names !== countNames(value);
  if (!hasDuplicates && !hasFloats) return { value, faults: [] };
  let source: Source | undefined;
  let faults: readonly string[] | undefined;
  return {
    value,
    hasDuplicates,
    get faults() {
      return (faults ??= hasDuplicates ? duplicatesOf((source ??= readSource(text))) : []);
    },
    get source() {
      return (source ??= readSource(text));
    },
  };
}

/** Checks the number of values before a text is parsed. Errors: TooManyValues; TextError if it is also too deep. */
export function checkJsonValues(text: string, limit: number): void {
  // A value takes at least two characters.
  if (text.length <= 2 * limit || countJsonValues(text) <= limit) return;
  throw measure(text).depth > SCHEME_LIMITS.maxDepth ? new TextError(TOO_DEEP) : new TooManyValues(limit);
}

const TOO_DEEP = 'json: exceeded max depth';

/** A run of escaped backslashes and surrogate pairs, or of lone surrogates (captured). */
const SURROGATES =
  /(?:\\ud[89ab][\da-f]{2}\\ud[c-f][\da-f]{2}|\\\\){1,64}|((?:\\ud(?:[c-f][\da-f]{2}|[89ab][\da-f]{2}(?!\\ud[c-f][\da-f]{2}))){1,64})/gi;

/** Go decodes a lone surrogate as U+FFFD. */
const withoutLoneSurrogates = (text: string): string =>
  text.includes('\\u') && /\\ud[89a-f]/i.test(text)
    ? text.replace(SURROGATES, (all, lone?: string) => (lone ? '\\ufffd'.repeat(lone.length / 6) : all))
    : text;

/** Counts the colons outside of strings, and finds the deepest nesting and numbers that are not written as integers. */
function measure(text: string): { readonly names: number; readonly depth: number; readonly hasFloats: boolean } {
  let names = 0;
  let depth = 0;
  let deepest = 0;
  let hasFloats = false;
  for (let i = 0; i < text.length; i++) {
    switch (text.charCodeAt(i)) {
      case 0x22:
        i = endOfString(text, i);
        break;
      case 0x3a:
        names++;
        break;
      case 0x7b:
      case 0x5b:
        if (++depth > deepest) deepest = depth;
        break;
      case 0x7d:
      case 0x5d:
        depth--;
        break;
      case 0x2e:
      case 0x45:
      case 0x65:
        // The `e` of true and false follows a letter.
        hasFloats ||= text.charCodeAt(i - 1) <= 0x39;
        break;
    }
  }
  return { names, depth: deepest, hasFloats };
}

/** Errors: TextError for a number that is too large, which JSON.parse reads as Infinity. */
function countNames(value: Json | undefined): number {
  let count = 0;
  if (isArray(value)) {
    for (const item of value) count += countNames(item);
  } else if (isObject(value)) {
    for (const name in value) count += 1 + countNames(value[name]);
  } else if (typeof value === 'number' && !Number.isFinite(value)) {
    throw new TextError('json: cannot unmarshal number into Go value of type float64');
  }
  return count;
}

function duplicatesOf(root: Source): readonly string[] {
  const faults: string[] = [];
  const walk = (source: Source, path: string): void => {
    if (source.type === 'array') for (const [i, item] of source.items.entries()) walk(item, `${path}[${i}]`);
    if (source.type !== 'object') return;
    const counts = new Map<string, number>();
    for (const [name, inner] of source.members) {
      counts.set(name, (counts.get(name) ?? 0) + 1);
      if (counts.get(name) === 2 && faults.length < SCHEME_LIMITS.maxReportedFaults)
        faults.push(`duplicate field "${memberPath(path, name)}"`);
      walk(inner, memberPath(path, name));
    }
  };
  walk(root, '');
  return [...new Set(faults)];
}

/** Returns Go's message for the most common syntax errors, which is the one that users know. */
function syntaxMessage(text: string, error: unknown): string {
  const detail = error instanceof Error ? error.message : '';
  if (text.trim() === '') return 'unexpected end of JSON input';
  if (/end of JSON input|Unterminated string/.test(detail)) return 'unexpected end of JSON input';
  const position = Number(/position (\d+)/.exec(detail)?.[1] ?? Number.NaN);
  if (Number.isNaN(position)) {
    const token = /Unexpected token '?(.)/u.exec(detail)?.[1];
    return token === undefined
      ? `invalid JSON: ${detail}`
      : `invalid character '${token}' looking for beginning of value`;
  }
  const char = [...text.slice(position, position + 2)][0] ?? '';
  const context = CONTEXTS.find(([words]) => detail.includes(words))?.[1] ?? `at offset ${position}`;
  return char === '' ? 'unexpected end of JSON input' : `invalid character '${char}' ${context}`;
}

/** Fragments of V8's messages, with Go's for the same error. */
const CONTEXTS = [
  ['after property name', 'after object key'],
  ['property name', 'looking for beginning of object key string'],
  ['after property value', 'after object key:value pair'],
  ['after array element', 'after array element'],
  ['after JSON', 'after top-level value'],
  ['Bad escaped character', 'in string escape code'],
] as const;
