import { type Overload, readOverload } from './functions.ts';
import { AMOUNTS } from './library/amounts.ts';
import { AUTHORIZATION } from './library/authorization.ts';
import { LISTS, OPTIONALS } from './library/lists.ts';
import { NAMED_FORMATS } from './library/named-formats.ts';
import { NETWORKS } from './library/networks.ts';
import { STANDARD } from './library/standard.ts';
import { TEXTS } from './library/texts.ts';
import { URLS } from './library/urls.ts';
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
export function overloadsOf(name: string): readonly Overload[] | undefined {
  functions ??= grouped();
  return functions.get(name);
}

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
    ...NAMED_FORMATS,
    ...AUTHORIZATION,
  ].map(readOverload)) {
    const forms = byName.get(one.name) ?? [];
    byName.set(one.name, forms);
    forms.push(one);
  }
  return byName;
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
]);

/** The variables that an expression may use, and the types that it may create. */
export interface Environment {
  readonly variables: Readonly<Record<string, Type>>;
  /** Types that can be constructed with braces: `JSONPatch{op: …}`. A type without fields accepts any field. */
  readonly objects?: (name: string) => Type | undefined;
}
