import { durationNanos } from '../scheme/formats.ts';
import { type Json, type JsonObject, ownOf } from '../scheme/json.ts';
import { countWork } from '../scheme/work.ts';
import { EvaluationError, InvalidData } from './errors.ts';
import { mismatchOf } from './schema-types.ts';
import { Duration, parseTimestamp, Timestamp } from './times.ts';
import { DYN, fieldOf, type Type } from './types.ts';

/**
 * The values of expressions. Whole numbers are bigints, doubles are numbers; data of objects is only converted when an
 * expression reads it.
 */
export type Value =
  | null
  | boolean
  | bigint
  | number
  | string
  | Uint8Array
  | Uint
  | Timestamp
  | Duration
  | List
  | Dictionary
  | Optional
  | TypeValue
  | Opaque;

export class Uint {
  readonly value: bigint;
  constructor(value: bigint) {
    this.value = value;
  }
}

export class Optional {
  static readonly none: Optional = new Optional(undefined);
  readonly value: Value | undefined;
  constructor(value: Value | undefined) {
    this.value = value;
  }
}

export class TypeValue {
  readonly name: string;
  constructor(name: string) {
    this.name = name;
  }
}

/** A value of a library's own type: an address, a quantity, an authorizer. */
export interface Opaque {
  readonly typeName: string;
  equals(other: Opaque): boolean;
  /** The content of an object that an expression created. */
  readonly fields?: ReadonlyMap<string, Value>;
}

export class List {
  readonly #items: readonly unknown[];
  readonly #convert: ((item: unknown) => Value) | undefined;
  /** The declared type, for a list in an object. */
  readonly type: Type | undefined;

  constructor(items: readonly unknown[], convert?: (item: unknown) => Value, type?: Type) {
    this.#items = items;
    this.#convert = convert;
    this.type = type;
  }

  get size(): number {
    return this.#items.length;
  }

  at(index: number): Value {
    const item = this.#items[index];
    return this.#convert === undefined ? (item as Value) : this.#convert(item);
  }

  /** Reports whether an item passes the test. The cost of `in` covers the search. */
  some(test: (item: Value) => boolean): boolean {
    return this.#items.some((_, index) => test(this.at(index)));
  }

  values(): readonly Value[] {
    countWork(this.size);
    return this.#convert === undefined ? (this.#items as readonly Value[]) : this.#items.map(this.#convert);
  }
}

/** A map, or an object with fields. */
export interface Dictionary {
  readonly size: number;
  get(key: Value): Value | undefined;
  keys(): readonly Value[];
}

export const isDictionary = (value: Value): value is Dictionary =>
  value instanceof Table || value instanceof Data || value instanceof LazyMap;

/** A map that an expression constructed. */
export class Table implements Dictionary {
  readonly #entries = new Map<string, readonly [Value, Value]>();

  /** For duplicate keys, the last entry wins. */
  constructor(entries: Iterable<readonly [Value, Value]>) {
    for (const [key, value] of entries) this.#entries.set(keyId(key), [key, value]);
  }
  get size(): number {
    return this.#entries.size;
  }
  get(key: Value): Value | undefined {
    return isKey(key) ? this.#entries.get(keyId(key))?.[1] : undefined;
  }
  keys(): readonly Value[] {
    countWork(this.size);
    return [...this.#entries.values()].map(([key]) => key);
  }
}

/** A map whose values are computed when they are first read. Reading a value whose computation failed throws. */
export class LazyMap implements Dictionary {
  readonly #compute: ReadonlyMap<string, () => Value | EvaluationError>;
  readonly #results = new Map<string, Value | EvaluationError>();

  constructor(entries: Iterable<readonly [string, () => Value | EvaluationError]>) {
    this.#compute = new Map(entries);
  }
  get size(): number {
    return this.#compute.size;
  }
  get(key: Value): Value | undefined {
    const compute = typeof key === 'string' ? this.#compute.get(key) : undefined;
    if (typeof key !== 'string' || compute === undefined) return undefined;
    if (!this.#results.has(key)) {
      this.#results.set(key, new EvaluationError(`${key} depends on itself`));
      try {
        this.#results.set(key, compute());
      } catch (error) {
        this.#results.delete(key);
        throw error;
      }
    }
    const result = this.#results.get(key);
    if (result instanceof EvaluationError) throw result;
    return result;
  }
  keys(): readonly string[] {
    return [...this.#compute.keys()];
  }
}

/** Reports whether a value can be the key of a map. */
export const isKey = (value: Value): boolean => typeof value !== 'object' || value instanceof Uint;

/** Numbers that are equal are one key, whatever their types. */
export function keyId(key: Value): string {
  if (typeof key === 'string') {
    countWork(key.length >> 6);
    return `s${key}`;
  }
  if (typeof key === 'boolean') return `b${key}`;
  if (typeof key === 'bigint') return `n${key}`;
  if (key instanceof Uint) return `n${key.value}`;
  if (typeof key === 'number') return Number.isInteger(key) ? `n${BigInt(key)}` : `d${key}`;
  throw new EvaluationError(`unsupported key type: ${typeNameOf(key)}`);
}

/** An API object, viewed through its type. */
export class Data implements Dictionary {
  readonly json: JsonObject;
  readonly type: Type;

  constructor(json: JsonObject, type: Type) {
    this.json = json;
    this.type = type;
  }
  get size(): number {
    return keysOf(this.json).length;
  }
  get(key: Value): Value | undefined {
    if (typeof key !== 'string') return undefined;
    const field = fieldOf(this.type, key) ?? (this.type.untyped && fieldOf(this.type.untyped, key));
    if (this.type.fields !== undefined && field === undefined) return undefined;
    const name = field?.name ?? key;
    const found = Object.hasOwn(this.json, name) ? this.json[name] : undefined;
    // A field that is null counts as absent, but an entry of a map does not.
    if (found === undefined || (found === null && field !== undefined)) return undefined;
    return valueFrom(found, field?.type ?? this.type.value ?? DYN);
  }
  keys(): readonly string[] {
    const { fields } = this.type;
    if (fields === undefined) return keysOf(this.json);
    countWork(2 * fields.size);
    return [...fields].flatMap(([key, { name }]) => (ownOf(this.json, name) === undefined ? [] : [key]));
  }
}

/** The keys of the large maps that the running evaluation has listed. `size` and each loop list them at no cost. */
const listedKeys = new Map<JsonObject, readonly string[]>();
const FEW_KEYS = 16;

function keysOf(json: JsonObject): readonly string[] {
  const known = listedKeys.get(json);
  if (known !== undefined) return known;
  const keys = Object.keys(json).filter((name) => json[name] !== undefined);
  countWork(keys.length);
  if (keys.length > FEW_KEYS) listedKeys.set(json, keys);
  return keys;
}

/** Called after each evaluation, because the objects may change before the next. */
export function forgetKeys(): void {
  listedKeys.clear();
}

/** Converts a part of an object to a value. Errors: InvalidData if it does not fit a schema's type. */
export function valueFrom(json: Json, type: Type): Value {
  const mismatch = type.minBytes === undefined ? undefined : mismatchOf(json, type);
  if (mismatch !== undefined) throw new InvalidData(`invalid data, ${mismatch}`);
  if (json === null || typeof json === 'boolean') return json;
  if (typeof json === 'number' || typeof json === 'bigint') {
    if (type.kind === 'double') return Number(json);
    return typeof json === 'bigint' || Number.isInteger(json) ? BigInt(json) : json;
  }
  if (typeof json === 'string') return textValue(json, type);
  if (Array.isArray(json)) {
    const element = type.element ?? DYN;
    return new List(json, (item) => valueFrom(item as Json, element), type);
  }
  return new Data(json, type);
}

function textValue(text: string, type: Type): Value {
  switch (type.kind) {
    case 'timestamp':
      return (
        parseTimestamp(text.length === 10 ? `${text}T00:00:00Z` : text) ??
        unreadable(`date-time formatted string ${text}`)
      );
    case 'duration':
      countWork(2 * text.length);
      return new Duration(durationNanos(text) ?? unreadable(`duration ${text}: unable to parse ${text} as duration`));
    case 'bytes':
      return new Uint8Array(Buffer.from(text, 'base64'));
    default:
      return text;
  }
}

function unreadable(what: string): never {
  throw new InvalidData(`Invalid ${what}`);
}

/** Returns the length in code points. */
export function lengthOf(text: string): number {
  let pairs = 0;
  for (let i = 0; i < text.length; i++) if ((text.charCodeAt(i) & 0xfc00) === 0xd800) pairs++;
  return text.length - pairs;
}

/** Converts a value to JSON, for mutations to write into objects. */
export function jsonOf(value: Value): Json {
  if (value === null || typeof value === 'boolean' || typeof value === 'string' || typeof value === 'number')
    return value;
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : value;
  if (value instanceof Uint) return jsonOf(value.value);
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64');
  if (value instanceof List) return value.values().map(jsonOf);
  if (value instanceof Data) return value.json;
  if (isDictionary(value)) {
    return Object.fromEntries(value.keys().map((key) => [String(key), jsonOf(value.get(key) ?? null)]));
  }
  if ('fields' in value && value.fields !== undefined)
    return Object.fromEntries([...value.fields].map(([name, inner]) => [name, jsonOf(inner)]));
  throw new EvaluationError(`unsupported conversion from ${typeNameOf(value)} to JSON`);
}

export function typeNameOf(value: Value): string {
  if (value === null) return 'null_type';
  switch (typeof value) {
    case 'boolean':
      return 'bool';
    case 'bigint':
      return 'int';
    case 'number':
      return 'double';
    case 'string':
      return 'string';
    default:
      break;
  }
  if (value instanceof Uint8Array) return 'bytes';
  if (value instanceof Uint) return 'uint';
  if (value instanceof Timestamp) return 'google.protobuf.Timestamp';
  if (value instanceof Duration) return 'google.protobuf.Duration';
  if (value instanceof List) return 'list';
  if (value instanceof Optional) return 'optional_type';
  if (value instanceof TypeValue) return 'type';
  if (isDictionary(value)) return 'map';
  return (value as Opaque).typeName;
}

/** Returns the name of cel-go's type for a scalar, such as `types.Int`, which some messages show. */
export function goTypeOf(value: Value): string {
  const name = typeNameOf(value).replace(/^.*\.|_type$/g, '');
  return `types.${name.charAt(0).toUpperCase()}${name.slice(1)}`;
}
