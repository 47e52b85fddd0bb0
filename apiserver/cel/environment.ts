import type { Availability } from '../scheme/features.ts';
import { type Overload, readOverload } from './functions.ts';
import { AMOUNTS } from './library/amounts.ts';
import { AUTHORIZATION } from './library/authorization.ts';
import { LISTS, OPTIONALS } from './library/lists.ts';
import { NAMED_FORMATS } from './library/named-formats.ts';
import { NETWORKS } from './library/networks.ts';
import { STANDARD } from './library/standard.ts';
import { TEXTS } from './library/texts.ts';
import { URLS } from './library/urls.ts';
import { VERSIONS } from './library/versions.ts';
import {
  BOOL,
  BYTES,
  DOUBLE,
  DURATION,
  DYN,
  INT,
  listOf,
  mapOf,
  NULL,
  opaque,
  optionalOf,
  STRING,
  TIMESTAMP,
  type Type,
  typeOf,
  UINT,
} from './types.ts';

let functions: ReadonlyMap<string, readonly Overload[]> | undefined;

/**
 * Returns the overloads of a function in Kubernetes' CEL, or undefined if it does not exist. The libraries load on the
 * first call, because many servers never evaluate an expression.
 */
export const overloadsOf = (name: string): readonly Overload[] | undefined => allFunctions().get(name);

/** Returns the overloads of every function, by its name. */
export const allFunctions = (): ReadonlyMap<string, readonly Overload[]> => (functions ??= grouped());

function grouped(): ReadonlyMap<string, readonly Overload[]> {
  const byName = new Map<string, Overload[]>();
  for (const one of [
    ...STANDARD,
    ...TEXTS,
    ...LISTS,
    ...OPTIONALS,
    ...NETWORKS,
    ...URLS,
    ...AMOUNTS,
    ...VERSIONS,
    ...NAMED_FORMATS,
    ...AUTHORIZATION,
  ].map(readOverload)) {
    const forms = byName.get(one.name) ?? [];
    byName.set(one.name, forms);
    forms.push(one);
  }
  return byName;
}

/** Reports whether the served release has something. */
export type Serves = (availability: Availability) => boolean;

/**
 * The functions that not every release offers to new expressions. A function is offered one release after it was added,
 * so that a rollback can still run it. Source: apiserver pkg/cel/environment/base.go.
 */
const RECENT = new Map<string, Availability | 'not yet'>([
  ...['distinct', 'flatten', 'lists.range', 'reverse', 'slice', 'sort'].map(
    (name) => [name, { since: '1.35' }] as const,
  ),
  ['includes', { since: '1.38' }],
  ['isMask', 'not yet'],
]);

/** Reports whether a new expression may call a function. */
export function isOffered(name: string, serves: Serves): boolean {
  const availability = RECENT.get(name);
  return availability === undefined || (availability !== 'not yet' && serves(availability));
}

/** Types that expressions can name: `type(x) == string`. */
export const TYPE_NAMES: ReadonlyMap<string, Type> = new Map([
  ['bool', BOOL],
  ['int', INT],
  ['uint', UINT],
  ['double', DOUBLE],
  ['string', STRING],
  ['bytes', BYTES],
  ['list', listOf(DYN)],
  ['map', mapOf(DYN, DYN)],
  ['null_type', NULL],
  ['type', typeOf(DYN)],
  ['optional_type', optionalOf(DYN)],
  ['google.protobuf.Timestamp', TIMESTAMP],
  ['google.protobuf.Duration', DURATION],
  ['net.IP', opaque('net.IP')],
  ['net.CIDR', opaque('net.CIDR')],
]);

/** Where expressions come from. By default they may call every function, and have the newest release's costs. */
export interface Origin {
  readonly serves?: Serves;
  /** Reports whether an expression is already stored. It then stays valid, whatever release is served. */
  readonly isStored?: (source: string) => boolean;
}

/** The origin of the expressions that the server runs. */
export const STORED: Origin = { isStored: () => true };

/** The variables that an expression may use, and the types that it may create. */
export interface Environment extends Origin {
  readonly variables: Readonly<Record<string, Type>>;
  /** Enables the macro `cel.bind`. */
  readonly hasBindings?: boolean;
  /** Types that can be constructed with braces: `JSONPatch{op: …}`. A type without fields accepts any field. */
  readonly objects?: (name: string) => Type | undefined;
}
