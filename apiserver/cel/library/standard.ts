import { goQuoted } from '../../errors.ts';
import { countWork } from '../../scheme/work.ts';
import { compare, equal, keyOf } from '../equality.ts';
import { EvaluationError } from '../errors.ts';
import { overload, special, type WrittenOverload } from '../functions.ts';
import { Duration, durationText, isMoment, parseDuration, parseTimestamp, Timestamp, timestampText } from '../times.ts';
import { Data, type Dictionary, List, lengthOf, TypeValue, typeNameOf, Uint, type Value } from '../values.ts';
import { numberText } from './numbers.ts';
import { matchesPattern } from './patterns.ts';

const MAX_INT = 2n ** 63n - 1n;
const MAX_UINT = 2n ** 64n - 1n;

export function int(value: bigint): bigint {
  if (value > MAX_INT || value < -MAX_INT - 1n) throw new EvaluationError('integer overflow');
  return value;
}

export function uint(value: bigint): Uint {
  if (value > MAX_UINT || value < 0n) throw new EvaluationError('unsigned integer overflow');
  return new Uint(value);
}

function moment(nanos: bigint, from?: Timestamp): Timestamp {
  if (!isMoment(nanos)) throw new EvaluationError('timestamp overflow');
  return new Timestamp(nanos, from?.offsetMinutes);
}

function divisor(value: bigint, what = 'division'): bigint {
  if (value === 0n) throw new EvaluationError(`${what} by zero`);
  return value;
}

/** In cel-go's order, because an operand whose type is not inferred yet takes that of the first overload. */
const arithmetic: readonly WrittenOverload[] = [
  overload('-_(double): double', (a: number) => -a),
  overload('-_(int): int', (a: bigint) => int(-a)),
  overload('_%_(int, int): int', (a: bigint, b: bigint) => a - b * int(a / divisor(b, 'modulus'))),
  overload('_%_(uint, uint): uint', (a: Uint, b: Uint) => uint(a.value % divisor(b.value, 'modulus'))),
  overload('_*_(double, double): double', (a: number, b: number) => a * b),
  overload('_*_(int, int): int', (a: bigint, b: bigint) => int(a * b)),
  overload('_*_(uint, uint): uint', (a: Uint, b: Uint) => uint(a.value * b.value)),
  overload('_+_(bytes, bytes): bytes', (a: Uint8Array, b: Uint8Array) => new Uint8Array(Buffer.concat([a, b]))),
  overload('_+_(double, double): double', (a: number, b: number) => a + b),
  overload('_+_(duration, duration): duration', (a: Duration, b: Duration) => new Duration(int(a.nanos + b.nanos))),
  overload('_+_(duration, timestamp): timestamp', (a: Duration, b: Timestamp) => moment(a.nanos + b.nanos, b)),
  overload('_+_(timestamp, duration): timestamp', (a: Timestamp, b: Duration) => moment(a.nanos + b.nanos, a)),
  overload('_+_(int, int): int', (a: bigint, b: bigint) => int(a + b)),
  overload('_+_(list<A>, list<A>): list<A>', (a: List, b: List) => joined(a, b)),
  overload('_+_(string, string): string', (a: string, b: string) => a + b),
  overload('_+_(uint, uint): uint', (a: Uint, b: Uint) => uint(a.value + b.value)),
  overload('_-_(double, double): double', (a: number, b: number) => a - b),
  overload('_-_(duration, duration): duration', (a: Duration, b: Duration) => new Duration(int(a.nanos - b.nanos))),
  overload('_-_(int, int): int', (a: bigint, b: bigint) => int(a - b)),
  overload('_-_(timestamp, duration): timestamp', (a: Timestamp, b: Duration) => moment(a.nanos - b.nanos, a)),
  overload('_-_(timestamp, timestamp): duration', (a: Timestamp, b: Timestamp) => new Duration(int(a.nanos - b.nanos))),
  overload('_-_(uint, uint): uint', (a: Uint, b: Uint) => uint(a.value - b.value)),
  overload('_/_(double, double): double', (a: number, b: number) => a / b),
  overload('_/_(int, int): int', (a: bigint, b: bigint) => int(a / divisor(b))),
  overload('_/_(uint, uint): uint', (a: Uint, b: Uint) => uint(a.value / divisor(b.value))),
];

/**
 * Concatenates lists. A set-typed list gains only the items that it lacks; in a map-typed list, an item replaces the
 * one with its key. Source: apiserver pkg/cel/common/valuesunstructured.go.
 */
function joined(a: List, b: List): Value {
  const { type } = a;
  if (type?.listType === undefined) return new List([...a.values(), ...b.values()]);
  if (type.listType === 'map') {
    const byKey = new Map([...a.values(), ...b.values()].map((item) => [keyOf(item, type.mapKeys), item]));
    return new List([...byKey.values()], undefined, type);
  }
  const known = [...a.values()];
  for (const item of b.values()) if (!known.some((other) => equal(other, item))) known.push(item);
  return new List(known, undefined, a.type);
}

const COMPARABLE = ['bool', 'int', 'uint', 'double', 'string', 'bytes', 'timestamp', 'duration'];
const NUMBERS = ['int', 'uint', 'double'];
const ORDERS: readonly (readonly [string, (order: number) => boolean])[] = [
  ['_<_', (order) => order < 0],
  ['_<=_', (order) => order <= 0],
  ['_>_', (order) => order > 0],
  ['_>=_', (order) => order >= 0],
];

/** In cel-go's order too: each type with itself, and a number then with the other numbers. */
const comparisons: readonly WrittenOverload[] = ORDERS.flatMap(([name, holds]) =>
  COMPARABLE.flatMap((a) => (NUMBERS.includes(a) ? [...new Set([a, ...NUMBERS])] : [a]).map((b) => [a, b])).map(
    ([a, b]) =>
      overload(`${name}(${a}, ${b}): bool`, (left: Value, right: Value) => holds(compare(left, right) ?? Number.NaN)),
  ),
);

const containers: readonly WrittenOverload[] = [
  overload('_==_(A, A): bool', equalOperands),
  overload('_!=_(A, A): bool', (a: Value, b: Value) => !equal(a, b)),
  overload('!_(bool): bool', (a: boolean) => !a),
  ...[
    '_[_](list<A>, int): A',
    '_[_](map<A, B>, A): B',
    '_[_](optional<list<A>>, int): optional<A>',
    '_[_](optional<map<A, B>>, A): optional<B>',
    '_[?_](list<A>, int): optional<A>',
    '_[?_](optional<list<A>>, int): optional<A>',
    '_[?_](map<A, B>, A): optional<B>',
    '_[?_](optional<map<A, B>>, A): optional<B>',
  ].map(special),
  overload('@in(A, list<A>): bool', (item: Value, list: List) => list.some((other) => equal(item, other))),
  overload('@in(A, map<A, B>): bool', (key: Value, map: Dictionary) => map.get(key) !== undefined),
  ...['size(T): int', 'T->size(): int'].flatMap((form) => [
    overload(form.replace('T', 'string'), (text: string) => BigInt(lengthOf(text))),
    overload(form.replace('T', 'bytes'), (bytes: Uint8Array) => BigInt(bytes.length)),
    overload(form.replace('T', 'list<A>'), (list: List) => BigInt(list.size)),
    overload(form.replace('T', 'map<A, B>'), (map: Dictionary) => BigInt(map.size)),
  ]),
];

const texts: readonly WrittenOverload[] = [
  overload('string->contains(string): bool', (text: string, part: string) => text.includes(part)),
  overload('string->startsWith(string): bool', (text: string, part: string) => text.startsWith(part)),
  overload('string->endsWith(string): bool', (text: string, part: string) => text.endsWith(part)),
  overload('string->matches(string): bool', matchesPattern),
  overload('matches(string, string): bool', matchesPattern),
];

const cannot = (value: Value, to: string): EvaluationError =>
  new EvaluationError(`type conversion error from '${typeNameOf(value)}' to '${to}'`);

function parsedInt(text: string): bigint {
  if (!/^[+-]?\d+$/.test(text) || text.length > 40) throw cannot(text, 'int');
  const value = BigInt(text.replace('+', ''));
  if (value > MAX_INT || value < -MAX_INT - 1n) throw cannot(text, 'int');
  return value;
}

function parsedUint(text: string): Uint {
  if (!/^\d{1,40}$/.test(text) || BigInt(text) > MAX_UINT) throw cannot(text, 'uint');
  return new Uint(BigInt(text));
}

function wholeOf(value: number): bigint {
  if (!Number.isFinite(value) || Math.abs(value) >= 2 ** 63) throw new EvaluationError('integer overflow');
  return BigInt(Math.trunc(value));
}

function parsedNumber(text: string): number {
  countWork(text.length >> 2);
  if (/^[+-]?(inf|infinity)$/i.test(text)) return text.startsWith('-') ? -Infinity : Infinity;
  if (/^nan$/i.test(text)) return Number.NaN;
  const digits = text.replace(/(?<=\d)_(?=\d)/g, '');
  if (!/^[+-]?(\d+(\.\d*)?|\.\d+)([eE][+-]?\d+)?$/.test(digits) || !Number.isFinite(Number(digits)))
    throw cannot(text, 'double');
  return Number(digits);
}

function parsedBool(text: string): boolean {
  if (['1', 't', 'T', 'true', 'TRUE', 'True'].includes(text)) return true;
  if (['0', 'f', 'F', 'false', 'FALSE', 'False'].includes(text)) return false;
  throw cannot(text, 'bool');
}

function parsed<T>(value: T | undefined, text: string, to: string): T {
  if (value === undefined) throw cannot(text, to);
  return value;
}

const utf8 = new TextDecoder('utf-8', { fatal: true });

const conversions: readonly WrittenOverload[] = [
  overload('int(int): int', (a: bigint) => a),
  overload('int(uint): int', (a: Uint) => int(a.value)),
  overload('int(double): int', wholeOf),
  overload('int(string): int', parsedInt),
  overload('int(timestamp): int', (a: Timestamp) => floorDiv(a.nanos, 1_000_000_000n)),
  overload('int(duration): int', (a: Duration) => a.nanos),
  overload('uint(uint): uint', (a: Uint) => a),
  overload('uint(int): uint', (a: bigint) => uint(a)),
  overload('uint(double): uint', (a: number) => uint(a >= 0 && a < 2 ** 64 ? BigInt(Math.trunc(a)) : -1n)),
  overload('uint(string): uint', parsedUint),
  overload('double(double): double', (a: number) => a),
  overload('double(int): double', (a: bigint) => Number(a)),
  overload('double(uint): double', (a: Uint) => Number(a.value)),
  overload('double(string): double', parsedNumber),
  overload('bool(bool): bool', (a: boolean) => a),
  overload('bool(string): bool', parsedBool),
  overload('string(string): string', (a: string) => a),
  overload('string(bool): string', (a: boolean) => String(a)),
  overload('string(int): string', (a: bigint) => String(a)),
  overload('string(uint): string', (a: Uint) => String(a.value)),
  overload('string(double): string', numberText),
  overload('string(timestamp): string', timestampText),
  overload('string(duration): string', durationText),
  overload('string(bytes): string', (a: Uint8Array) => {
    try {
      return utf8.decode(a);
    } catch {
      throw new EvaluationError('invalid UTF-8 in bytes, cannot convert to string');
    }
  }),
  overload('bytes(bytes): bytes', (a: Uint8Array) => a),
  overload('bytes(string): bytes', (a: string) => new Uint8Array(Buffer.from(a))),
  overload('timestamp(timestamp): timestamp', (a: Timestamp) => a),
  overload('timestamp(string): timestamp', (a: string) => parsed(parseTimestamp(a), a, 'google.protobuf.Timestamp')),
  overload('timestamp(int): timestamp', (a: bigint) => moment(a * 1_000_000_000n)),
  overload('duration(duration): duration', (a: Duration) => a),
  overload('duration(string): duration', (a: string) => parsed(parseDuration(a), a, 'google.protobuf.Duration')),
  overload('dyn(A): dyn', (a: Value) => a),
  overload('type(A): type<A>', (a: Value) => new TypeValue(a instanceof Data ? 'map' : typeNameOf(a))),
];

const floorDiv = (a: bigint, b: bigint): bigint => (a >= 0n || a % b === 0n ? a / b : a / b - 1n);

type Part = (date: Date, nanos: bigint) => number;
const PARTS: Readonly<Record<string, Part>> = {
  getFullYear: (date) => date.getUTCFullYear(),
  getMonth: (date) => date.getUTCMonth(),
  getDate: (date) => date.getUTCDate(),
  getDayOfMonth: (date) => date.getUTCDate() - 1,
  getDayOfWeek: (date) => date.getUTCDay(),
  getDayOfYear: (date) => Math.floor((date.getTime() - new Date(date).setUTCMonth(0, 1)) / 86_400_000),
  getHours: (date) => date.getUTCHours(),
  getMinutes: (date) => date.getUTCMinutes(),
  getSeconds: (date) => date.getUTCSeconds(),
  getMilliseconds: (date) => date.getUTCMilliseconds(),
};

/** Returns a Date whose UTC parts are those of the time zone. */
function localDate({ nanos }: Timestamp, zone: string): Date {
  const ms = Number(floorDiv(nanos, 1_000_000n));
  countWork(zone.length);
  if (zone.includes(':')) return new Date(ms + offsetMinutes(zone) * 60_000);
  if (zone === 'UTC' || zone === '') return new Date(ms);
  if (/^[/\\]|\.\./.test(zone)) throw new EvaluationError('time: invalid location name');
  // Each call loads the rules of the zone.
  countWork(8_000);
  try {
    const text = new Date(ms).toLocaleString('en-US', { timeZone: zone, timeZoneName: 'longOffset' });
    const [, direction, h = 0, m = 0, s = 0] = /GMT(\D)(\d\d):(\d\d)(?::(\d\d))?$/.exec(text) ?? [];
    return new Date(ms + (direction === '+' ? 1000 : -1000) * (Number(h) * 3600 + Number(m) * 60 + Number(s)));
  } catch {
    throw new EvaluationError(`unknown time zone ${zone}`);
  }
}

/** Parses an offset such as `-08:00`. As in Kubernetes, its numbers may have any length. */
function offsetMinutes(zone: string): number {
  const colon = zone.indexOf(':');
  const [hours = 0, minutes = 0] = [zone.slice(0, colon), zone.slice(colon + 1)].map((part) => {
    if (!/^[+-]?\d{1,8}$/.test(part))
      throw new EvaluationError(`strconv.Atoi: parsing ${goQuoted(part)}: invalid syntax`);
    return Number(part);
  });
  return 60 * hours + (zone.startsWith('-') ? -minutes : minutes);
}

const LENGTHS: Readonly<Record<string, bigint>> = {
  getHours: 3_600_000_000_000n,
  getMinutes: 60_000_000_000n,
  getSeconds: 1_000_000_000n,
  getMilliseconds: 1_000_000n,
};

const times: readonly WrittenOverload[] = [
  ...Object.entries(PARTS).flatMap(([name, part]) => [
    overload(`timestamp->${name}(): int`, (time: Timestamp) => BigInt(part(localDate(time, 'UTC'), time.nanos))),
    overload(`timestamp->${name}(string): int`, (time: Timestamp, zone: string) =>
      BigInt(part(localDate(time, zone), time.nanos)),
    ),
  ]),
  ...Object.entries(LENGTHS).map(([name, unit]) =>
    overload(`duration->${name}(): int`, ({ nanos }: Duration) => nanos / unit),
  ),
];

/** The functions and operators of every CEL. Source: cel-spec, list of standard definitions. */
export const STANDARD: readonly WrittenOverload[] = [
  ...arithmetic,
  ...comparisons,
  ...containers,
  ...texts,
  ...conversions,
  ...times,
];

/** Kubernetes' own types, such as versions, fail on the left of `==` if the right side has another type. */
function equalOperands(a: Value, b: Value): boolean {
  const isOpaque = typeof a === 'object' && a !== null && 'typeName' in a;
  if (isOpaque && b !== null && typeNameOf(a) !== typeNameOf(b)) throw new EvaluationError('no such overload');
  return equal(a, b);
}
