import type { Field } from './shapes.ts';

const RANGES = {
  int32: [-(2n ** 31n), 2n ** 31n - 1n],
  uint32: [0n, 2n ** 32n - 1n],
  int64: [-(2n ** 63n), 2n ** 63n - 1n],
  uint64: [0n, 2n ** 64n - 1n],
} as const;

const NUMBER = /^(-?)(0|[1-9][0-9]*)(?:\.([0-9]+))?(?:[eE]([+-]?[0-9]+))?$/;

/** The maximum digits of a 64-bit integer. Longer numbers are rejected without expanding their exponent. */
const MAX_DIGITS = 20;

/** Returns the integer value of a JSON number (`1.50e1` is 15), or undefined if it is not an integer of that type. */
export function integerOf(type: keyof typeof RANGES, text: string): bigint | undefined {
  const [, sign = '', whole = '', fraction = '', exponent = '0'] = NUMBER.exec(text) ?? [];
  if (whole === '') return undefined;
  const digits = (whole + fraction).replace(/^0+/, '');
  const significant = digits.replace(/(?<!0)0+$/, '');
  const zeros = digits.length - significant.length - fraction.length + Number(exponent);
  if (significant === '') return 0n;
  if (zeros < 0 || significant.length + zeros > MAX_DIGITS) return undefined;
  const value = BigInt(`${sign}${significant}${'0'.repeat(zeros)}`);
  const [min, max] = RANGES[type];
  return value >= min && value <= max ? value : undefined;
}

/** Decodes standard or URL-safe base64, with or without padding. Returns undefined if it is invalid. */
export function base64Of(text: string): Uint8Array | undefined {
  const digits = /[\r\n]/.test(text) ? text.replace(/[\r\n]/g, '') : text;
  const alphabet = /[-_]/.test(digits) ? /[^A-Za-z0-9_-]/ : /[^A-Za-z0-9+/]/;
  let end = digits.length;
  if (text.length % 4 === 0) {
    if (digits.length % 4 !== 0) return undefined;
    if (digits.endsWith('==')) end -= 2;
    else if (digits.endsWith('=')) end -= 1;
  }
  if (end % 4 === 1 || alphabet.test(digits.slice(0, end))) return undefined;
  return Buffer.from(digits, 'base64');
}

/** Returns the number of an enum value given by name or number. The caller ignores an unknown name. */
export function enumOf(field: Field, kind: string, text: string): number | 'unknown name' | undefined {
  if (kind === 'string') return field.numberOf(text) ?? 'unknown name';
  if (kind !== 'number') return undefined;
  const number = integerOf('int32', text);
  return number === undefined ? undefined : Number(number);
}
