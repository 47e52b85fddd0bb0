import { compare, equal } from '../equality.ts';
import { EvaluationError } from '../errors.ts';
import { overload, type WrittenOverload } from '../functions.ts';
import { Duration } from '../times.ts';
import { List, Optional, Uint, type Value } from '../values.ts';

const order = (a: Value, b: Value): number => compare(a, b) ?? 0;

function best(list: List, name: string, sign: number): Value {
  if (list.size === 0) throw new EvaluationError(`${name} called on empty list`);
  return list.values().reduce((a, b) => (sign * order(b, a) > 0 ? b : a));
}

function sum(list: List, zero: Value): Value {
  const values = list.values();
  if (typeof zero === 'number') return values.reduce<number>((total, value) => total + Number(value), 0);
  if (values.some((value) => typeof nanosOf(value) !== 'bigint')) throw new EvaluationError('no such overload');
  const total = values.reduce<bigint>((all, value) => all + nanosOf(value), 0n);
  if (total >= 2n ** 63n || total < -(2n ** 63n)) throw new EvaluationError('integer overflow');
  return zero instanceof Uint ? new Uint(total) : zero instanceof Duration ? new Duration(total) : total;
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

const MAX_RANGE = 1_000_000n;

function range(size: bigint): Value {
  if (size > MAX_RANGE) throw new EvaluationError(`lists.range(${size}) is too large`);
  return new List(Array.from({ length: Math.max(0, Number(size)) }, (_, i) => BigInt(i)));
}

const isIn = (list: List, value: Value): boolean => list.values().some((other) => equal(other, value));
const contains = (all: List, some: List): boolean => some.values().every((value) => isIn(all, value));

const ZEROS: readonly (readonly [type: string, zero: Value])[] = [
  ['int', 0n],
  ['uint', new Uint(0n)],
  ['double', 0],
  ['duration', new Duration(0n)],
];
const COMPARABLE = ['int', 'uint', 'double', 'bool', 'duration', 'timestamp', 'string', 'bytes'];

/** Lists and sets: of Kubernetes, and cel-go's ext.Lists and ext.Sets. */
export const LISTS: readonly WrittenOverload[] = [
  ...ZEROS.map(([type, zero]) => overload(`list<${type}>->sum(): ${type}`, (list: List) => sum(list, zero))),
  ...COMPARABLE.flatMap((type) => [
    overload(`list<${type}>->isSorted(): bool`, (list: List) =>
      list.values().every((value, i) => i === 0 || order(list.at(i - 1), value) <= 0),
    ),
    overload(`list<${type}>->min(): ${type}`, (list: List) => best(list, 'min', -1)),
    overload(`list<${type}>->max(): ${type}`, (list: List) => best(list, 'max', 1)),
    overload(`list<${type}>->sort(): list<${type}>`, (list: List) => new List([...list.values()].sort(order))),
  ]),
  overload('list<A>->indexOf(A): int', (list: List, value: Value) =>
    BigInt(list.values().findIndex((other) => equal(other, value))),
  ),
  overload('list<A>->lastIndexOf(A): int', (list: List, value: Value) =>
    BigInt(list.values().reduce<number>((found, other, i) => (equal(other, value) ? i : found), -1)),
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
  return 'size' in value && value.size === 0;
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
  overload('optional<A>->or(optional<A>): optional<A>', (a: Optional, b: Optional) => (a.value === undefined ? b : a)),
  overload('optional<A>->orValue(A): A', (a: Optional, b: Value) => a.value ?? b),
  overload('optional.unwrap(list<optional<A>>): list<A>', filled),
  overload('list<optional<A>>->unwrapOpt(): list<A>', filled),
];
