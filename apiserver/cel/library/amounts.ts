import { parseQuantity, QUANTITY_FORM, scaleOfQuantity } from '../../scheme/quantity.ts';
import { EvaluationError } from '../errors.ts';
import { overload, type WrittenOverload } from '../functions.ts';
import type { Opaque } from '../values.ts';

/**
 * A quantity. Kubernetes keeps its digits and a power of ten, on which `isInteger` depends: it is false for `1000m`.
 * Source: apiserver pkg/cel/library/quantity.go.
 */
class Amount implements Opaque {
  readonly typeName = 'kubernetes.Quantity';
  readonly nanos: bigint;
  readonly scale: number;
  /** Kubernetes keeps the digits in 64 bits. */
  readonly isSmall: boolean;
  constructor(nanos: bigint, scale: number, { isSmall = true } = {}) {
    this.nanos = nanos;
    this.scale = scale;
    this.isSmall = isSmall && isInt64(this.digits);
  }
  get digits(): bigint {
    return this.nanos / 10n ** BigInt(this.scale + 9);
  }
  equals(other: Amount): boolean {
    return this.nanos === other.nanos;
  }
}

const NANOS = 1_000_000_000n;
const isInt64 = (value: bigint): boolean => BigInt.asIntN(64, value) === value;
const order = (a: Amount, b: Amount): number => Math.sign(Number(a.nanos - b.nanos));
const less = ({ nanos, scale, isSmall }: Amount): Amount => new Amount(-nanos, scale, { isSmall });
const whole = (value: bigint): Amount => new Amount(value * NANOS, 0);

function sum(a: Amount, b: Amount): Amount {
  const isSmall = a.isSmall && b.isSmall;
  if (isSmall && b.nanos === 0n) return a;
  if (isSmall && a.nanos === 0n) return b;
  return new Amount(a.nanos + b.nanos, Math.min(a.scale, b.scale), { isSmall });
}

function amount(text: string): Amount {
  const found = parseQuantity(text);
  if (found === undefined) {
    const hasForm = text !== '' && /^[+-]?\d*(?:\.\d*)?(?!\d)[eEinumkKMGTP]*[+-]?\d*$/.test(text);
    throw new EvaluationError(hasForm ? "unable to parse quantity's suffix" : QUANTITY_FORM);
  }
  const scale = scaleOfQuantity(text);
  return new Amount(found.nanos, scale ?? -9, { isSmall: scale !== undefined });
}

const isInteger = ({ nanos, scale, isSmall }: Amount): boolean => isSmall && scale >= 0 && isInt64(nanos / NANOS);

function asInteger(value: Amount): bigint {
  if (!isInteger(value)) throw new EvaluationError('cannot convert value to integer');
  return value.nanos / NANOS;
}

export const AMOUNTS: readonly WrittenOverload[] = [
  overload('quantity(string): Quantity', amount),
  overload('isQuantity(string): bool', (text: string) => parseQuantity(text) !== undefined),
  overload('sign(Quantity): int', ({ nanos }: Amount) => (nanos > 0n ? 1n : nanos < 0n ? -1n : 0n)),
  overload('Quantity->isGreaterThan(Quantity): bool', (a: Amount, b: Amount) => order(a, b) > 0),
  overload('Quantity->isLessThan(Quantity): bool', (a: Amount, b: Amount) => order(a, b) < 0),
  overload('Quantity->compareTo(Quantity): int', (a: Amount, b: Amount) => BigInt(order(a, b))),
  overload(
    'Quantity->asApproximateFloat(): double',
    ({ digits, scale }: Amount) => Number(digits) * Number(`1e${scale}`),
  ),
  overload('Quantity->asInteger(): int', asInteger),
  overload('Quantity->isInteger(): bool', isInteger),
  overload('Quantity->add(Quantity): Quantity', sum),
  overload('Quantity->add(int): Quantity', (a: Amount, b: bigint) => sum(a, whole(b))),
  overload('Quantity->sub(Quantity): Quantity', (a: Amount, b: Amount) => sum(a, less(b))),
  overload('Quantity->sub(int): Quantity', (a: Amount, b: bigint) => sum(a, whole(-b))),
];
