import { compare, equal } from '../equality.ts';
import { EvaluationError } from '../errors.ts';
import { overload, special, type WrittenOverload } from '../functions.ts';
import { Duration, FIRST_NANOS, Timestamp } from '../times.ts';
import { List, Optional, typeNameOf, Uint, type Value } from '../values.ts';
import { int, uint } from './standard.ts';

const order = (a: Value, b: Value): number => compare(a, b) || 0;

/** Returns the items in the order of their keys. Errors: EvaluationError unless the keys have one ordered type. */
export function sortedBy<T>(items: readonly T[], keyOf: (item: T) => Value): readonly T[] {
  const [first = 0, ...others] = items.map(keyOf);
  if (compare(first, first) === undefined) throw new EvaluationError('list elements must be comparable');
  if (others.some((key) => typeNameOf(key) !== typeNameOf(first)))
    throw new EvaluationError('list elements must have the same type');
  return items.toSorted((a, b) => order(keyOf(a), keyOf(b)));
}

function comparable(list: List): readonly Value[] {
  const values = list.values();
  if (values.some((value) => compare(value, value) === undefined)) throw new EvaluationError('no such overload');
  return values;
}

function best(list: List, name: string, sign: number): Value {
  if (list.size === 0) throw new EvaluationError(`${name} called on empty list`);
  return comparable(list).reduce((a, b) => (sign * order(b, a) > 0 ? b : a));
}

function sum(list: List, zero: Value): Value {
  const values = list.values();
  if (values.some((value) => typeNameOf(value) !== typeNameOf(zero))) throw new EvaluationError('no such overload');
  if (typeof zero === 'number') return values.reduce<number>((total, value) => total + Number(value), 0);
  if (zero instanceof Uint) return values.reduce<Uint>((total, value) => uint(total.value + nanosOf(value)), zero);
  const total = values.reduce<bigint>((all, value) => int(all + nanosOf(value)), 0n);
  return zero instanceof Duration ? new Duration(total) : total;
}

const nanosOf = (value: Value): bigint =>
  value instanceof Uint ? value.value : value instanceof Duration ? value.nanos : (value as bigint);

function distinct(list: List): Value {
  const kept: Value[] = [];
  for (const value of list.values()) if (!kept.some((other) => equal(other, value))) kept.push(value);
  return new List(kept);
}

function part(list: List, start: bigint, end: bigint): Value {
  if (start < 0n || end < 0n)
    throw new EvaluationError(`cannot slice(${start}, ${end}), negative indexes not supported`);
  if (start > end)
    throw new EvaluationError(`cannot slice(${start}, ${end}), start index must be less than or equal to end index`);
  if (BigInt(list.size) < end) throw new EvaluationError(`cannot slice(${start}, ${end}), list is length ${list.size}`);
  return new List(list.values().slice(Number(start), Number(end)));
}

function flat(list: List, depth: bigint): Value {
  if (depth < 0n) throw new EvaluationError('level must be non-negative');
  const items: Value[] = [];
  const collect = (from: List, left: number): void => {
    for (const value of from.values())
      if (value instanceof List && left > 0) collect(value, left - 1);
      else items.push(value);
  };
  collect(list, Math.min(Number(depth), 250));
  return new List(items);
}

export const MAX_RANGE = 1_000_000n;

function range(size: bigint): Value {
  if (size < 0n) throw new EvaluationError(`lists.range: size must be non-negative, got ${size}`);
  if (size > MAX_RANGE) throw new EvaluationError(`lists.range: size ${size} exceeds maximum allowed (${MAX_RANGE})`);
  return new List(Array.from({ length: Number(size) }, (_, i) => BigInt(i)));
}

const isIn = (list: List, value: Value): boolean => list.values().some((other) => equal(other, value));
const contains = (all: List, some: List): boolean => some.values().every((value) => isIn(all, value));

const ZEROS: readonly (readonly [type: string, zero: Value])[] = [
  ['int', 0n],
  ['uint', new Uint(0n)],
  ['double', 0],
  ['duration', new Duration(0n)],
];
/** The types that have an order. A list of unknown items is taken for one of the first. */
export const COMPARABLE = ['int', 'uint', 'double', 'bool', 'duration', 'timestamp', 'string', 'bytes'];

/** Lists and sets: of Kubernetes, and cel-go's ext.Lists and ext.Sets. */
export const LISTS: readonly WrittenOverload[] = [
  ...ZEROS.map(([type, zero]) => overload(`list<${type}>->sum(): ${type}`, (list: List) => sum(list, zero))),
  ...COMPARABLE.flatMap((type) => [
    overload(`list<${type}>->isSorted(): bool`, (list: List) =>
      comparable(list).every((value, i) => i === 0 || order(list.at(i - 1), value) <= 0),
    ),
    overload(`list<${type}>->min(): ${type}`, (list: List) => best(list, 'min', -1)),
    overload(`list<${type}>->max(): ${type}`, (list: List) => best(list, 'max', 1)),
    overload(`list<${type}>->sort(): list<${type}>`, (list: List) => new List(sortedBy(list.values(), (item) => item))),
  ]),
  overload('list<A>->indexOf(A): int', (list: List, value: Value) =>
    BigInt(list.values().findIndex((other) => equal(other, value))),
  ),
  overload('list<A>->lastIndexOf(A): int', (list: List, value: Value) =>
    BigInt(list.values().reduce<number>((found, other, i) => (equal(other, value) ? i : found), -1)),
  ),
  overload('dyn->includes(dyn): bool', (all: Value, one: Value) =>
    all instanceof List ? isIn(all, one) : equal(all, one),
  ),
  overload('list<A>->distinct(): list<A>', distinct),
  overload('list<A>->reverse(): list<A>', (list: List) => new List([...list.values()].reverse())),
  overload('list<A>->slice(int, int): list<A>', part),
  overload('list<list<A>>->flatten(): list<A>', (list: List) => flat(list, 1n)),
  overload('list<dyn>->flatten(int): list<dyn>', flat),
  overload('lists.range(int): list<int>', range),
  overload('list<A>->first(): optional<A>', (list: List) =>
    list.size === 0 ? Optional.none : new Optional(list.at(0)),
  ),
  overload('list<A>->last(): optional<A>', (list: List) =>
    list.size === 0 ? Optional.none : new Optional(list.at(list.size - 1)),
  ),
  overload('sets.contains(list<A>, list<A>): bool', contains),
  overload('sets.equivalent(list<A>, list<A>): bool', (a: List, b: List) => contains(a, b) && contains(b, a)),
  overload('sets.intersects(list<A>, list<A>): bool', (a: List, b: List) => a.values().some((value) => isIn(b, value))),
];

function isZero(value: Value): boolean {
  if (value === null || value === false || value === '' || value === 0n || value === 0) return true;
  if (typeof value !== 'object') return false;
  if (value instanceof Uint8Array) return value.length === 0;
  if (value instanceof Uint) return value.value === 0n;
  if (value instanceof Duration) return value.nanos === 0n;
  if (value instanceof Timestamp) return value.nanos === FIRST_NANOS;
  // In Kubernetes, an empty list or map of a custom resource is no zero value.
  return 'size' in value && value.size === 0 && !('type' in value && value.type?.minBytes !== undefined);
}

function inside({ value }: Optional): Value {
  if (value === undefined) throw new EvaluationError('optional.none() dereference');
  return value;
}

const filled = (list: List): Value =>
  new List(list.values().flatMap((one) => (one instanceof Optional && one.value !== undefined ? [one.value] : [])));

/**
 * Optional values. Source: cel-go OptionalTypes. `or` and `orValue` evaluate their argument lazily; see evaluate.ts.
 */
export const OPTIONALS: readonly WrittenOverload[] = [
  overload('optional.of(A): optional<A>', (value: Value) => new Optional(value)),
  overload('optional.none(): optional<A>', () => Optional.none),
  overload('optional.ofNonZeroValue(A): optional<A>', (value: Value) =>
    isZero(value) ? Optional.none : new Optional(value),
  ),
  overload('optional<A>->hasValue(): bool', ({ value }: Optional) => value !== undefined),
  overload('optional<A>->value(): A', inside),
  special('optional<A>->or(optional<A>): optional<A>'),
  special('optional<A>->orValue(A): A'),
  overload('optional.unwrap(list<optional<A>>): list<A>', filled),
  overload('list<optional<A>>->unwrapOpt(): list<A>', filled),
];
