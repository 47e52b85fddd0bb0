import { Duration, Timestamp } from './times.ts';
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
import { isDictionary, List, type Opaque, Optional, TypeValue, Uint, type Value } from './values.ts';

/** One overload of a function: its parameter types, result type and implementation. */
export interface Overload {
  readonly name: string;
  /** Called as `target.name(…)`; the target is the first parameter. */
  readonly member: boolean;
  readonly params: readonly Type[];
  readonly result: Type;
  readonly run: (...args: Value[]) => Value;
}

const NAMES: Readonly<Record<string, Type>> = {
  bool: BOOL,
  int: INT,
  uint: UINT,
  double: DOUBLE,
  string: STRING,
  bytes: BYTES,
  null: NULL,
  timestamp: TIMESTAMP,
  duration: DURATION,
  dyn: DYN,
  type: typeOf(DYN),
  list: listOf(DYN),
};

/**
 * `list<A>`, `map<string, int>`, `IP`: a single capital is a type parameter, other names with capitals are types of
 * libraries.
 */
function typeFrom(text: string): Type {
  const known = NAMES[text];
  if (known !== undefined) return known;
  const [, outer = '', inner = ''] = /^(\w+)<(.*)>$/.exec(text) ?? [];
  if (outer === 'list') return listOf(typeFrom(inner));
  if (outer === 'optional') return optionalOf(typeFrom(inner));
  if (outer === 'type') return typeOf(typeFrom(inner));
  if (outer === 'map') {
    const comma = inner.indexOf(',');
    return mapOf(typeFrom(inner.slice(0, comma)), typeFrom(inner.slice(comma + 1).trim()));
  }
  return /^[A-Z]$/.test(text) ? { kind: 'param', name: text } : opaque(OPAQUE[text] ?? text);
}

/** Names of the types of Kubernetes' libraries, as type() and messages show them. */
const OPAQUE: Readonly<Record<string, string>> = {
  IP: 'net.IP',
  CIDR: 'net.CIDR',
  URL: 'kubernetes.URL',
  Quantity: 'kubernetes.Quantity',
  Semver: 'kubernetes.Semver',
  Format: 'kubernetes.NamedFormat',
  Authorizer: 'kubernetes.authorization.Authorizer',
  PathCheck: 'kubernetes.authorization.PathCheck',
  GroupCheck: 'kubernetes.authorization.GroupCheck',
  ResourceCheck: 'kubernetes.authorization.ResourceCheck',
  Decision: 'kubernetes.authorization.Decision',
};

const FORM = /^(?:(.+)->)?([^(]+)\((.*)\): (.+)$/;

/** An overload as the libraries write it: `string->startsWith(string): bool`, `size(string): int`. */
export interface WrittenOverload {
  readonly form: string;
  readonly run: (...args: never[]) => Value;
}

/** Declares an overload. The types of `run` follow from its signature. */
export const overload = (form: string, run: WrittenOverload['run']): WrittenOverload => ({ form, run });

/** Declares an overload that the evaluator implements itself, because it may skip an argument. */
export const special = (form: string): WrittenOverload => overload(form, () => null);

export const readOverload = ({ form, run }: WrittenOverload): Overload => ({
  ...readSignature(form),
  run: run as unknown as Overload['run'],
});

/** Parses the `form` of a written overload. */
export function readSignature(form: string): Omit<Overload, 'run'> {
  const [, target, name = '', params = '', result = ''] = FORM.exec(form) ?? [];
  // Commas inside < > belong to a type.
  const given = params === '' ? [] : params.split(/,(?![^<]*>)/).map((param) => typeFrom(param.trim()));
  return {
    name,
    member: target !== undefined,
    params: target === undefined ? given : [typeFrom(target), ...given],
    result: typeFrom(result),
  };
}

/** Reports whether a value fits a parameter, for overloads that are resolved at run time. */
export function fits(type: Type, value: Value): boolean {
  switch (type.kind) {
    case 'dyn':
    case 'param':
      return true;
    case 'bool':
      return typeof value === 'boolean';
    case 'int':
      return typeof value === 'bigint';
    case 'uint':
      return value instanceof Uint;
    case 'double':
      return typeof value === 'number';
    case 'string':
      return typeof value === 'string';
    case 'bytes':
      return value instanceof Uint8Array;
    case 'null':
      return value === null;
    case 'timestamp':
      return value instanceof Timestamp;
    case 'duration':
      return value instanceof Duration;
    case 'optional':
      return value instanceof Optional;
    case 'type':
      return value instanceof TypeValue;
    case 'list':
      return (
        value instanceof List &&
        (value.size === 0 || type.element?.kind === 'param' || fits(type.element ?? DYN, value.at(0)))
      );
    case 'map':
      return value !== null && isDictionary(value);
    case 'object':
    case 'opaque':
      return value !== null && typeof value === 'object' && (value as Opaque).typeName === type.name;
  }
}
