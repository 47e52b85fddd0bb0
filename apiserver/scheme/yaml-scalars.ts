import { wholeNumber } from './exact-json.ts';
import { TextError } from './json-text.ts';

/**
 * The value of a YAML scalar without quotes, in the dialect of Go's yaml.v2, which Kubernetes reads: booleans and
 * octals of YAML 1.1, no base-60 numbers, and text where a number would be out of range. Source: yaml.v2 resolve.go.
 */

export type YamlScalar = null | boolean | number | bigint | string;

const WORDS: ReadonlyMap<string, YamlScalar> = new Map<string, YamlScalar>([
  ...['', '~', 'null', 'Null', 'NULL'].map((word) => [word, null] as const),
  ...['y', 'Y', 'yes', 'Yes', 'YES', 'true', 'True', 'TRUE', 'on', 'On', 'ON'].map((word) => [word, true] as const),
  ...['n', 'N', 'no', 'No', 'NO', 'false', 'False', 'FALSE', 'off', 'Off', 'OFF'].map((word) => [word, false] as const),
  ...['.nan', '.NaN', '.NAN'].map((word) => [word, Number.NaN] as const),
  ...['.inf', '.Inf', '.INF', '+.inf', '+.Inf', '+.INF'].map((word) => [word, Number.POSITIVE_INFINITY] as const),
  ...['-.inf', '-.Inf', '-.INF'].map((word) => [word, Number.NEGATIVE_INFINITY] as const),
]);

const WHOLE = /^([+-]?)(0[xX][0-9a-fA-F]+|0[oO][0-7]+|0[bB][01]+|0[0-7]*|[1-9]\d*)$/;
const FLOAT = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:[eE][-+]?\d+)?$/;
const MAX_UINT64 = 2n ** 64n - 1n;
const MIN_INT64 = -(2n ** 63n);

/** A scalar that was written without quotes and without a tag. */
export function plainScalar(text: string): YamlScalar {
  const word = WORDS.get(text);
  if (word !== undefined) return word;
  const first = text[0] as string;
  if (!'+-.0123456789'.includes(first)) return text;
  const compact = first === '.' ? text.replace(/(?<=\d)_(?=\d)/g, '') : text.replaceAll('_', '');
  const whole = WHOLE.exec(compact);
  if (whole !== null && compact.replace(/^[+-]?0[xob]?0*/i, '').length <= 65) {
    const size = BigInt(octal(whole[2] as string));
    const value = whole[1] === '-' ? -size : size;
    if (value >= MIN_INT64 && value <= (whole[1] === '' ? MAX_UINT64 : MAX_UINT64 / 2n)) return wholeNumber(value);
  }
  if (!FLOAT.test(compact)) return text;
  const value = Number(compact);
  if (!Number.isFinite(value)) return text;
  // The document is converted to JSON, in which a float without a fraction is written as an integer.
  return Number.isInteger(value) && Math.abs(value) < 1e21 ? wholeNumber(String(value)) : value;
}

/** 0644 is octal, which JavaScript writes as 0o644. */
const octal = (digits: string): string => (/^0\d/.test(digits) ? `0o${digits.slice(1)}` : digits);

const BASE64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;
const TAG = 'tag:yaml.org,2002:';
const TYPES: Readonly<Record<string, (value: YamlScalar) => boolean>> = {
  null: (value) => value === null,
  bool: (value) => typeof value === 'boolean',
  int: (value) => typeof value === 'bigint' || Number.isInteger(value),
  float: (value) => typeof value === 'number' || typeof value === 'bigint',
};

/** A scalar with a tag: `!!str 1`. Tags that YAML does not define leave the text as it is. Errors: TextError. */
export function taggedScalar(text: string, tag: string): YamlScalar {
  const type = tag.startsWith(TAG) ? tag.slice(TAG.length) : '';
  if (type === 'binary') {
    if (!BASE64.test(text.replace(/[\r\n]/g, '')))
      throw new TextError('yaml: !!binary value contains invalid base64 data');
    return Buffer.from(text, 'base64').toString('utf8');
  }
  const fits = Object.hasOwn(TYPES, type) ? TYPES[type] : undefined;
  if (fits === undefined) return text;
  const value = plainScalar(text);
  const isFloat = typeof value === 'number' && !WHOLE.test(text.replaceAll('_', ''));
  if (type === 'int' && isFloat) throw new TextError(`yaml: cannot decode !!float \`${text}\` as a !!int`);
  if (fits(value)) return type === 'float' ? Number(value) : value;
  throw new TextError(`yaml: cannot decode !!${typeName(value)} \`${text}\` as a !!${type}`);
}

function typeName(value: YamlScalar): string {
  if (value === null) return 'null';
  if (typeof value === 'string') return 'str';
  if (typeof value === 'boolean') return 'bool';
  return TYPES['int']?.(value) ? 'int' : 'float';
}
