import { keyText } from '../access.ts';
import { CostExceeded, EvaluationError } from '../errors.ts';
import { overload, type WrittenOverload } from '../functions.ts';
import { CEL_LIMITS } from '../limits.ts';
import { List, lengthOf, type Value } from '../values.ts';
import { formatText } from './formatting.ts';
import { partsMatching } from './patterns.ts';

/** The functions index strings by code point. Plain ASCII needs no conversion. */
const isPlain = (text: string): boolean => lengthOf(text) === text.length;

function slice(text: string, start: bigint, end = BigInt(lengthOf(text))): string {
  const length = BigInt(lengthOf(text));
  if (start > end && start <= length)
    throw new EvaluationError(`invalid substring range. start: ${start}, end: ${end}`);
  if (start < 0n || start > length) throw new EvaluationError(`index out of range: ${start}`);
  if (end < 0n || end > length) throw new EvaluationError(`index out of range: ${end}`);
  if (isPlain(text)) return text.slice(Number(start), Number(end));
  return [...text].slice(Number(start), Number(end)).join('');
}

function part(text: string, start: bigint, end: bigint): string {
  if (start > end) throw new EvaluationError(`invalid substring range. start: ${start}, end: ${end}`);
  return slice(text, start, end);
}

/** The empty string matches at the start position. Nothing matches beyond the end. */
const atMostLength = (text: string, index: bigint): bigint => BigInt(Math.min(Number(index), lengthOf(text)));

function indexOf(text: string, sought: string, from = 0n): bigint {
  if (from < 0n) throw new EvaluationError(`index out of range: ${from}`);
  if (sought === '') return atMostLength(text, from);
  if (from >= BigInt(lengthOf(text))) return -1n;
  const found = text.indexOf(sought, slice(text, 0n, from).length);
  return found < 0 ? -1n : BigInt(lengthOf(text.slice(0, found)));
}

function lastIndexOf(text: string, sought: string, from = BigInt(Math.max(0, lengthOf(text) - 1))): bigint {
  if (from < 0n) throw new EvaluationError(`index out of range: ${from}`);
  if (sought === '') return atMostLength(text, from);
  if (from >= BigInt(lengthOf(text))) return -1n;
  const found = text.lastIndexOf(sought, slice(text, 0n, from).length);
  return found < 0 ? -1n : BigInt(lengthOf(text.slice(0, found)));
}

/** An empty search string matches before each character and at the end. */
function replace(text: string, old: string, by: string, times = -1n): string {
  if (old !== '') return join(split(text, old, times < 0n ? times : times + 1n), by);
  const parts = ['', ...text, ''];
  const count = times < 0n ? parts.length : Number(times) + 1;
  return join(parts.slice(0, count), by) + parts.slice(count).join('');
}

/** The result can be as long as the product of the arguments' sizes, so its length is checked first. */
function join(parts: readonly unknown[], by = ''): string {
  const length = parts.reduce<number>((sum, one) => sum + String(one).length + by.length, -by.length);
  if (length > CEL_LIMITS.textLength) throw new CostExceeded();
  return parts.join(by);
}

/** Splits a text into at most `most` parts, of which the last has the rest. */
export function split(text: string, by: string, most = -1n): readonly string[] {
  if (most === 0n) return [];
  const parts = by === '' ? [...text] : text.split(by);
  if (most < 0n || parts.length <= Number(most)) return parts;
  const kept = parts.slice(0, Number(most) - 1);
  return [...kept, parts.slice(Number(most) - 1).join(by)];
}

const QUOTED: Readonly<Record<string, string>> = {
  '\x07': '\\a',
  '\b': '\\b',
  '\f': '\\f',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\v': '\\v',
  '\\': '\\\\',
  '"': '\\"',
};
// biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what is escaped.
const quoted = (text: string): string => `"${text.replace(/[\x07\b\f\n\r\t\v\\"]/g, (one) => QUOTED[one] ?? one)}"`;

/** Unicode's white space, which differs from JavaScript's class. */
const SPACE = '[\\t-\\r \\u0085\\u00a0\\u1680\\u2000-\\u200a\\u2028\\u2029\\u202f\\u205f\\u3000]';
/** The lookbehind keeps the time linear for spaces inside a text. */
const SPACES = new RegExp(`^${SPACE}+|(?<!${SPACE})${SPACE}+$`, 'g');

function stringsOf(list: List): readonly Value[] {
  const values = list.values();
  const odd = values.find((value) => typeof value !== 'string');
  if (odd !== undefined) throw new EvaluationError(`join: invalid input: ${keyText(odd)}`);
  return values;
}

const strings: readonly WrittenOverload[] = [
  overload('string->charAt(int): string', (text: string, at: bigint) =>
    at === BigInt(lengthOf(text)) ? '' : slice(text, at, at + 1n),
  ),
  overload('string->indexOf(string): int', (text: string, sought: string) => indexOf(text, sought)),
  overload('string->indexOf(string, int): int', indexOf),
  overload('string->lastIndexOf(string): int', (text: string, sought: string) =>
    sought === '' ? BigInt(lengthOf(text)) : lastIndexOf(text, sought),
  ),
  overload('string->lastIndexOf(string, int): int', lastIndexOf),
  overload('string->lowerAscii(): string', (text: string) => text.replace(/[A-Z]+/g, (part) => part.toLowerCase())),
  overload('string->upperAscii(): string', (text: string) => text.replace(/[a-z]+/g, (part) => part.toUpperCase())),
  overload('string->replace(string, string): string', (text: string, old: string, by: string) =>
    replace(text, old, by),
  ),
  overload('string->replace(string, string, int): string', replace),
  overload('string->split(string): list<string>', (text: string, by: string) => new List(split(text, by))),
  overload(
    'string->split(string, int): list<string>',
    (text: string, by: string, most: bigint) => new List(split(text, by, most)),
  ),
  overload('string->substring(int): string', (text: string, start: bigint) => slice(text, start)),
  overload('string->substring(int, int): string', part),
  overload('string->trim(): string', (text: string) => text.replace(SPACES, '')),
  overload('list<string>->join(): string', (list: List) => join(stringsOf(list))),
  overload('list<string>->join(string): string', (list: List, by: string) => join(stringsOf(list), by)),
  overload('strings.quote(string): string', quoted),
  overload('string->format(list<dyn>): string', formatText),
  overload('string->find(string): string', (text: string, pattern: string) => partsMatching(text, pattern, 1)[0] ?? ''),
  overload(
    'string->findAll(string): list<string>',
    (text: string, pattern: string) => new List(partsMatching(text, pattern)),
  ),
  overload(
    'string->findAll(string, int): list<string>',
    (text: string, pattern: string, most: bigint) =>
      new List(partsMatching(text, pattern, most < 0n ? undefined : Number(most))),
  ),
  overload('jsonpatch.escapeKey(string): string', (text: string) => text.replaceAll('~', '~0').replaceAll('/', '~1')),
];

export const TEXTS: readonly WrittenOverload[] = strings;
