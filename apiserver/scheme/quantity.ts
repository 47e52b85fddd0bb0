import { BoundedMap } from '../../base/bounded-map.ts';
import { SCHEME_LIMITS } from './limits.ts';

/**
 * A quantity of Kubernetes (`500m`, `2Gi`, `1e3`), exact down to a billionth of the unit. The format is remembered, so
 * that it is written as it was given. Source: apimachinery pkg/api/resource.
 */
export interface Quantity {
  /** The value in units of 10^-9. */
  readonly nanos: bigint;
  readonly format: 'decimal' | 'binary' | 'exponent';
}

const NANOS = 1_000_000_000n;
const DECIMAL: readonly (readonly [suffix: string, exponent: number])[] = [
  ['n', -9],
  ['u', -6],
  ['m', -3],
  ['', 0],
  ['k', 3],
  ['M', 6],
  ['G', 9],
  ['T', 12],
  ['P', 15],
  ['E', 18],
];
const BINARY = ['', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei'] as const;
const FORM = /^([+-]?)(\d*)(?:\.(\d*))?(Ki|Mi|Gi|Ti|Pi|Ei|[numkMGTPE]|[eE][+-]?\d+)?$/;
/** 2^63 - 1, the largest quantity with a binary suffix. */
const MAX = 9_223_372_036_854_775_807n * NANOS;

/** kube-apiserver's error for an invalid quantity. */
export const QUANTITY_FORM =
  "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'";

/** Quantities by their texts: a cluster has few, and each write of a Pod reads all of its own several times. */
const known = new BoundedMap<Quantity | undefined>(SCHEME_LIMITS.quantitiesBytes);

/** Returns undefined for an invalid quantity. More than nine decimal places are rounded up. */
export function parseQuantity(text: string): Quantity | undefined {
  // Caching costs more than parsing, so an object with very many different quantities mostly bypasses the cache.
  return known.get(text) ?? (++misses % 8 === 0 ? known.derive(text, readQuantity) : readQuantity(text));
}

let misses = 0;

function readQuantity(text: string): Quantity | undefined {
  const match = FORM.exec(text);
  const [, sign = '', whole = '', fraction = '', suffix = ''] = match ?? [];
  // As in Kubernetes, the digits may be missing: `m` is zero.
  if (match === null || text === '' || suffix.length > 100) return undefined;
  const binary = BINARY.indexOf(suffix as (typeof BINARY)[number]);
  const isBinary = suffix !== '' && binary > 0;
  const exponent = isBinary ? 0 : exponentOf(suffix);
  // An exponent of a million would exhaust memory.
  if (Math.abs(exponent) > 300 || whole.length + fraction.length > 300) return undefined;
  // The canonical form moves digits into the exponent or a suffix into digits, and must be readable too.
  if (whole.length + exponent > 200) return undefined;
  const digits = BigInt(`${whole}${fraction}` || '0') * (isBinary ? 1n << BigInt(10 * binary) : 1n);
  const shift = exponent + 9 - fraction.length;
  const size = shift >= 0 ? digits * 10n ** BigInt(shift) : roundedUp(digits, 10n ** BigInt(-shift));
  const bounded = isBinary && size > MAX ? MAX : size;
  const format = isBinary ? 'binary' : /^[eE]/.test(suffix) && suffix.length > 1 ? 'exponent' : 'decimal';
  return { nanos: sign === '-' ? -bounded : bounded, format };
}

/** Returns the power of ten by which Kubernetes scales a valid quantity's digits, unless it needs a big number. */
export function scaleOfQuantity(text: string): number | undefined {
  const [, , whole = '', fraction = '', suffix = ''] = FORM.exec(text) ?? [];
  const length = Math.max(1, whole.replace(/^0+/, '').length) + fraction.length;
  const binary = BINARY.indexOf(suffix as (typeof BINARY)[number]);
  if (binary > 0) return fraction === '' && length + 3 * binary < 15 ? 0 : undefined;
  const scale = exponentOf(suffix) - fraction.length;
  return length <= 19 && scale >= -9 ? scale : undefined;
}

/** The cached canonical text of each quantity. */
const texts = new WeakMap<Quantity, string>();

/** The canonical text: no fraction, the largest suffix that keeps it whole. */
export function formatQuantity(quantity: Quantity): string {
  let text = texts.get(quantity);
  if (text === undefined) texts.set(quantity, (text = writeQuantity(quantity)));
  return text;
}

function writeQuantity({ nanos, format }: Quantity): string {
  if (nanos === 0n) return '0';
  const sign = nanos < 0n ? '-' : '';
  const size = nanos < 0n ? -nanos : nanos;
  // Binary suffixes are used only for integers of at least 1024; smaller values and fractions are written as decimals.
  if (format === 'binary' && size >= 1024n * NANOS && size % NANOS === 0n) return sign + binaryText(size / NANOS);
  let digits = size;
  let exponent = -9;
  while (digits % 1000n === 0n) {
    digits /= 1000n;
    exponent += 3;
  }
  if (format === 'exponent' || exponent > 18) return `${sign}${digits}${exponent === 0 ? '' : `e${exponent}`}`;
  return `${sign}${digits}${DECIMAL.find(([, of]) => of === exponent)?.[0] ?? ''}`;
}

/** Compares two quantities and returns -1, 0 or 1. */
export const compareQuantities = (a: Quantity, b: Quantity): number =>
  a.nanos < b.nanos ? -1 : a.nanos > b.nanos ? 1 : 0;

/** Returns the sum, in the format of the first operand that is not zero. */
export const addQuantities = (a: Quantity, b: Quantity): Quantity => ({
  nanos: a.nanos + b.nanos,
  format: a.nanos === 0n ? b.format : a.format,
});

function exponentOf(suffix: string): number {
  const decimal = DECIMAL.find(([name]) => name === suffix);
  return decimal === undefined ? Number(suffix.slice(1)) : decimal[1];
}

function binaryText(whole: bigint): string {
  let digits = whole;
  let step = 0;
  while (step < BINARY.length - 1 && digits % 1024n === 0n) {
    digits /= 1024n;
    step++;
  }
  return `${digits}${BINARY[step]}`;
}

const roundedUp = (value: bigint, by: bigint): bigint => (value + by - 1n) / by;

const MILLI = NANOS / 1000n;

/** Rounds up to whole thousandths, the precision in which resource amounts are kept. */
export const roundUpToMilli = (quantity: Quantity): Quantity =>
  quantity.nanos % MILLI === 0n ? quantity : { ...quantity, nanos: roundedUp(quantity.nanos, MILLI) * MILLI };
