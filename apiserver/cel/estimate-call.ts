import { AUTHORIZATION_CHECK, CHARACTER, LIST, OBJECT, PATTERN } from './call-cost.ts';
import { add, fixed, MOST, type Range, scaled, times } from './cost-range.ts';
import type { Overload } from './functions.ts';
import type { Type } from './types.ts';
import type { Value } from './values.ts';

/** The static information about an argument. */
export interface Argument {
  readonly type: Type;
  readonly size: Range;
  /** Whether the size follows from the expression itself, rather than from a declaration. */
  readonly isSizeKnown: boolean;
  /** The declared size of a list's items. */
  readonly itemSize: Range;
  readonly literal: Value | undefined;
}

export interface Given {
  /** The receiver, for member functions. */
  readonly target: Argument | undefined;
  readonly args: readonly Argument[];
  /** See `CostModel`. */
  readonly isLegacy: boolean;
  readonly ignoresGlobalMatches: boolean;
}

export interface CallEstimate {
  /** The cost of the call, excluding its arguments. */
  readonly cost: Range;
  readonly size?: Range;
}

/**
 * Returns the cost of a call of one form of a function, and the size of its result. Source: cel-go checker/cost.go and
 * ext/{lists,sets}.go, apiserver pkg/cel/library/cost.go.
 */
export function estimateCall(form: Pick<Overload, 'name' | 'params'>, given: Given): CallEstimate {
  return ESTIMATES[form.name]?.(given, form.params) ?? { cost: fixed(1) };
}

type Estimate = (given: Given, params: readonly Type[]) => CallEstimate | undefined;

const text = (size: Range): Range => scaled(size, CHARACTER);
const search = (subject: Range, pattern: Range): Range => times(text(add(subject, fixed(1))), scaled(pattern, PATTERN));
const kindOf = (params: readonly Type[], i = 0): string => params[i]?.kind ?? '';
const isText = (kind: string): boolean => kind === 'string' || kind === 'bytes';

/** Reads its argument once. The result is at most as long. */
const reads: Estimate = ({ target, args }) => {
  const subject = (target ?? args[0])?.size;
  return subject && { cost: text(subject), size: subject };
};
/** Reads the first argument of a global function. */
const parses: Estimate = ({ args: [first] }) => first && { cost: text(first.size) };

const traverses: Estimate = ({ target }) => {
  if (target === undefined) return undefined;
  const element = target.type.element ?? target.type.key;
  if (element === undefined) return { cost: text(target.size) };
  return { cost: times(target.size, isText(element.kind) ? add(fixed(1), text(target.itemSize)) : fixed(1)) };
};

const makesList = (size: Range, factor: number): CallEstimate => ({
  cost: add(scaled(size, factor), fixed(LIST + 1)),
  size,
});
const whole = (given: Argument | undefined, otherwise: number): number =>
  typeof given?.literal === 'bigint' ? Math.max(0, Number(given.literal)) : otherwise;

const sorts: Estimate = ({ target }, params) =>
  target && makesList(times(target.size, target.size), isText(params[0]?.element?.kind ?? '') ? 2 + CHARACTER : 2);

const compares =
  (factor: number): Estimate =>
  ({ args: [a, b] }) =>
    a && b && { cost: add(scaled(times(a.size, b.size), factor), fixed(1)) };

/** Only the shorter of the two values is read. */
function shorter(a: Argument, b: Argument): CallEstimate {
  const max = Math.min(a.size.max, b.size.max);
  return { cost: text({ min: max > 0 ? 1 : 0, max }) };
}

const MAX_FORMAT = 64;
const equals: Estimate = ({ args: [a, b] }) => {
  if (a === undefined || b === undefined) return undefined;
  if (a.type.kind !== 'opaque' || a.type.name !== b.type.name) return shorter(a, b);
  if (a.type.name === 'kubernetes.NamedFormat') return { cost: text({ min: 1, max: MAX_FORMAT }) };
  if (a.type.name === 'kubernetes.URL') return { cost: text({ min: 1, max: b.isSizeKnown ? b.size.max : 1 }) };
  return { cost: fixed(1) };
};
const orders: Estimate = ({ args: [a, b] }, params) => (a && b && isText(kindOf(params)) ? shorter(a, b) : undefined);

const adds: Estimate = ({ args: [a, b] }, params) => {
  const kind = kindOf(params);
  if (a === undefined || b === undefined || !(isText(kind) || kind === 'list')) return undefined;
  const size = add(a.size, b.size);
  return { cost: kind === 'list' ? fixed(1) : text(size), size };
};

const joins: Estimate = ({ target, args: [separator] }) => {
  if (target === undefined) return undefined;
  const { size, itemSize } = target;
  const between = { min: Math.max(size.min - 1, 0), max: Math.max(size.max - 1, 0) };
  const joined = target.type.kind === 'list' ? times(size, itemSize) : fixed(0);
  const length = separator === undefined ? joined : add(joined, times(separator.size, between));
  return { cost: text(length), size: length };
};

const splits: Estimate = ({ target, args: [, most] }) =>
  target && {
    cost: scaled(target.size, 2 * CHARACTER),
    // As in the real server, a negative limit counts as the highest number.
    size: { min: 0, max: typeof most?.literal === 'bigint' && most.literal < 0n ? MOST : whole(most, target.size.max) },
  };

const replaces: Estimate = ({ target, args: [old, by] }) =>
  target &&
  old &&
  by && { cost: scaled(target.size, 2 * CHARACTER), size: replacedSize(target.size, old.size, by.size) };

const finds: Estimate = ({ target, args: [pattern] }) =>
  target && pattern && { cost: search(target.size, pattern.size), size: { min: 0, max: target.size.max } };

/** Comparing addresses of 4 to 16 bytes; a string is parsed first. */
const contains =
  (base: Range): Estimate =>
  ({ args: [other] }, params) =>
    other && { cost: kindOf(params, 1) === 'string' ? add(base, text(other.size)) : base };

/** The longest name that a format's pattern may take. */
const NAME_PATTERN = 128;
const selector: Estimate = ({ args: [given] }) =>
  given && { cost: add(fixed(LIST), text(given.size), scaled(scaled(given.size, 0.5), LIST + OBJECT)) };

const partOfUrl =
  (growth: number): Estimate =>
  ({ target, isLegacy }) =>
    isLegacy ? undefined : target && { cost: fixed(1), size: times(target.size, { min: 1, max: growth }) };

const matches: Estimate = ({ target, args, ignoresGlobalMatches }) => {
  if (ignoresGlobalMatches && target === undefined) return undefined;
  const [subject, pattern] = target === undefined ? args : [target, ...args];
  return subject && pattern && { cost: search(subject.size, pattern.size) };
};

/** Kubernetes computes with unsigned numbers, so a negative one is huge. */
const unsigned = (value: number): number => (value < 0 ? MOST : value);

const ESTIMATES: Readonly<Record<string, Estimate>> = {
  check: () => ({ cost: fixed(AUTHORIZATION_CHECK) }),
  fieldSelector: selector,
  labelSelector: selector,
  isSorted: traverses,
  sum: traverses,
  max: traverses,
  min: traverses,
  indexOf: traverses,
  lastIndexOf: traverses,
  includes: (given, params) =>
    (given.target?.type.element ?? given.target?.type.key)
      ? traverses(given, params)
      : given.target && { cost: given.target.size },
  getScheme: partOfUrl(1),
  getHost: partOfUrl(1),
  getHostname: partOfUrl(1),
  getPort: partOfUrl(1),
  getQuery: partOfUrl(1),
  getEscapedPath: partOfUrl(3),
  url: reads,
  'jsonpatch.escapeKey': reads,
  lowerAscii: reads,
  upperAscii: reads,
  substring: reads,
  trim: reads,
  'strings.quote': ({ args: [given] }) =>
    given && { cost: text(given.size), size: { min: given.size.min + 2, max: Math.min(MOST, 2 * given.size.max + 2) } },
  replace: replaces,
  split: splits,
  join: joins,
  find: finds,
  findAll: finds,
  matches,
  contains: ({ target, args: [part] }) => target && part && { cost: times(text(target.size), text(part.size)) },
  startsWith: parses,
  endsWith: parses,
  format: ({ target }) => target && { cost: text(target.size) },
  cidr: parses,
  isIP: parses,
  isCIDR: parses,
  quantity: parses,
  isQuantity: parses,
  semver: parses,
  isSemver: parses,
  ip: (given, params) => (given.target === undefined ? parses(given, params) : undefined),
  'ip.isCanonical': ({ args: [given] }) => given && { cost: scaled(given.size, 2 * CHARACTER) },
  containsIP: contains({ min: 1, max: 4 }),
  containsCIDR: contains({ min: 3, max: 7 }),
  validate: ({ args: [given] }) => given && { cost: scaled(text(given.size), NAME_PATTERN * PATTERN) },
  slice: ({ target, args: [start, end] }) =>
    target && makesList(fixed(unsigned(whole(end, target.size.max) - whole(start, 0))), 1),
  'lists.range': ({ args: [size] }) => makesList(fixed(whole(size, MOST)), 1),
  reverse: ({ target }) => target && makesList(target.size, 1),
  flatten: ({ target, args: [depth], isLegacy }) => {
    const levels = isLegacy ? whole(depth, MOST) : unsigned(Number(depth?.literal ?? MOST));
    return target && makesList(target.size, depth === undefined ? 1 : levels);
  },
  distinct: ({ target }) => target && makesList(times(target.size, target.size), 2),
  sort: sorts,
  'sets.contains': compares(1),
  'sets.intersects': compares(1),
  'sets.equivalent': compares(2),
  '@in': ({ args: [, list] }, params) => (list && kindOf(params, 1) === 'list' ? { cost: list.size } : undefined),
  '_+_': adds,
  '_==_': equals,
  '_!=_': ({ args: [a, b] }) => a && b && shorter(a, b),
  '_<_': orders,
  '_<=_': orders,
  '_>_': orders,
  '_>=_': orders,
  bytes: ({ args: [given] }, params) =>
    given && kindOf(params) === 'string'
      ? { cost: text(given.size), size: { min: given.size.min, max: Math.min(MOST, given.size.max * 4) } }
      : undefined,
  string: ({ args: [given] }, params) =>
    given && kindOf(params) === 'bytes'
      ? { cost: text(given.size), size: { min: Math.floor(given.size.min / 4), max: given.size.max } }
      : undefined,
};

/** From the fewest and shortest replacements to the most and longest ones. */
function replacedSize(subject: Range, old: Range, by: Range): Range {
  const most = old.min === 0 ? subject.max + 1 : by.max <= old.min ? 0 : Math.ceil(subject.max / old.min);
  const keptMax = old.min === 0 || by.max <= old.min ? subject.max : 0;
  const fewest = old.max === 0 ? subject.min + 1 : old.max <= by.min ? 0 : Math.ceil(subject.min / old.max);
  const keptMin = old.max === 0 || old.max <= by.min ? subject.min : 0;
  return add(times({ min: fewest, max: most }, by), { min: keptMin, max: keptMax });
}
