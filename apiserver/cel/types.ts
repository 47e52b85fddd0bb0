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
  /** For objects: the fields whose schema has no type, which an expression reaches only through `dyn`. */
  readonly untyped?: Pick<Type, 'fields'>;
  /** For declared data: the maximum length of a string in bytes, or the maximum number of items. */
  readonly maxSize?: number;
  /** For declared data: bytes of the shortest JSON. */
  readonly minBytes?: number;
  /** For declared data. */
  readonly isNullable?: true;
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
export const fieldOf = ({ fields }: Pick<Type, 'fields'>, name: string): Field | undefined =>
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
/** The type of an expression with an error. It fits everywhere, so that one mistake is reported once. */
export const ERROR: Type = { kind: 'dyn', name: '!error!' };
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
    case 'type':
      return `type(${typeText(type.element ?? DYN)})`;
    default:
      return type.name ?? type.kind;
  }
}

const LONG_NAMES: Partial<Record<Type['kind'], string>> = {
  timestamp: 'google.protobuf.Timestamp',
  duration: 'google.protobuf.Duration',
  null: 'null_type',
  optional: 'optional_type',
};

/** Returns the name that a type has as a value, without its parameters. */
export const typeName = ({ kind, name }: Type): string => LONG_NAMES[kind] ?? name ?? kind;

/** Formats the type of a whole expression, as the errors about its expected type do. */
export const resultText = (type: Type): string =>
  type.element === undefined && type.key === undefined ? typeName(type) : typeText(type);

export const sameType = (a: Type, b: Type): boolean => a === b || typeText(a) === typeText(b);
