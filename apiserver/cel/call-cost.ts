import { MAX_RANGE } from './library/lists.ts';
import { Format } from './library/named-formats.ts';
import { Address, Network } from './library/networks.ts';
import { Data, isDictionary, List, lengthOf, type Value } from './values.ts';

/** The costs of calls at run time. Source: cel-go interpreter/runtimecost.go, apiserver pkg/cel/library/cost.go. */

/** The cost of reading one character, and of one character of a pattern. */
export const CHARACTER = 0.1;
export const PATTERN = 0.25;
export const LIST = 10;
export const MAP = 30;
export const OBJECT = 40;
/** An expression's budget covers two authorization checks. */
export const AUTHORIZATION_CHECK = 350_000;

function sizeOf(value: Value | undefined): number {
  if (typeof value === 'string') return lengthOf(value);
  if (value instanceof Uint8Array) return value.length;
  if (value instanceof List || value instanceof Data) return value.size;
  if (value instanceof Network) return Math.ceil(value.prefix / 8);
  if (value instanceof Address) return value.bytes.length;
  return value !== undefined && value !== null && isDictionary(value) ? value.size : 1;
}

function traversal(value: Value): number {
  if (typeof value === 'string') return Math.floor(Buffer.byteLength(value) * CHARACTER);
  if (value instanceof Uint8Array) return Math.floor(value.length * CHARACTER);
  if (value instanceof List) return value.values().reduce<number>((sum, item) => sum + traversal(item), 0);
  if (value === null || !isDictionary(value)) return 1;
  return value.keys().reduce<number>((sum, key) => sum + traversal(key) + traversal(value.get(key) ?? null), 0);
}

const read = (value: Value | undefined, times = 1): number => Math.ceil(sizeOf(value) * times * CHARACTER);
const search = (text: Value | undefined, patternSize: number): number =>
  Math.ceil((1 + sizeOf(text)) * CHARACTER) * Math.ceil(patternSize * PATTERN);

const shorter = (a: Value | undefined, b: Value | undefined): number => Math.min(read(a), read(b));
const isText = (value: Value | undefined): boolean => typeof value === 'string' || value instanceof Uint8Array;
const makesList = (size: number): number => Math.floor(size) + LIST + 1;

/** Comparing every item of a list with every other one. */
export function selfComparison(list: List): number {
  const first = list.size === 0 ? undefined : list.at(0);
  return makesList(list.size ** 2 * (isText(first) ? 2 + CHARACTER : 2));
}

const whole = (value: Value | undefined): number => (typeof value === 'bigint' ? Math.max(0, Number(value)) : 0);

type Cost = (args: readonly Value[], result: Value) => number;
const byNames = (names: string, cost: Cost): readonly (readonly [string, Cost])[] =>
  names.split(' ').map((name) => [name, cost] as const);

const compares =
  (times: number): Cost =>
  ([a, b]) =>
    1 + Math.floor(sizeOf(a) * sizeOf(b) * times);

/** Addresses are compared byte by byte; a string is parsed first. */
const contains =
  (times: number, more: number): Cost =>
  ([network, other]) => {
    const size = sizeOf(network);
    const masked = more === 0 ? 0 : read(network) + more;
    return Math.ceil(size * times * CHARACTER) + masked + (typeof other === 'string' ? read(other) : 0);
  };

const COSTS: ReadonlyMap<string, Cost> = new Map([
  ...byNames('isSorted sum max min indexOf lastIndexOf includes', ([list]) => traversal(list ?? null)),
  ...byNames(
    'url lowerAscii upperAscii substring trim jsonpatch.escapeKey cidr isIP isCIDR quantity isQuantity semver isSemver strings.quote format',
    ([text]) => read(text),
  ),
  ...byNames('ip', ([value]) => (typeof value === 'string' ? read(value) : 1)),
  ...byNames('replace split ip.isCanonical', ([text]) => read(text, 2)),
  ...byNames('join', (_args, result) => read(result, 2)),
  ...byNames('matches find findAll', ([text, pattern]) => search(text, sizeOf(pattern))),
  ...byNames('startsWith endsWith', ([, part]) => read(part)),
  ...byNames('contains', ([text, part]) => read(text) * read(part)),
  ...byNames('@in', ([, list]) => (list instanceof List ? sizeOf(list) : 1)),
  ...byNames('_==_', ([a, b]) => (typeof a === 'object' && a !== null && 'typeName' in a ? 1 : shorter(a, b))),
  ...byNames('_!=_', ([a, b]) => shorter(a, b)),
  ...byNames('_<_ _<=_ _>_ _>=_', ([a, b]) => (isText(a) ? shorter(a, b) : 1)),
  ...byNames('_+_', ([a, b]) => (isText(a) ? Math.ceil((sizeOf(a) + sizeOf(b)) * CHARACTER) : 1)),
  ...byNames('string', ([value]) => (value instanceof Uint8Array ? read(value) : 1)),
  ...byNames('bytes', ([value]) => (typeof value === 'string' ? read(value) : 1)),
  ...byNames('validate', ([format, text]) => (format instanceof Format ? search(text, format.patternSize) : 1)),
  ...byNames('containsIP', contains(2, 0)),
  ...byNames('containsCIDR', contains(2, 1)),
  ...byNames('sets.contains sets.intersects', compares(1)),
  ...byNames('sets.equivalent', compares(2)),
  ...byNames('lists.range', ([size]) =>
    makesList(typeof size === 'bigint' && size >= 0n && size <= MAX_RANGE ? Number(size) : 0),
  ),
  ...byNames('slice reverse', (_args, result) => makesList(result instanceof List ? result.size : 0)),
  ...byNames('flatten', ([list, depth]) => makesList(sizeOf(list) * (depth === undefined ? 1 : whole(depth)))),
  ...byNames('distinct sort', ([list]) => (list instanceof List ? selfComparison(list) : 1)),
  ...byNames('fieldSelector labelSelector', ([, text]) => {
    const size = sizeOf(text);
    return LIST + Math.ceil(size * CHARACTER) + Math.ceil(Math.ceil(size / 2) * (LIST + OBJECT));
  }),
  ...byNames('check', () => AUTHORIZATION_CHECK),
]);

/** Returns the cost of a call, which is at least 1 for anything but a plain comparison. */
export function callCost(name: string, args: readonly Value[], result: Value): number {
  return COSTS.get(name)?.(args, result) ?? 1;
}

const BY_NAME = new Set('isSorted sum max min indexOf lastIndexOf containsIP containsCIDR check'.split(' '));

/** Reports whether a function has its cost even if the checker cannot determine its overload. */
export const isPricedByName = (name: string): boolean => BY_NAME.has(name);

const FIRST = new Set(
  'matches find findAll contains distinct sort sets.contains sets.equivalent sets.intersects lists.range @in'.split(
    ' ',
  ),
);

/**
 * Reports whether the cost of a call must be checked before the call, because its work is not bounded by the cost of
 * its arguments.
 */
export const needsCostFirst = (name: string): boolean => FIRST.has(name);
