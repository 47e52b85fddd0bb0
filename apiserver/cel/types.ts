/** A CEL type with Kubernetes' size information. Source: cel-spec langdef; apiserver pkg/cel/types.go. */
export interface Type {
  readonly kind:
    | 'bool'
    | 'int'
    | 'uint'
    | 'double'
    | 'string'
    | 'bytes'
    | 'null'
    | 'timestamp'
    | 'duration'
    | 'dyn'
    | 'list'
    | 'map'
    | 'object'
    | 'optional'
    | 'type'
    | 'opaque'
    | 'param';
  /** For objects, opaque types and type parameters. */
  readonly name?: string;
  /** For lists, optional values and types. */
  readonly element?: Type;
  readonly key?: Type;
  readonly value?: Type;
  /** For objects, by the name that expressions use. */
  readonly fields?: ReadonlyMap<string, Field>;
  /** For declared data: the maximum length of a string in bytes, or the maximum number of items. */
  readonly maxSize?: number;
  /** For declared data: bytes of the shortest JSON. */
  readonly minBytes?: number;
  /** For lists in objects: `set` and `map` are compared without regard to order. */
  readonly listType?: 'set' | 'map';
  readonly mapKeys?: readonly string[];
}

export interface Field {
  /** The name in JSON. Expressions may have to escape it. */
  readonly name: string;
  readonly type: Type;
}

/** Words that a property's name escapes as `__word__`. Source: apiserver pkg/cel/escaping.go. */
export const RESERVED_WORDS: ReadonlySet<string> = new Set(
  'true false null in as break const continue else for function if import let loop package namespace return var void while'.split(
    ' ',
  ),
);

/** Returns a field of an object type. A reserved word names its field with or without escaping. */
export const fieldOf = ({ fields }: Type, name: string): Field | undefined =>
  fields?.get(name) ?? (RESERVED_WORDS.has(name) ? fields?.get(`__${name}__`) : undefined);

const simple = (kind: Type['kind']): Type => ({ kind });
export const BOOL: Type = simple('bool');
export const INT: Type = simple('int');
export const UINT: Type = simple('uint');
export const DOUBLE: Type = simple('double');
export const STRING: Type = simple('string');
export const BYTES: Type = simple('bytes');
export const NULL: Type = simple('null');
export const TIMESTAMP: Type = simple('timestamp');
export const DURATION: Type = simple('duration');
export const DYN: Type = simple('dyn');
/** An undetermined type, such as that of an empty list's elements or of an absent optional. It equals any type. */
export const FREE: Type = { kind: 'dyn', name: 'free' };
export const listOf = (element: Type): Type => ({ kind: 'list', element });
export const mapOf = (key: Type, value: Type): Type => ({ kind: 'map', key, value });
export const optionalOf = (element: Type): Type => ({ kind: 'optional', element });
export const typeOf = (element: Type): Type => ({ kind: 'type', element });
export const opaque = (name: string): Type => ({ kind: 'opaque', name });

/** Formats a type for messages. */
export function typeText(type: Type): string {
  switch (type.kind) {
    case 'list':
      return `list(${typeText(type.element ?? DYN)})`;
    case 'map':
      return `map(${typeText(type.key ?? DYN)}, ${typeText(type.value ?? DYN)})`;
    case 'optional':
      return `optional_type(${typeText(type.element ?? DYN)})`;
    case 'timestamp':
      return 'google.protobuf.Timestamp';
    case 'duration':
      return 'google.protobuf.Duration';
    case 'type':
      return `type(${typeText(type.element ?? DYN)})`;
    case 'object':
    case 'opaque':
    case 'param':
      return type.name ?? type.kind;
    // The type of null is called `null` where other types are shown, and `null_type` as a value.
    default:
      return type.kind;
  }
}

/** Counts a type and the types of its elements, keys and values. */
export const partsOfType = (type: Type | undefined): number =>
  type === undefined ? 0 : 1 + partsOfType(type.element) + partsOfType(type.key) + partsOfType(type.value);

/** The types of the type parameters in one call. */
export type Bindings = Map<string, Type>;

/** Reports whether `found` is assignable to `wanted`, and binds the type parameters of `wanted`. */
export function accepts(wanted: Type, found: Type, bindings: Bindings): boolean {
  if (wanted.kind === 'param') {
    const name = wanted.name ?? '';
    const bound = bindings.get(name);
    if (bound === undefined || (bound.kind === 'null' && found.kind !== 'null' && isNullable(found))) {
      bindings.set(name, found);
      return true;
    }
    if (!accepts(bound, found, bindings)) return false;
    // Keep the more general type, because the other's is unknown.
    if (found.kind === 'dyn') bindings.set(name, found);
    return true;
  }
  if (wanted.kind === 'dyn' || found.kind === 'dyn') return true;
  if (found.kind === 'null') return wanted.kind === 'null' || isNullable(wanted);
  if (wanted.kind === 'null') return isNullable(found);
  if (wanted.kind !== found.kind) return false;
  switch (wanted.kind) {
    case 'list':
    case 'optional':
      return accepts(wanted.element ?? DYN, found.element ?? DYN, bindings);
    case 'map':
      return (
        accepts(wanted.key ?? DYN, found.key ?? DYN, bindings) &&
        accepts(wanted.value ?? DYN, found.value ?? DYN, bindings)
      );
    case 'object':
    case 'opaque':
      return wanted.name === found.name;
    default:
      return true;
  }
}

const isNullable = ({ kind }: Type): boolean =>
  ['object', 'opaque', 'timestamp', 'duration', 'optional'].includes(kind);

/** Returns a type with its parameters replaced by their bindings. */
export function resolved(type: Type, bindings: Bindings): Type {
  if (type.kind === 'param') return bindings.get(type.name ?? '') ?? FREE;
  const inner = (part: Type | undefined): Type => resolved(part ?? DYN, bindings);
  if (type.kind === 'list') return listOf(inner(type.element));
  if (type.kind === 'optional') return optionalOf(inner(type.element));
  if (type.kind === 'type') return typeOf(inner(type.element));
  if (type.kind === 'map') return mapOf(inner(type.key), inner(type.value));
  return type;
}

/** Reports whether two types are the same, treating undetermined types as wildcards. */
export function isEquivalent(a: Type, b: Type): boolean {
  if (a === FREE || b === FREE) return true;
  const inside = (one: Type | undefined, other: Type | undefined): boolean =>
    one === undefined || other === undefined || isEquivalent(one, other);
  return (
    a.kind === b.kind &&
    a.name === b.name &&
    inside(a.element, b.element) &&
    inside(a.key, b.key) &&
    inside(a.value, b.value)
  );
}

export const sameType = (a: Type, b: Type): boolean => a === b || typeText(a) === typeText(b);
