import { goQuoted } from '../../errors.ts';
import { addQuantities, compareQuantities, parseQuantity, type Quantity } from '../../scheme/quantity.ts';
import { EvaluationError } from '../errors.ts';
import { overload, type WrittenOverload } from '../functions.ts';
import type { Opaque } from '../values.ts';

/** Quantities and versions. Source: apiserver pkg/cel/library/{quantity,semverlib}.go. */
class Amount implements Opaque {
  readonly typeName = 'kubernetes.Quantity';
  readonly quantity: Quantity;
  constructor(quantity: Quantity) {
    this.quantity = quantity;
  }
  equals(other: Amount): boolean {
    return this.quantity.nanos === other.quantity.nanos;
  }
}

const NANOS = 1_000_000_000n;
const order = (a: Amount, b: Amount): number => compareQuantities(a.quantity, b.quantity);
const sum = (a: Amount, b: Quantity): Amount => new Amount(addQuantities(a.quantity, b));
const less = ({ nanos, format }: Quantity): Quantity => ({ nanos: -nanos, format });
const whole = (value: bigint): Quantity => ({ nanos: value * NANOS, format: 'decimal' });

function amount(text: string): Amount {
  const found = parseQuantity(text);
  if (found === undefined)
    throw new EvaluationError(
      "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'",
    );
  return new Amount(found);
}

const isInteger = ({ quantity: { nanos } }: Amount): boolean => nanos % NANOS === 0n && abs(nanos / NANOS) < 2n ** 63n;
const abs = (value: bigint): bigint => (value < 0n ? -value : value);

function asInteger(value: Amount): bigint {
  if (!isInteger(value)) throw new EvaluationError('cannot convert value to integer');
  return value.quantity.nanos / NANOS;
}

const quantities: readonly WrittenOverload[] = [
  overload('quantity(string): Quantity', amount),
  overload('isQuantity(string): bool', (text: string) => parseQuantity(text) !== undefined),
  overload('sign(Quantity): int', ({ quantity: { nanos } }: Amount) => (nanos > 0n ? 1n : nanos < 0n ? -1n : 0n)),
  overload('Quantity->isGreaterThan(Quantity): bool', (a: Amount, b: Amount) => order(a, b) > 0),
  overload('Quantity->isLessThan(Quantity): bool', (a: Amount, b: Amount) => order(a, b) < 0),
  overload('Quantity->compareTo(Quantity): int', (a: Amount, b: Amount) => BigInt(order(a, b))),
  overload('Quantity->asApproximateFloat(): double', ({ quantity: { nanos } }: Amount) => Number(nanos) / 1e9),
  overload('Quantity->asInteger(): int', asInteger),
  overload('Quantity->isInteger(): bool', isInteger),
  overload('Quantity->add(Quantity): Quantity', (a: Amount, b: Amount) => sum(a, b.quantity)),
  overload('Quantity->add(int): Quantity', (a: Amount, b: bigint) => sum(a, whole(b))),
  overload('Quantity->sub(Quantity): Quantity', (a: Amount, b: Amount) => sum(a, less(b.quantity))),
  overload('Quantity->sub(int): Quantity', (a: Amount, b: bigint) => sum(a, whole(-b))),
];

class Version implements Opaque {
  readonly typeName = 'kubernetes.Semver';
  readonly numbers: readonly bigint[];
  readonly before: readonly string[];
  constructor(numbers: readonly bigint[], before: readonly string[]) {
    this.numbers = numbers;
    this.before = before;
  }
  equals(other: Version): boolean {
    return versionOrder(this, other) === 0;
  }
}

const ID = '(?:0|[1-9]\\d*|\\d*[A-Za-z-][0-9A-Za-z-]*)';
const VERSION = new RegExp(
  `^(0|[1-9]\\d*)\\.(0|[1-9]\\d*)\\.(0|[1-9]\\d*)(?:-(${ID}(?:\\.${ID})*))?(?:\\+[0-9A-Za-z-]+(?:\\.[0-9A-Za-z-]+)*)?$`,
);

function parseVersion(text: string, normalize = false): Version | undefined {
  const match = text.length > 1000 ? null : VERSION.exec(normalize ? normalized(text) : text);
  return match === null ? undefined : new Version(match.slice(1, 4).map(BigInt), match[4]?.split('.') ?? []);
}

/** Normalizes a version: `v1.2` becomes `1.2.0`, and leading zeros are removed. */
function normalized(text: string): string {
  const [, numbers = '', rest = ''] = /^v?([\d.]*)(.*)$/s.exec(text) ?? [];
  const parts = numbers.split('.').map((part) => part.replace(/^0+(?=\d)/, ''));
  while (parts.length < 3 && rest === '') parts.push('0');
  return parts.join('.') + rest;
}

function version(text: string, normalize = false): Version {
  const found = parseVersion(text, normalize);
  if (found === undefined) throw new EvaluationError(versionProblem(text));
  return found;
}

/** Returns the error message of Go's semver library. */
function versionProblem(text: string): string {
  if (text === '') return 'Version string empty';
  const [major, minor, rest] = text.split(/\.(.*?)\.(.*)/s);
  if (major === undefined || minor === undefined || rest === undefined) return 'No Major.Minor.Patch elements found';
  const [patch = ''] = rest.split(/[-+]/);
  for (const [name, part] of Object.entries({ major, minor, patch })) {
    if (!/^\d*$/.test(part)) return `Invalid character(s) found in ${name} number ${goQuoted(part)}`;
    if (/^0\d/.test(part))
      return `${name.charAt(0).toUpperCase()}${name.slice(1)} number must not contain leading zeroes ${goQuoted(part)}`;
  }
  return `Invalid character(s) found in ${goQuoted(rest.slice(patch.length))}`;
}

function versionOrder(a: Version, b: Version): number {
  for (const [i, number] of a.numbers.entries()) {
    const other = b.numbers[i] ?? 0n;
    if (number !== other) return number < other ? -1 : 1;
  }
  if (a.before.length === 0 || b.before.length === 0) return Math.sign(b.before.length - a.before.length);
  for (let i = 0; i < Math.max(a.before.length, b.before.length); i++) {
    const [one, other] = [a.before[i], b.before[i]];
    if (one === other) continue;
    if (one === undefined || other === undefined) return one === undefined ? -1 : 1;
    const [isNumber, otherIsNumber] = [/^\d+$/.test(one), /^\d+$/.test(other)];
    if (isNumber && otherIsNumber) return BigInt(one) < BigInt(other) ? -1 : 1;
    if (isNumber !== otherIsNumber) return isNumber ? -1 : 1;
    return one < other ? -1 : 1;
  }
  return 0;
}

const versions: readonly WrittenOverload[] = [
  overload('semver(string): Semver', (text: string) => version(text)),
  overload('semver(string, bool): Semver', version),
  overload('isSemver(string): bool', (text: string) => parseVersion(text) !== undefined),
  overload(
    'isSemver(string, bool): bool',
    (text: string, normalize: boolean) => parseVersion(text, normalize) !== undefined,
  ),
  overload('Semver->isGreaterThan(Semver): bool', (a: Version, b: Version) => versionOrder(a, b) > 0),
  overload('Semver->isLessThan(Semver): bool', (a: Version, b: Version) => versionOrder(a, b) < 0),
  overload('Semver->compareTo(Semver): int', (a: Version, b: Version) => BigInt(versionOrder(a, b))),
  ...['major', 'minor', 'patch'].map((name, i) =>
    overload(`Semver->${name}(): int`, ({ numbers }: Version) => numbers[i] ?? 0n),
  ),
];

export const AMOUNTS: readonly WrittenOverload[] = [...quantities, ...versions];
